using System.Collections.Concurrent;
using System.Text;
using System.Text.Json.Nodes;
using Praetor.Core.Mesh.Xds;

namespace Praetor.Tests.Simulation.Xds;

/// <summary>The content of a resource. The models learn it from here, and not from what a resource tells the stream.</summary>
/// <param name="Type">Its type.</param>
/// <param name="Name">Its name.</param>
/// <param name="Revision">Stands for all other settings. Envoy refuses a negative one.</param>
/// <param name="Child">The endpoints of a cluster or the routes of a listener, with commas between them.</param>
/// <param name="Cluster">Where a listener or a route sends its traffic, or nothing.</param>
internal sealed record ModelResource(XdsType Type, string Name, int Revision, string Child = "", string Cluster = "")
{
    /// <summary>The revision of a resource that Envoy refuses, while it applies the others of the response.</summary>
    public const int Refused = -1;

    /// <summary>The revision of a resource with a broken field constraint. Envoy applies nothing of the response.</summary>
    public const int Invalid = -2;

    private static readonly ConcurrentDictionary<ModelResource, XdsResource> s_encoded = [];

    /// <summary>The names of its secrets, with commas between them.</summary>
    public string Secrets { get; init; } = "";

    /// <summary>The members of an aggregate, with commas between them.</summary>
    public string Members { get; init; } = "";

    /// <summary>The fetch timeout in the source of its secrets and routes; 0 for none.</summary>
    public int TimeoutMs { get; init; }

    /// <summary>The fetch timeout in the source of a cluster's endpoints; 0 for none.</summary>
    public int EndpointsTimeoutMs { get; init; } = 15_000;

    /// <summary>The whole message, if this stands for a resource of the product.</summary>
    public JsonObject? Content { get; init; }

    /// <summary>A cluster with an active health check.</summary>
    public bool ChecksHealth { get; init; }

    /// <summary>The revision of a listener's intentions; 0 for none.</summary>
    public int Rules { get; init; }

    /// <summary>A listener that warms until it has fetched keys or a plugin.</summary>
    public bool Fetches { get; init; }

    public bool IsDns { get; init; }

    public bool IsHttp { get; init; }

    /// <summary>The listener is refused if Envoy does not know the cluster of its inline route.</summary>
    public bool ValidatesCluster { get; init; }

    public bool IsBad => Revision < 0;

    public static ModelResource Decode(XdsResource resource) => (ModelResource)resource.Wrapped!;

    public static string[] Split(string names) => names.Split(',', StringSplitOptions.RemoveEmptyEntries);

    public XdsResource Encode() => s_encoded.GetOrAdd(this, static each =>
        new(each.Type, each.Name, Encoding.UTF8.GetBytes(each.ToString()), Split(each.Child))
        {
            Members = Split(each.Members),
            Clusters = each.Type == XdsType.Route ? Split(each.Cluster) : [],
            Rules = each.Rules,
            Wrapped = each,
        });
}
