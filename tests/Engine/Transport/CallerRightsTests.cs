using Praetor.Core.Ports;
using Praetor.Transport.Rpc;

namespace Praetor.Tests.Transport;

public sealed class CallerRightsTests : IDisposable
{
    private const string Nothing = "";
    private const string OfClients = "Write ReadNode Http Dns WithToken ResolveToken RunQuery Replicate Authority CopyKeys"
        + " ReportGateways WanPacket WanExchange Views Doctor Leader MoveReport MoveControl Identify ConfirmKeyChange, HttpStream CopyKeys";
    private const string OfServers = "Propose ReadIndex Configuration RemoveServer TransferLeadership Birth Write ReadNode Http Dns"
        + " RenewSession WithToken ResolveToken RunQuery Replicate Authority PeeringStreams CopyKeys ReportGateways SyncTime WanPacket"
        + " WanExchange ProposeTraced Views Doctor Backups Leader MoveReport MoveServerReport MoveControl Identify ConfirmKeyChange"
        + " CatchUpCopy Comparison Room, Snapshot HttpStream CopyKeys ProbeLink CopyState, Raft";

    private readonly TlsFiles _files = new();

    public void Dispose() => _files.Dispose();

    /// <summary>
    /// Columns: the server's TLS settings, the caller's, the role that the caller claims, and the calls, streams and messages it may use.
    /// </summary>
    [Slow]
    [Theory]
    [InlineData("", "", "client", OfClients)]
    [InlineData("", "", "server", OfServers)]
    [InlineData("ca server hostname", "ca client hostname", "client", OfClients)]
    [InlineData("ca server hostname", "ca client hostname", "server", OfServers)]
    [InlineData("ca server incoming", "", "client", Nothing)]
    [InlineData("ca server incoming", "", "server", Nothing)]
    [InlineData("ca server incoming", "ca outgoing", "server", Nothing)]
    [InlineData("ca server incoming", "ca client outgoing", "client", OfClients)]
    [InlineData("ca server incoming", "ca client outgoing", "server", OfServers)]
    [InlineData("ca server incoming hostname", "", "server", Nothing)]
    [InlineData("ca server incoming hostname", "ca outgoing", "server", Nothing)]
    [InlineData("ca server incoming hostname", "ca client outgoing", "client", OfClients)]
    [InlineData("ca server incoming hostname", "ca client outgoing", "server", OfClients)]
    [InlineData("ca server incoming hostname", "ca server outgoing", "client", OfClients)]
    [InlineData("ca server incoming hostname", "ca server outgoing", "server", OfServers)]
    public async Task A_caller_may_use_what_its_proven_role_allows(string server, string caller, string role, string allowed)
    {
        await using RpcPair pair = await RpcPair.StartAsync(new RpcPairOptions
        {
            ServerTls = _files.ContextOf(server, "s"),
            ClientTls = _files.ContextOf(caller, "c"),
            ClientIdentity = new NodeIdentity("id-2", "n2", "dc1", IsServer: role == "server"),
        });

        List<string> calls = [];
        List<string> streams = [];
        // Include unknown values around the known ones.
        for (int method = 0; method <= (int)Enum.GetValues<ServerMethod>().Max() + 1; method++)
        {
            if (await IsAnsweredAsync(() => pair.Client.CallAsync(pair.To, (ServerMethod)method, default, TimeSpan.FromSeconds(30), default).AsTask()))
                calls.Add($"{(ServerMethod)method}");
            if (await IsAnsweredAsync(() => pair.Client.SendStreamAsync(pair.To, (ServerMethod)method, default, Stream.Null, reply: null, default)))
                streams.Add($"{(ServerMethod)method}");
        }

        string used = string.Join(", ", new[] { string.Join(' ', calls), string.Join(' ', streams), await MessagesAsync(pair) }.Where(static each => each.Length > 0));
        Assert.Equal(allowed, used);
    }

    [Fact]
    public async Task A_refusal_says_what_the_caller_lacks()
    {
        await using RpcPair pair = await RpcPair.StartAsync(new RpcPairOptions
        {
            ServerTls = _files.ContextOf("ca server incoming hostname", "s"),
            ClientTls = _files.ContextOf("ca client outgoing", "c"),
        });

        ServerErrorException refused = await Assert.ThrowsAsync<ServerErrorException>(async () =>
            await pair.Client.CallAsync(pair.To, ServerMethod.Propose, default, TimeSpan.FromSeconds(30), default));

        Assert.Equal("Propose is for servers only: the caller's certificate is not valid for server.dc1.consul", refused.Message);
        Assert.Equal(1, pair.Server.Drops[RpcDrop.NotAllowed]);
    }

    private static async Task<bool> IsAnsweredAsync(Func<Task> ask)
    {
        try
        {
            await ask();
            return true;
        }
        catch (Exception refused) when (refused is ServerErrorException or ServerCallException)
        {
            return false;
        }
    }

    /// <summary>Returns the methods whose messages arrive. A refused message ends its connection, so each method gets a new one.</summary>
    private static async Task<string> MessagesAsync(RpcPair pair)
    {
        List<string> arrived = [];
        for (int method = 0; method <= 31; method++)
        {
            await using var client = new RpcClient(pair.ClientIdentity, new RpcOptions(), pair.ClientTls, TimeProvider.System, Microsoft.Extensions.Logging.Abstractions.NullLogger.Instance);
            var ended = new TaskCompletionSource();
            client.Unreachable = _ => ended.TrySetResult();
            client.Send(pair.To, (ServerMethod)method, [1]);
            await Wire.UntilAsync(() => ended.Task.IsCompleted || pair.Callee.Messages.Count > arrived.Count);
            if (pair.Callee.Messages.Count > arrived.Count)
                arrived.Add($"{(ServerMethod)method}");
        }

        return string.Join(' ', arrived);
    }
}
