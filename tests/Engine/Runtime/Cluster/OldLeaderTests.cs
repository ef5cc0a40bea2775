using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.History;
using Praetor.Runtime.Server;
using Praetor.Tests.Agent;

namespace Praetor.Tests.Runtime.Cluster;

/// <summary>A server of this release follows a leader that lacks a feature level.</summary>
public sealed class OldLeaderTests
{
    [Fact]
    public async Task A_command_that_the_leader_does_not_know_is_refused_with_the_level_that_it_needs()
    {
        await using var cluster = new SteeredCluster(levelOf: static kind => kind == CommandKind.HistoryLimit ? 2 : 0);
        await cluster.StartAsync(featureLevel: 1);
        await AgentHarness.UntilAsync(() => cluster.Next.Root.FeatureLevel == 1, "the follower is behind");
        cluster.Network.Join("s1", new OldLeader(cluster.Old));

        CommandResult result = await cluster.Next.ProposeAsync(new LimitHistory(1).Encode(), TestContext.Current.CancellationToken);

        Assert.Equal((CommandOutcome.Refused, FeatureLevel.Refusal(2, 1)), (result.Outcome, result.Refusal));
    }

    private sealed class OldLeader(IRpcHandler server) : IRpcHandler
    {
        public void Receive(Caller from, ServerMethod method, ReadOnlyMemory<byte> message) => server.Receive(from, method, message);

        public ValueTask<ReadOnlyMemory<byte>> AnswerAsync(
            Caller from, ServerMethod method, ReadOnlyMemory<byte> request, CancellationToken cancellation) =>
            throw new ServerErrorException((byte)ServerError.Other, "a command that does not decode");

        public Task TakeStreamAsync(
            Caller from, ServerMethod method, ReadOnlyMemory<byte> header, Stream body, Stream reply, CancellationToken cancellation) =>
            throw new NotSupportedException();
    }
}
