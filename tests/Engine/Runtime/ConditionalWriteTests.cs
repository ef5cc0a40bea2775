using Praetor.Core.State;
using Praetor.Core.State.Acl;
using Praetor.Runtime;
using Praetor.Runtime.Server;
using Praetor.Tests.Agent;

namespace Praetor.Tests.Runtime;

/// <summary>The leader checks the condition of a write against the state that the write will follow.</summary>
public sealed class ConditionalWriteTests
{
    private const string Id = "role";

    [Fact]
    public async Task A_condition_sees_a_write_that_was_proposed_just_before_it()
    {
        await using var cluster = new SteeredCluster();
        await cluster.StartAsync();

        ValueTask<CommandResult> plain = cluster.Old.ProposeAsync(Write("first"), CancellationToken.None);
        CommandResult conditional = await cluster.Old.ProposeAsync(IfMissing(Write("second")), CancellationToken.None);

        Assert.Equal((CommandOutcome.Applied, CommandOutcome.FencedOff), ((await plain).Outcome, conditional.Outcome));
        Assert.Equal("first", cluster.Old.Root.Acl.FindRole(Id)!.Name);
    }

    [Fact]
    public async Task A_follower_does_not_pass_a_write_on_without_its_condition()
    {
        await using var cluster = new SteeredCluster();
        await cluster.StartAsync();

        await Assert.ThrowsAsync<NoLeaderException>(
            () => cluster.Next.ProposeAsync(IfMissing(Write("a")), CancellationToken.None).AsTask());
    }

    [Fact]
    public async Task A_write_is_dropped_if_another_leader_has_written_since_its_condition_was_checked()
    {
        await using var cluster = new SteeredCluster();
        await cluster.StartAsync();
        CommandBuffer write = Write("late");
        write.Condition = _ =>
        {
            Task.Run(async () =>
            {
                await LeadAsync(cluster.Old, cluster.Next, "s2");
                await cluster.Next.ProposeAsync(Write("between"), CancellationToken.None);
                await LeadAsync(cluster.Next, cluster.Old, "s1");
            }).GetAwaiter().GetResult();
            return null;
        };

        await Assert.ThrowsAsync<NoLeaderException>(() => cluster.Old.ProposeAsync(write, CancellationToken.None).AsTask());

        Assert.Equal("between", cluster.Old.Root.Acl.FindRole(Id)!.Name);
    }

    private static async Task LeadAsync(ServerRuntime from, ServerRuntime to, string id)
    {
        await from.TransferLeadershipAsync(id, CancellationToken.None);
        await AgentHarness.UntilAsync(() => to.IsReadyLeader, $"{id} leads");
    }

    private static CommandBuffer Write(string name) => new SetRole(new AclRole { Id = Id, Name = name }, AclWrite.Put).Encode();

    private static CommandBuffer IfMissing(CommandBuffer write)
    {
        write.Condition = static root => root.Acl.FindRole(Id) is null ? null : "it exists";
        return write;
    }
}
