using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Sessions;
using Praetor.Storage.Heap;
using Praetor.Tests.Support;

namespace Praetor.Tests.State;

/// <summary>The checks of one instance, on a node that has many others.</summary>
public sealed class InstanceChecksTests
{
    private const string SessionId = "11111111-1111-1111-1111-111111111111";

    private readonly StateHarness _state = new();

    [Fact]
    public void An_instance_and_its_node_each_have_their_own_checks_in_the_order_of_their_ids()
    {
        Register("web", "Web1", "Z", "a");
        Register("web", "web10", "b");
        RegisterCheck(StateHarness.Check("disk", "passing"));

        Assert.Equal(("a Z", "b", "disk", ""), (ChecksOf("WEB1"), ChecksOf("web10"), ChecksOf(""), ChecksOf("web")));
        Assert.Equal(["disk a Z", "disk b"], _state.Catalog.Service("web").Instances.Select(static instance => Ids(instance.Checks)));
    }

    [Fact]
    public void A_check_that_moves_leaves_its_former_instance()
    {
        Register("web", "web1", "moving");
        Register("web", "web2", "moving");
        Assert.Equal(("", "moving"), (ChecksOf("web1"), ChecksOf("web2")));

        RegisterCheck(StateHarness.Check("moving", "passing"));
        _state.Deregister("n1", service: "web2");
        Assert.Equal(("", "moving"), (ChecksOf("web2"), ChecksOf("")));
    }

    [Fact]
    public void A_snapshot_restores_the_checks_of_each_instance()
    {
        Register("web", "web1", "a", "b");

        StateHarness restored = StateHarness.Restored(new MemoryStream(_state.Snapshot()), new MemoryRecordHeap());

        Assert.Equal("a b", Ids(restored.Catalog.ChecksOfInstance("n1", "web1")));
        restored.Deregister("n1", service: "web1");
        Assert.Empty(restored.Catalog.Checks());
    }

    [Fact]
    public void A_check_belongs_to_an_instance_whose_id_is_equal_in_upper_case()
    {
        _state.Register(StateHarness.Node("n1") with
        {
            Service = StateHarness.Service("web", "\u03c3"),
            Checks = [StateHarness.Check("final-sigma", "passing", "\u03c2")],
        });
        Assert.Equal("final-sigma", ChecksOf("\u03c3"));

        _state.Deregister("n1", service: "\u03c3");
        Assert.Empty(_state.Catalog.Checks());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_renamed_instance_changes_its_present_service_when_it_loses_a_check(bool isRemoved)
    {
        Register("old", "one", "check");
        Register("other", "two");
        Register("new", "one");
        ServiceView before = _state.Catalog.Service("new");
        Assert.Single(before.Instances.First().Checks);

        _ = isRemoved ? _state.Deregister("n1", check: "check") : RegisterCheck(StateHarness.Check("check", "passing", "two"));

        ServiceView after = _state.Catalog.Service("new");
        Assert.Empty(after.Instances.First().Checks);
        Assert.Equal((_state.Index, before.IndexWithoutChecks), (after.Index, after.IndexWithoutChecks));
        Assert.Contains((WatchKind.Service, "new"), _state.Changes.Names);
    }

    [Fact]
    public void A_session_check_follows_only_the_name_that_it_has_now()
    {
        (string, string)[] writes = [("a", "leader"), ("a", "other"), ("b", "other"), ("b", "leader"), ("c", "Leader")];
        foreach ((string id, string session) in writes)
            RegisterCheck(SessionCheck(id, session));

        _state.Apply(new CreateSession(new SessionRecord { Id = SessionId, Node = "n1", Name = "leader" }).Encode());

        Assert.Equal(["critical", "passing", "critical"], _state.Catalog.Checks().Select(static check => check.Status));
    }

    [Fact]
    public void Removing_an_instance_does_not_collect_the_other_checks_of_its_node()
    {
        const int Instances = 5000;
        for (int i = 0; i < Instances; i++)
            Register($"s{i}", $"s{i}", $"c{i}");
        int removed = 0;

        long bytes = AllocatedBytes.InSteadyState(() => _state.Deregister("n1", service: $"s{removed++}"));

        Assert.InRange(bytes, 0, Instances * 16);
        Assert.Equal(Instances - removed, _state.Catalog.Checks().Count());
    }

    private static string Ids(IEnumerable<CheckRecord> checks) => string.Join(' ', checks.Select(static check => check.CheckId));

    private static CheckRecord SessionCheck(string id, string session) =>
        StateHarness.Check(id, "critical") with { Type = CheckTypes.Session, Definition = new() { SessionName = session } };

    private string ChecksOf(string serviceId) => Ids(_state.Catalog.ChecksOfInstance("N1", serviceId));

    private CommandResult RegisterCheck(CheckRecord check) => _state.Register(StateHarness.Node("n1") with { Checks = [check] });

    private void Register(string name, string id, params string[] checks) => _state.Register(StateHarness.Node("n1") with
    {
        Service = StateHarness.Service(name, id),
        Checks = [.. checks.Select(check => StateHarness.Check(check, "passing", id))],
    });
}
