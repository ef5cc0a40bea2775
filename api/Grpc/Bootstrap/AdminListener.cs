using System.Net;

namespace Praetor.Api.Grpc.Bootstrap;

/// <summary>A listener that exposes one page of the admin interface, and answers 404 for the rest (dataplane 3).</summary>
/// <param name="Name">Its name.</param>
/// <param name="Address">Where it listens.</param>
/// <param name="Path">What callers ask for.</param>
/// <param name="IsPrefix">Longer paths match too.</param>
/// <param name="AdminPath">What the admin interface is asked for.</param>
internal sealed record AdminListener(string Name, IPEndPoint Address, string Path, bool IsPrefix, string AdminPath)
{
    public const string AdminCluster = "self_admin";
    public const string BackendCluster = "prometheus_backend";

    /// <summary>A port on the admin interface's IP address that answers in its place. Optional.</summary>
    public int? BackendPort { get; init; }

    public bool UsesTls { get; init; }

    public string Cluster => BackendPort is null ? AdminCluster : BackendCluster;
}
