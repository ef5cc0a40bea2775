using Praetor.Core.State.Catalog;

namespace Praetor.Tests.ReadModel;

/// <summary>A filter or a parameter as the product gets it, and its meaning for the model.</summary>
internal sealed record Condition<T>(string Text, Func<T, bool> Holds);

/// <summary>Draws the parameter <c>filter</c> for each kind of row, or none. Its meaning owes nothing to the product's filters.</summary>
internal sealed class RandomFilters(Random random)
{
    public Condition<ServiceInstance> OfHealth() =>
        Parameter(() => random.OneIn(4) ? OfAnyCheck() : OfInstance("Node.Node", "Node.Meta", "Service.Service", "Service."));

    public Condition<ServiceInstance> OfCatalog() => Parameter(() => OfInstance("Node", "NodeMeta", "ServiceName", "Service"));

    public Condition<CheckRecord> OfChecks() => Parameter(OfCheck);

    public Condition<NodeRecord> OfNodes() => Parameter(() => random.Any(
        Compare<NodeRecord>("Node", node => node.Name, AnyNode()),
        Compare<NodeRecord>("Meta.rack", node => node.Meta?["rack"], "a")));

    public string AnyNode() => random.Any("n0", "n1", "n1", "N1", "n2", "B\u00e4r");

    public string AnyService() => random.OneIn(4) ? random.Any("WEB", "web2", "db", "web-proxy") : "web";

    private Condition<ServiceInstance> OfInstance(string node, string nodeMeta, string name, string service) => random.Next(8) switch
    {
        < 3 => Compare<ServiceInstance>(node, each => each.Node.Name, AnyNode()),
        3 => Compare<ServiceInstance>($"{nodeMeta}.rack", each => each.Node.Meta?["rack"], "a"),
        4 => Compare<ServiceInstance>(name, each => each.Service.Name, AnyService()),
        5 => Compare<ServiceInstance>($"{service}Meta.build", each => each.Service.Meta?["build"], "1"),
        6 => new($"{service}Port != 80", each => each.Service.Port != 80),
        _ => OfTags<ServiceInstance>($"{service}Tags", each => each.Service.Tags ?? []),
    };

    private Condition<ServiceInstance> OfAnyCheck()
    {
        Condition<CheckRecord> inner = OfCheck();
        return new($"Checks.{inner.Text}", each => each.Checks.Any(inner.Holds));
    }

    private Condition<CheckRecord> OfCheck() => random.Next(6) switch
    {
        < 2 => Compare<CheckRecord>("ServiceName", check => check.ServiceName, random.OneIn(8) ? "" : AnyService()),
        2 => Compare<CheckRecord>("Node", check => check.Node, AnyNode()),
        3 => Compare<CheckRecord>("Status", check => check.Status, random.Any("passing", "critical")),
        4 => Compare<CheckRecord>("Output", check => check.Output, "oo"),
        _ => OfTags<CheckRecord>("ServiceTags", check => check.ServiceTags ?? []),
    };

    private Condition<T> OfTags<T>(string selector, Func<T, string[]> tagsOf) => random.OneIn(3)
        ? new($"{selector} is empty", row => tagsOf(row).Length == 0)
        : new($"{selector} contains x", row => tagsOf(row).Contains("x"));

    private Condition<T> Compare<T>(string selector, Func<T, string?> textOf, string value) => random.Next(5) switch
    {
        0 => new($"{selector} != `{value}`", row => textOf(row) != value),
        1 => new($"{selector} contains `{value}`", row => textOf(row)?.Contains(value, StringComparison.Ordinal) == true),
        _ => new($"{selector} == `{value}`", row => textOf(row) == value),
    };

    private Condition<T> Parameter<T>(Func<Condition<T>> match)
    {
        Condition<T> filter = Combine(match, depth: 2);
        return random.OneIn(2) ? new("", _ => true) : filter with { Text = $"&filter={Uri.EscapeDataString(filter.Text)}" };
    }

    private Condition<T> Combine<T>(Func<Condition<T>> match, int depth)
    {
        if (depth == 0 || random.OneIn(2))
            return match();
        (Condition<T> one, Condition<T> other) = (Combine(match, depth - 1), Combine(match, depth - 1));
        return random.Any<Condition<T>>(
            new($"({one.Text} and {other.Text})", row => one.Holds(row) && other.Holds(row)),
            new($"({one.Text} or {other.Text})", row => one.Holds(row) || other.Holds(row)),
            new($"(not {one.Text})", row => !one.Holds(row)));
    }
}
