using Praetor.Api.Move;
using Praetor.Api.Move.Servers;
using Praetor.Core.State;
using Praetor.Core.State.Move;
using Praetor.Runtime.Server;
using Praetor.Tests.Support;

namespace Praetor.Tests.Move;

/// <summary>A leader in this process, and the reports that it gets. The token "c1" may write that node.</summary>
internal sealed class MoveUnderWay(TestServer server) : IAsyncDisposable
{
    public static readonly MoveState First = new()
    {
        Revision = 1,
        Token = "secret",
        Servers = [new("", "id-s1", "s1", "10.0.0.1:8300", 8301), new("dc2", "id-far", "far.dc2", "[fd00::2]:9300", 8302)],
    };

    private HostTable? _hosts;

    public ManualTime Time { get; } = new();

    public ServerRuntime Server => server.Runtime;

    public HostTable Hosts => _hosts ??=
        new HostTable(Server, new RuledCallers(new Dictionary<string, string> { ["c1"] = """node "c1" { policy = "write" }""" }), Time);

    public static async Task<MoveUnderWay> StartAsync() =>
        new(await TestServer.StartAsync(new TestServerOptions { FeatureLevel = FeatureLevel.Floor }));

    public async Task WriteAsync(MoveState move) => Assert.True((await Server.ProposeAsLeaderAsync(new SetMove(move).Encode())).IsApplied);

    /// <summary>A host that knows no revision is answered at once.</summary>
    public async Task<HostOrder> ReportAsync(
        string node, bool isServer = false, string token = "c1", long done = 1, long known = 0, long? applied = 1, Objection? found = null)
    {
        byte[] report = new HostReport(node, isServer ? $"id-{node}" : "id-s1", token, known, done, [])
        {
            Applied = applied,
            Objections = found is null ? [] : [found],
        }.Encode();
        return HostOrder.Decode((await Hosts.AnswerAsync(report, isServer, default).AsTask().WaitAsync(TimeSpan.FromMinutes(1))).Span);
    }

    public ValueTask DisposeAsync() => server.DisposeAsync();
}
