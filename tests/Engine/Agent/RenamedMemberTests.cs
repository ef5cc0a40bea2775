using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core.Gossip;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Cluster;
using Praetor.Tests.State;
using Praetor.Tests.Support;

namespace Praetor.Tests.Agent;

/// <summary>Several members that mean one node, by its name or by its id (gossip-raft 4).</summary>
public sealed class RenamedMemberTests : IServerSetDuties
{
    private const string One = "11111111-2222-3333-4444-555555555555", Two = "22222222-2222-3333-4444-555555555555";

    private readonly FakeCatalog _catalog = new();
    private readonly List<string> _serverSet = [];
    private readonly TaskCompletionSource _passed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    [Theory]
    [InlineData(MemberStatus.Left, One)]
    [InlineData(MemberStatus.Left, Two)]
    [InlineData(MemberStatus.Failed, One)]
    [InlineData(MemberStatus.Failed, Two)]
    [InlineData(MemberStatus.Alive, Two)]
    public async Task A_member_in_another_case_writes_nothing_about_the_node_of_a_live_one(MemberStatus status, string id)
    {
        Member live = Registered(Agent("host5", One));

        await PassAsync([Agent("HOST5", id, status), live]);

        Assert.Empty(_catalog.Entries);
    }

    [Theory]
    [InlineData("HOST5")]
    [InlineData("host5")]
    public async Task A_reaped_member_does_not_take_the_node_of_a_live_one_along(string name)
    {
        await PassAsync([Registered(Agent("host5", One))], reaped: Agent(name, One, MemberStatus.Failed));

        Assert.Empty(_catalog.Entries);
    }

    [Theory]
    [InlineData(MemberStatus.Left, MemberStatus.Failed, "critical")]
    [InlineData(MemberStatus.Failed, MemberStatus.Left, null)]
    public async Task Of_two_that_are_gone_the_last_owner_of_the_node_decides(MemberStatus former, MemberStatus last, string? health)
    {
        await PassAsync([Agent("HOST5", One, former), Registered(Agent("host5", One)) with { Status = last }]);

        Assert.Equal(health, _catalog.Tables.FindCheck("host5", "serfHealth")?.Status);
    }

    [Theory]
    [InlineData(One)]
    [InlineData(Two)]
    public async Task The_node_and_all_on_it_take_the_spelling_of_the_live_member(string id)
    {
        Member former = Registered(Agent("HOST5", One)) with { Status = MemberStatus.Failed };
        _catalog.Edit(new RegisterRequest
        {
            Node = _catalog.Tables.FindNode("HOST5")!,
            Service = StateHarness.Service("web"),
            Checks = [StateHarness.Check("disk", "warning"), StateHarness.Check("http", "passing", "web")],
        });

        await PassAsync([former, Agent("host5", id)]);

        CatalogTables tables = _catalog.Tables;
        Assert.Equal(("host5", id), (tables.FindNode("host5")!.Name, tables.FindNode("host5")!.Id));
        Assert.Equal("host5", Assert.Single(tables.Services()).Node);
        Assert.Equal(["host5 warning", "host5 passing", "host5 passing"], tables.Checks().Select(check => $"{check.Node} {check.Status}"));
    }

    [Fact]
    public void The_failure_of_a_former_name_does_not_undo_a_rename_that_overtook_it()
    {
        Member former = Registered(Agent("old", One));
        RegisterRequest late = MemberReconciliation.Failed(former, new NodeView(_catalog.Tables.FindNode("old")!, [], []))!;
        _catalog.Edit(StateHarness.Node("new", id: One));

        _catalog.Edit(late);

        Assert.Equal("new", _catalog.Tables.FindNodeById(One)!.Name);
    }

    [Theory]
    [InlineData("old", One, "ensure s1")]
    [InlineData("S1", One, "ensure s1")]
    [InlineData("S1", Two, "remove S1,ensure s1")]
    public async Task A_server_that_left_is_taken_out_of_Raft_unless_a_live_one_has_its_id(string name, string id, string calls)
    {
        await PassAsync([Agent(name, id, MemberStatus.Left, "consul"), Registered(Agent("s1", One, role: "consul"))]);

        Assert.Equal(calls, string.Join(',', _serverSet));
        Assert.Empty(_catalog.Entries);
    }

    [Theory]
    [InlineData(MemberStatus.Left, MemberStatus.Alive, One, "b")]
    [InlineData(MemberStatus.Failed, MemberStatus.Leaving, One, "b")]
    [InlineData(MemberStatus.Left, MemberStatus.Failed, One, "b")]
    [InlineData(MemberStatus.Alive, MemberStatus.Failed, One, "a")]
    [InlineData(MemberStatus.Failed, MemberStatus.Failed, One, "a b")]
    [InlineData(MemberStatus.Failed, MemberStatus.Alive, Two, "a b")]
    public void An_id_is_found_under_the_name_that_is_most_alive(MemberStatus first, MemberStatus second, string id, string names)
    {
        IReadOnlyList<Member> current = FormerNames.Without([Agent("a", One, first), Agent("b", id, second)]);

        Assert.Equal(names, string.Join(' ', current.Select(static member => member.Name)));
    }

    ValueTask<bool> IServerSetDuties.EnsureAsync(Member member, CancellationToken cancellation) => Record($"ensure {member.Name}");

    ValueTask<bool> IServerSetDuties.RemoveAsync(Member member, CancellationToken cancellation) => Record($"remove {member.Name}");

    private static Member Agent(string name, string id, MemberStatus status = MemberStatus.Alive, string role = "node") => new()
    {
        Name = name,
        Addr = "10.0.0.9",
        Status = status,
        Tags = new SortedList<string, string> { ["role"] = role, ["id"] = id, ["dc"] = "dc1" },
    };

    private ValueTask<bool> Record(string call)
    {
        _serverSet.Add(call);
        return ValueTask.FromResult(true);
    }

    private Member Registered(Member member)
    {
        _catalog.Edit(MemberReconciliation.Alive(member, held: null)!);
        return member;
    }

    /// <summary>Runs one full pass, which asks for the registered nodes when it has handled all members.</summary>
    private async Task PassAsync(Member[] members, Member? reaped = null)
    {
        await using var duties = new LeaderDuties(new LeaderDutyDependencies
        {
            Catalog = _catalog,
            Members = () => members,
            Term = static () => 1,
            Servers = this,
            Registered = () =>
            {
                _passed.TrySetResult();
                return [];
            },
        }, new ManualTime(), NullLogger.Instance);
        if (reaped is not null)
            duties.OnMember(new MemberChange(MemberChangeKind.Reaped, reaped));
        duties.Start();
        await _passed.Task;
    }
}
