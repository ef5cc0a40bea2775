using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core.Gossip;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Move;
using Praetor.Runtime.Cluster;
using Praetor.Tests.Support;
using static Praetor.Tests.Import.ConsulArchives;

namespace Praetor.Tests.Import;

/// <summary>Hosts that do not join after a switch. Of n0 to n9, the first holds a lock, and the last is given up.</summary>
public sealed class OverdueAgentsTests : IAsyncLifetime
{
    private const string Session = "aaaaaaaa-0000-0000-0000-000000000000";

    private readonly SmallServer _small = new() { FixedUse = 0 };
    private readonly List<Member> _members = [];
    private OverdueAgents _duty = null!;

    private StateRoot Root => _small.Runtime.Root;

    private string Failed => string.Concat(Enumerable.Range(0, 10).Where(i => CheckOf(i).Status == CheckStatus.Critical));

    public async ValueTask InitializeAsync()
    {
        await _small.StartAsync();
        var check = new { CheckID = "serfHealth", Status = "passing" };
        byte[] archive = Archive([
            .. Enumerable.Range(0, 10).Select(i => Record(0, new { Node = $"n{i}", Address = "10.0.0.1", Check = check })),
            Record(3, new { ID = Session, Node = "n0", NodeChecks = new[] { check.CheckID }, LockDelay = 15_000_000_000 }),
            Record(2, new { Key = "lock", LockIndex = 1, Session }),
            Key("plain", [1])]);
        await _small.ImportAsync(archive);
        await _small.ImportAsync(archive, MovePhase.Switched, givenUp: ["N9"]);
        _duty = new OverdueAgents(_small.Runtime, _members.ToArray, ExchangeAsync, static () => { }, _small.Time, NullLogger.Instance);
    }

    public ValueTask DisposeAsync() => _small.DisposeAsync();

    [Fact]
    public async Task Hosts_fail_after_twenty_seconds_unless_they_have_joined_or_are_given_up()
    {
        _members.Add(MemberOf(1));

        Assert.Equal(("", "02345678"), (await FailedAfterAsync(19), await FailedAfterAsync(1)));
        Assert.True(await _duty.LookAsync());
    }

    [Fact]
    public async Task The_sessions_of_a_failed_host_end_with_their_lock_delay()
    {
        await FailedAfterAsync(20);

        Assert.Equal((0, 15_000_000_000), (Root.Sessions.Count, Root.Sessions.LockDelays().Single().Value.DelayNs));
    }

    [Fact]
    public async Task A_failed_host_keeps_its_node_and_recovers_when_it_joins()
    {
        await FailedAfterAsync(20);
        Assert.Empty(MemberReconciliation.NeedingMembers(Root.Catalog, _small.Time.GetUtcNow()));

        await _small.Runtime.ProposeAsLeaderAsync(MemberReconciliation.Alive(MemberOf(0), held: null)!.Encode());

        Assert.Equal((CheckStatus.Passing, ""), (CheckOf(0).Status, CheckOf(0).Notes));
    }

    [Fact]
    public async Task No_host_fails_while_others_still_join()
    {
        for (int i = 1; i < 9; i++)
        {
            _members.Add(MemberOf(i));
            Assert.Equal("", await FailedAfterAsync(4));
        }

        Assert.Equal("0", await FailedAfterAsync(2));
    }

    [Fact]
    public async Task A_late_leader_waits_only_to_learn_who_has_joined_other_servers()
    {
        _members.Add(MemberOf(1) with { Tags = new Dictionary<string, string> { ["role"] = "consul" } });
        _small.Time.Advance(TimeSpan.FromSeconds(20));

        Assert.Equal(("", "0345678"), (await FailedAfterAsync(5), await FailedAfterAsync(2)));
    }

    private static Member MemberOf(int number) => new() { Name = $"n{number}", Addr = "10.0.0.1", Status = MemberStatus.Alive };

    private CheckRecord CheckOf(int number) => Root.Catalog.FindCheck($"n{number}", MemberReconciliation.SerfCheckId)!;

    private Task ExchangeAsync(IPEndPoint server)
    {
        _members.Add(MemberOf(2));
        return Task.CompletedTask;
    }

    private async Task<string> FailedAfterAsync(int seconds)
    {
        for (; seconds > 0; seconds--)
        {
            _small.Time.Advance(TimeSpan.FromSeconds(1));
            await _duty.LookAsync();
        }

        return Failed;
    }
}
