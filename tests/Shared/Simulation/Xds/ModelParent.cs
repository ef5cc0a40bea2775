using Praetor.Core.Mesh.Xds;

namespace Praetor.Tests.Simulation.Xds;

/// <summary>One version of a cluster or a listener in Envoy.</summary>
internal sealed class ModelParent(ModelResource resource, ModelChild[] children)
{
    public ModelResource Resource => resource;

    /// <summary>Its secrets and its routes.</summary>
    public ModelChild[] Children => children;

    public bool UsesEds => resource is { Type: XdsType.Cluster, Child.Length: > 0 };

    /// <summary>It waits for endpoints or for DNS.</summary>
    public bool AwaitsHosts { get; set; } = resource is { Type: XdsType.Cluster, Child.Length: > 0 } or { IsDns: true };

    /// <summary>It has been accepted, and waits for keys or a plugin: rule 25.</summary>
    public bool AwaitsFetch { get; set; } = resource.Fetches;

    public ModelResource? Endpoints { get; set; }

    /// <summary>When its endpoints were asked for, if they were.</summary>
    public long? AskedMs { get; set; }

    public long DrainsUntilMs { get; set; }

    /// <summary>Its first health check has run without its secrets, and has failed: rule 23.</summary>
    public bool HasFailedCheck { get; set; }

    public bool HasConnections { get; set; }

    /// <summary>If it lacks endpoints, no order of responses could have prevented that.</summary>
    public bool IsExcused { get; set; }
}

/// <summary>A secret or a route configuration. All parents that name it under one source share it: rules 6 and 7.</summary>
internal sealed class ModelChild(XdsType type, string name, int timeoutMs)
{
    public XdsType Type => type;

    public string Name => name;

    public int TimeoutMs => timeoutMs;

    /// <summary>What is at work.</summary>
    public ModelResource? Value { get; set; }

    /// <summary>The last secret that came, also if it was refused: rule 13.</summary>
    public ModelResource? Latest { get; set; }

    /// <summary>When it was asked for, if it was.</summary>
    public long? AskedMs { get; set; }

    /// <summary>No parent waits for it any longer.</summary>
    public bool IsReady { get; set; }

    /// <summary>If it is missing or old, no order of responses could have prevented that.</summary>
    public bool IsExcused { get; set; }
}
