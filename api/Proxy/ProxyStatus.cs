using Praetor.Runtime;

namespace Praetor.Api.Proxy;

/// <summary>The live state of a proxy at one moment.</summary>
internal sealed record ProxyStatus(IReadOnlyList<ListenerStatus> Listeners, IReadOnlyList<ClusterStatus> Clusters, IReadOnlyList<CertificateStatus> Certificates);

/// <summary>A listener of the plan.</summary>
/// <param name="Name">As in the plan.</param>
/// <param name="Address">Where it listens, or is meant to: <c>ip:port</c> or a socket's path.</param>
/// <param name="Connections">How many are open.</param>
/// <param name="Error">Why it is not open; empty if it is. The proxy tries again every second.</param>
internal sealed record ListenerStatus(string Name, string Address, int Connections, string Error)
{
    /// <summary>How many clients so far did not speak the HTTP that the listener expects.</summary>
    public long Mismatches { get; init; }

    /// <summary>What the last of them did; empty if there was none.</summary>
    public string Mismatch { get; init; } = "";
}

/// <summary>A cluster of the plan. <paramref name="LastError"/> is empty if nothing has failed yet.</summary>
internal sealed record ClusterStatus(string Name, IReadOnlyList<InstanceStatus> Instances, string LastError, Moment? LastErrorAt)
{
    /// <summary>So far: requests, or connections if the protocol has none. See <see cref="Observing.CallCounts"/>.</summary>
    public long Calls { get; init; }

    /// <summary>Those of them that met a limit, got no whole response, or one that names a failure of the server.</summary>
    public long Failures { get; init; }

    /// <summary>Those answered with 403 or PERMISSION_DENIED, by an intention or by the service. They are no failures.</summary>
    public long Forbidden { get; init; }

    /// <summary>The <see cref="Observing.TroubleCause"/> of <see cref="LastError"/>.</summary>
    public string LastCause { get; init; } = "";
}

/// <summary>An instance of a cluster. <paramref name="Active"/> counts its running requests and TCP sessions.</summary>
internal sealed record InstanceStatus(string Address, bool Healthy, DateTimeOffset? EjectedUntil, int Active);

/// <summary>A certificate that the proxy presents, by its name in the plan.</summary>
internal sealed record CertificateStatus(string Name, DateTimeOffset ExpiresAt);
