using Praetor.Core.Acl;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;

namespace Praetor.Tests.State;

/// <summary>What people read about the differences of two states (ui 2.3).</summary>
public class StateChangeTests
{
    private readonly StateHarness _state = new();

    [Fact]
    public void Nothing_changed_between_equal_states() => Assert.Empty(StateChange.Between(_state.Root, _state.Root));

    [Fact]
    public void Nodes_services_and_checks_tell_what_happened_to_them()
    {
        Assert.Equal(["Node n1  registered", "Service web n1 registered", "Service web n1: c passing -> critical"],
            After(() => _state.Register(StateHarness.Node("n1") with { Service = StateHarness.Service("web"), Checks = [StateHarness.Check("c", "critical", "web")] })));
        Assert.Equal(["Service web n1: c critical -> passing"], After(() => _state.Register(StateHarness.Node("n1") with { Checks = [StateHarness.Check("c", "passing", "web")] })));
        Assert.Equal(["Service web n1 removed"], After(() => _state.Deregister("n1", "web")));
        Assert.Equal(["Node n1  removed"], After(() => _state.Deregister("n1")));
    }

    [Fact]
    public void Keys_are_named_without_their_values()
    {
        Assert.Equal(["Key a/b  created"], After(() => _state.Put("a/b", "secret")));
        Assert.Equal(["Key a/b  written"], After(() => _state.Put("a/b", "other secret")));
        Assert.Equal(["Key a/b  deleted"], After(() => _state.Delete("a/b")));
    }

    [Fact]
    public void A_change_is_visible_to_those_who_may_read_the_object()
    {
        Assert.True(AclRules.TryParse("""service "web" { policy = "read" } key_prefix "a/" { policy = "read" }""", out AclRules? rules, out _));
        var rights = new Authorizer([new AclPolicy("id", "name", "", rules, [])], allowsByDefault: false);

        Assert.Equal([true, false, true, false, false, false], new[]
        {
            new StateChange(ChangedThing.Service, "web", "", "", "", 1), new StateChange(ChangedThing.Service, "db", "", "", "", 1), new StateChange(ChangedThing.Key, "a/b", "", "", "", 1),
            new StateChange(ChangedThing.Key, "b", "", "", "", 1), new StateChange(ChangedThing.Node, "n1", "", "", "", 1), new StateChange(ChangedThing.Acl, "token x", "", "", "", 1),
        }.Select(change => change.IsVisibleTo(rights)));
    }

    private string[] After(Action write)
    {
        StateRoot before = _state.Root;
        write();
        return [.. StateChange.Between(before, _state.Root).Select(static change => $"{change.Thing} {change.Name} {change.Place} {(change.From.Length > 0 ? $"{change.From} -> " : "")}{change.To}")];
    }
}
