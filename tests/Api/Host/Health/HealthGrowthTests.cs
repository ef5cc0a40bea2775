using System.Text.Json;
using Praetor.Api.Cli;
using Praetor.Api.Cli.Commands.Health;

namespace Praetor.Tests.Host.Health;

/// <summary>The work of <c>health node</c> is in proportion to the services and checks of the node.</summary>
public sealed class HealthGrowthTests
{
    private static readonly List<string> s_columns = ["id", "service", "checks", "shared"];

    [Theory]
    [InlineData(100)]
    [InlineData(1000)]
    public void Each_instance_of_a_node_finds_its_shared_check_and_its_report_with_a_few_comparisons(int count)
    {
        static object Check(string id) => new { id, status = "passing" };
        static TopicRow Row(string name, IEnumerable<object> checks, params string[] shared) =>
            new(s_columns, JsonSerializer.SerializeToElement<object[]>([name, name, checks, shared]));
        string[] services = [.. Enumerable.Range(0, count).Select(static number => $"s{number}")];
        List<TopicRow> rows = [.. services.Select(static name => Row(name, [Check(name)], $"node-{name}"))];
        rows.Add(Row("", services.Select(static name => Check($"node-{name}"))));
        List<ProxyTrouble> troubles =
            [.. services.Select(static name => new ProxyTrouble(JsonSerializer.SerializeToElement(new { Service = name })))];
        int comparisons = 0;
        var names = EqualityComparer<string>.Create(
            (a, b) =>
            {
                comparisons++;
                return a == b;
            },
            StringComparer.Ordinal.GetHashCode);
        var io = new CliIo(Stream.Null, Stream.Null, static () => Stream.Null, static _ => null);

        Severity worst = new HealthDetails(new HealthText(io), troubles, names).PrintNode(rows);

        // Fewer would mean that a list is scanned without the comparer. A few more come from equal hashes.
        Assert.InRange(comparisons, 6 * count, 7 * count);
        Assert.Equal(Severity.Critical, worst);
    }
}
