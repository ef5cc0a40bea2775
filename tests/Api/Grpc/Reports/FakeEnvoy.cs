using Praetor.Api.ProxyConfig;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.Mesh.Xds;

namespace Praetor.Tests.Grpc.Reports;

/// <summary>A stream whose state a test sets. At first it has accepted the cluster of db.</summary>
internal sealed class FakeEnvoy(string id = "web-proxy") : IEnvoyStream
{
    public string Id => id;

    public string Node => "n1";

    public string Token { get; init; } = "secret-of-web";

    public string Version => "1.35.2";

    public DateTimeOffset Since { get; init; } = DateTimeOffset.UnixEpoch;

    public string MeshSigners => "";

    public IReadOnlyList<string> Problems { get; set; } = [];

    IReadOnlyList<ProxyProblem> IEnvoyStream.Problems => [.. Problems.Select(static text => new ProxyProblem(text))];

    public string? EndCause { get; set; }

    public ProxyStanding Standing { get; init; } = ProxyStanding.None;

    public int Revision { get; set; }

    public IReadOnlyList<XdsStatus> State { get; set; } = [new(XdsType.Cluster, [ClusterOf("db"), "local_app"], [], [], [])];

    /// <summary>How often its status was asked for.</summary>
    public int Looks { get; private set; }

    public static string ClusterOf(string service) => $"{service}.default.dc1.internal.11111111-2222-3333-4444-555555555555.consul";

    public IReadOnlyList<XdsStatus> Status()
    {
        Looks++;
        return State;
    }

    public FakeEnvoy Refuses(string words)
    {
        State = [State[0], new(XdsType.Listener, [], [], [new("db:127.0.0.1:9191", words)], [])];
        Revision++;
        return this;
    }

    public byte[] Report(string agent = "a1") => EnvoyReport.Of(this, State, agent).Body.ToArray();
}
