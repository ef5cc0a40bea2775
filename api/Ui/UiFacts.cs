using System.Text;
using Praetor.Core;
using Praetor.Core.Json;

namespace Praetor.Api.Ui;

/// <summary>What the web UI must know before its first request (ui 1.4). Never a secret.</summary>
public sealed record UiFacts
{
    /// <summary>Path below which the UI is served, with a slash at both ends.</summary>
    public required string ContentPath { get; init; }

    /// <summary>Datacenter of the agent.</summary>
    public string Datacenter { get; init; } = "";

    /// <summary>The primary datacenter; empty if it is this one.</summary>
    public string PrimaryDatacenter { get; init; } = "";

    /// <summary>Node name of the agent.</summary>
    public string Node { get; init; } = "";

    /// <summary>True if the agent is a server.</summary>
    public bool IsServer { get; init; }

    /// <summary>Domain of DNS names.</summary>
    public string Domain { get; init; } = "";

    /// <summary>Second domain. Optional.</summary>
    public string AltDomain { get; init; } = "";

    /// <summary>True if access control is on.</summary>
    public bool HasAccessControl { get; init; }

    /// <summary>True if the mesh is on.</summary>
    public bool HasMesh { get; init; }

    /// <summary>True if cluster peering is on.</summary>
    public bool HasPeering { get; init; }

    /// <summary>Name of the provider of metrics; empty for none.</summary>
    public string MetricsProvider { get; init; } = "";

    /// <summary>Options for it, as a JSON object. Optional.</summary>
    public string MetricsOptionsJson { get; init; } = "";

    /// <summary>Where the provider may ask by itself: the origins in its option <c>connect_src</c>.</summary>
    internal IEnumerable<string> MetricsOrigins => MetricsOptionsJson.Length > 0 && new GoJsonReader(Encoding.UTF8.GetBytes(MetricsOptionsJson)).ReadAny() is SortedList<string, object?> options
        && options.GetValueOrDefault("connect_src") is List<object?> urls
        ? urls.Select(static url => Uri.TryCreate(url as string, UriKind.Absolute, out Uri? found) && found.Scheme is "http" or "https" ? $"{found.Scheme}://{found.Authority}" : "").Where(static origin => origin.Length > 0)
        : [];

    /// <summary>True if the agent passes questions to a metrics store.</summary>
    public bool HasMetricsProxy { get; init; }

    /// <summary>Addresses of dashboards with placeholders, by name.</summary>
    public IReadOnlyDictionary<string, string> Dashboards { get; init; } = new Dictionary<string, string>();

    /// <summary>The facts as JSON for a script element: the writer escapes what could end it.</summary>
    internal string ToJson() => CompactJson.Of(json =>
    {
        json.BeginObject();
        json.Member("contentPath"u8, ContentPath);
        json.Member("apiRoot"u8, string.Concat(Enumerable.Repeat("../", ContentPath.Count(static c => c == '/') - 1)));
        json.Member("datacenter"u8, Datacenter);
        json.Member("primaryDatacenter"u8, PrimaryDatacenter.Length > 0 ? PrimaryDatacenter : Datacenter);
        json.Member("node"u8, Node);
        json.Member("server"u8, IsServer);
        json.Member("version"u8, ProductVersion.Own);
        json.Member("apiLevel"u8, ProductVersion.ConsulLevel);
        json.Member("domain"u8, Domain);
        json.Member("altDomain"u8, AltDomain);
        json.Member("aclsEnabled"u8, HasAccessControl);
        json.Member("connectEnabled"u8, HasMesh);
        json.Member("peeringEnabled"u8, HasPeering);
        json.Member("metricsProvider"u8, MetricsProvider);
        json.Member("metricsProxy"u8, HasMetricsProxy);
        json.Name("metricsOptions"u8);
        json.Raw(MetricsOptionsJson.Length > 0 ? Encoding.UTF8.GetBytes(Compact(MetricsOptionsJson)) : "null"u8);
        json.Name("dashboards"u8);
        json.StringMapOrEmpty(Dashboards);
        json.EndObject();
    });

    private static string Compact(string json) => new GoJsonReader(Encoding.UTF8.GetBytes(json)).ReadRawCompact();
}
