using System.Globalization;
using System.Text.Json;
using Praetor.Api.Client;

namespace Praetor.Api.Cli.Commands.Operator;

/// <summary>operator raft list-peers (cli 8.17).</summary>
internal sealed class RaftListPeersCommand : OperatorCommand
{
    /// <inheritdoc/>
    public override string Usage => "operator raft list-peers [options]";

    /// <inheritdoc/>
    public override string Description => """
        Prints the Raft peers, the leader, and how far each peer trails it.
        """;

    /// <inheritdoc/>
    public override async Task<int> RunAsync(CliCall call, CancellationToken cancellation)
    {
        call.IgnoreArguments();
        using var client = Connect(call);
        var query = new ApiQuery("/v1/operator/raft/configuration").WithFlag("stale", Client.IsStale(call.Flags));
        var answer = await client.GetAsync(query, cancellation).ConfigureAwait(false);
        using var json = answer.RequireJson("Error getting peers: Failed to retrieve raft configuration");
        call.Io.Out.Write(ColumnTable.Format(Rows([.. json.RootElement.Field("Servers").Elements()])));
        return ExitCode.Success;
    }

    private static List<string[]> Rows(List<JsonElement> servers)
    {
        // Without a leader there is no index to compare with.
        long? leaderIndex = servers.Exists(IsLeader) ? servers.Find(IsLeader).Number("LastIndex") : null;
        List<string[]> rows = [["Node", "ID", "Address", "State", "Voter", "RaftProtocol", "Commit Index", "Trails Leader By"]];
        foreach (var server in servers)
        {
            var protocol = server.Text("ProtocolVersion");
            rows.Add(
            [
                server.Text("Node"), server.Text("ID"), server.Text("Address"), IsLeader(server) ? "leader" : "follower", server.Text("Voter"),
                protocol is "" or "unknown" ? "<=1" : protocol, server.Text("LastIndex"), IsLeader(server) || leaderIndex is not { } ahead ? "-" : Commits(ahead - server.Number("LastIndex")),
            ]);
        }

        return rows;
    }

    private static bool IsLeader(JsonElement server) => server.IsSet("Leader");

    /// <summary>The indexes are not of one moment, so a follower may seem to be ahead.</summary>
    private static string Commits(long count) =>
        count == 1 ? "1 commit" : string.Create(CultureInfo.InvariantCulture, $"{Math.Max(count, 0)} commits");
}
