using System.Text.RegularExpressions;
using static Praetor.Tests.Host.Proxies.MeshSteps;

namespace Praetor.Tests.Host.Health;

/// <summary>What <c>health</c> prints at a client agent with ACLs.</summary>
public sealed partial class HealthCommandTests(HealthCommandTests.Shop shop) : IClassFixture<HealthCommandTests.Shop>
{
    [Fact]
    public async Task The_overview_has_the_worst_first_and_maintenance_apart() => Assert.Equal((2, """
        4 services and 1 node need attention

        Down
         db 0 of 1 ok Probe: refused[2J
         rack node Ping: no route

        Partly down
         web 1 of 2 ok Probe: status 503
         api 2 of 3 ok Probe: slow

        Warnings
         cache 0 of 1 ok Probe: nearly full

        In maintenance
         mail 0 of 1 ok Maintenance: new disk

        """, ""), await RunAsync());

    [Fact]
    public async Task A_service_shows_each_instance_and_the_whole_output_of_what_fails() => Assert.Equal((2, """
        Service web: critical, 1 of 2 ok

        critical web on n2 10.0.0.1:80
         Probe: critical
         | status 503
         | try later
        passing web on n1 10.0.0.1:80

        """, ""), await RunAsync("service", "web"));

    [Fact]
    public async Task A_node_shows_its_instances_with_the_worst_first() => Assert.Equal((2, """
        Node n1 (10.0.0.1): passing, 2 of 5 instances ok

        critical db on n1 10.0.0.1:80
         Probe: critical
         | refused[2J
        warning cache on n1 10.0.0.1:80
         Probe: warning
         | nearly full
        maintenance mail on n1 10.0.0.1:80
         Probe: maintenance
         | new disk
        passing api on n1 10.0.0.1:80
        passing web on n1 10.0.0.1:80

        """, ""), await RunAsync("node", "n1"));

    [Theory]
    [InlineData(0, "node", "s1")]
    [InlineData(0, "service", "mail")]
    [InlineData(2, "node", "rack")]
    [InlineData(1, "service", "cache")]
    public async Task The_exit_code_tells_the_worst(int code, string kind, string name) =>
        Assert.Equal(code, (await RunAsync(kind, name)).Code);

    [Theory]
    [InlineData("There is no service \"wbe\". \"consul catalog services\" lists the names.\n", "service", "wbe")]
    [InlineData("There is no node \"n9\". \"consul catalog nodes\" lists the names.\n", "node", "n9")]
    [InlineData("There is no service \"web\" from the peer \"east\".", "service", "web", "-peer=east")]
    [InlineData("There is no service \"web\", or your token may not read it.", "service", "web", "-token=" + Shop.Narrow)]
    [InlineData("Error reading health: Unexpected response code: 403 (ACL not found", "-token=wrong")]
    [InlineData("Your token may read no service.", "-token=anonymous")]
    [InlineData("Expected no argument, \"service NAME\" or \"node NAME\"\n", "web")]
    [InlineData("-peer needs", "-peer=east")]
    public async Task An_error_names_its_cause(string start, params string[] words)
    {
        (int code, string output, string error) = await RunAsync(words);

        Assert.Equal((3, ""), (code, output));
        Assert.StartsWith(start, error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_token_that_sees_a_part_is_told_so() => Assert.Equal(
        (1, "1 service needs attention\n\nWarnings\n cache 0 of 1 ok Probe: nearly full\n",
            "Your token may not read every service and node. What it may not read is left out.\n"),
        await RunAsync($"-token={Shop.Narrow}"));

    [GeneratedRegex(@" +for (more than )?\d+ (s|min)")]
    private static partial Regex Ages();

    [GeneratedRegex(" +")]
    private static partial Regex Gaps();

    /// <summary>Without ages, on which the widths of columns depend.</summary>
    private async Task<(int Code, string Output, string Error)> RunAsync(params string[] words)
    {
        (int code, string output, string error) = await shop.Client.RunAsync(["health", .. words]);
        return (code, Gaps().Replace(Ages().Replace(output, ""), " "), error);
    }

    public sealed class Shop : IAsyncLifetime
    {
        public const string Narrow = "0b0e6b0c-5c7e-4a53-9d0e-3f1f4f6f7a01";

        private AgentCluster _cluster = null!;

        internal HostedAgent Client => _cluster.Agents[1];

        public async ValueTask InitializeAsync()
        {
            _cluster = await AgentCluster.StartAsync(1, 1,
                Settings("'acl':{'enabled':true,'default_policy':'deny','tokens':{'initial_management':'root','default':'root'}},"));
            await InstanceAsync("n1", "web", "passing");
            await InstanceAsync("n2", "web", "critical", @"status 503\r\ntry\tlater");
            await InstanceAsync("n1", "api", "passing");
            await InstanceAsync("n2", "api", "passing");
            await InstanceAsync("n3", "api", "critical", "slow");
            await InstanceAsync("n1", "db", "critical", @"refused\u001b[2J\u0007\u009b");
            await InstanceAsync("n1", "cache", "warning", "nearly full");
            await InstanceAsync("n1", "mail", "critical", "new disk", "_service_maintenance:");
            await Client.WriteAsync("/v1/catalog/register",
                "{'Node':'rack','Address':'10.0.0.2','Check':{'Name':'Ping','Status':'critical','Output':'no route'}}");
            await Client.WriteAsync("/v1/acl/policy",
                @"{'Name':'narrow','Rules':'service \'cache\' { policy = \'read\' } node \'n1\' { policy = \'read\' }'}");
            await Client.WriteAsync("/v1/acl/token", $"{{'SecretID':'{Narrow}','Policies':[{{'Name':'narrow'}}]}}");
            await Client.UntilBodyAsync("/v1/health/node/s1", "serfHealth");
        }

        public ValueTask DisposeAsync() => _cluster.DisposeAsync();

        private async Task InstanceAsync(string node, string service, string status, string output = "", string prefix = "") =>
            await Client.WriteAsync("/v1/catalog/register", $$$"""
                {'Node':'{{{node}}}','Address':'10.0.0.1','Service':{'Service':'{{{service}}}','Port':80},'Check':{'Name':'Probe',
                 'CheckID':'{{{prefix}}}{{{service}}}','ServiceID':'{{{service}}}','Status':'{{{status}}}','Output':'{{{output}}}'}}
                """);
    }
}
