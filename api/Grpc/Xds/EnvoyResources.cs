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

    /// <summary>Overrides, required extensions and resources that cannot be made. Listeners that they may guard are left out.</summary>
    public List<string> Faults { get; } = [];

    /// <summary>What is worth a line in the log, although nothing is left out.</summary>
    public List<string> Remarks { get; } = [];

    /// <summary>True if calls pass although an external authorizer is left out.</summary>
    public bool LacksAuthorizer { get; set; }

    /// <summary>The names of the listeners that are left out for lack of their guard.</summary>
    public List<string> Closed { get; } = [];

    /// <summary>Leaves out listeners whose guard is broken.</summary>
    public void Close(IEnumerable<JsonObject> listeners)
    {
        foreach (JsonObject listener in listeners.ToArray())
        {
            Listeners.Remove(listener);
            Closed.Add($"{listener["name"]}");
        }
    }
}
