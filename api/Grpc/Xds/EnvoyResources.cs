using System.Text.Json.Nodes;

namespace Praetor.Api.Grpc.Xds;

/// <summary>All resources of one Envoy, in the JSON form of protobuf, with names in lowerCamelCase and without <c>@type</c>.</summary>
internal sealed class EnvoyResources
{
    public List<JsonObject> Listeners { get; } = [];

    public List<JsonObject> Routes { get; } = [];

    public List<JsonObject> Clusters { get; } = [];

    /// <summary>The load assignments of the clusters that have their endpoints by discovery.</summary>
    public List<JsonObject> Endpoints { get; } = [];

    public List<JsonObject> Secrets { get; } = [];

    /// <summary>What is wrong with the settings, and was therefore left out.</summary>
    public List<string> Problems { get; } = [];

    /// <summary>What is worth a line in the log, although nothing is left out.</summary>
    public List<string> Remarks { get; } = [];
}
