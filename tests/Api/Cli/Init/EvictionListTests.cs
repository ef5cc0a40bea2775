using System.Text.Json;
using Praetor.Api.Cli.Commands.Init;
using Praetor.Api.Cli.Commands.Init.Rotation;
using Praetor.Tests.Host;
using Praetor.Tests.Support;

namespace Praetor.Tests.Cli.Init;

/// <summary>What <c>evict</c> lists is whole, or says that it is not (cli 13.2).</summary>
[Slow]
public sealed class EvictionListTests
{
    private const string NotWhole = "This list is not whole";

    [Theory]
    [InlineData(9, true)]
    [InlineData(9, false)]
    [InlineData(3, true)]
    public async Task The_tokens_of_all_services_of_a_client_are_named(int count, bool areInFiles)
    {
        await using HandMadeCluster cluster = await HandMadeCluster.StartAsync(detectsFailures: true);
        (string stranger, _) = await TokenAsync(cluster.Server, cluster.Management, "other");
        List<string> accessors = [];
        foreach (string name in Enumerable.Range(0, count).Select(static each => $"web{each}"))
        {
            (string accessor, string secret) = await TokenAsync(cluster.Server, cluster.Management, name);
            accessors.Add(accessor);
            string file = $$"""service { name = "{{name}}" token = "{{secret}}" }""";
            if (areInFiles)
                ClusterFiles.Write(cluster.PathOf(cluster.Client.Address, $"{name}.hcl"), file);
            else
                await cluster.SendAsync("PUT", "agent/service/register", $$"""{"Name": "{{name}}"}""", secret, cluster.Client);
            if (count < 6)
                await cluster.UntilReportedAsync(cluster.Client, 'f', secret);
        }

        await cluster.UntilAsync("catalog/node/c1", node => node.Split("\"Service\":").Length == count + 1);
        await cluster.UntilAsync("agent/members", members => count < 6 || members.Contains(",+\"", StringComparison.Ordinal));
        await cluster.LoseAsync(cluster.Client);
        await cluster.UntilAsync("agent/members", static members => members.Contains("\"Status\":4", StringComparison.Ordinal));

        (int code, string printed) = await cluster.DistributeAsync("evict", "c1");

        Assert.Equal((0, count > 6), (code, printed.Contains(NotWhole, StringComparison.Ordinal)));
        Assert.All(accessors, accessor => Assert.Contains(accessor, printed, StringComparison.Ordinal));
        Assert.DoesNotContain(stranger, printed, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("d2")]
    [InlineData("d2.dc2")]
    public async Task A_node_of_another_datacenter_is_found_there(string name)
    {
        await using HandMadeCluster cluster = await HandMadeCluster.StartAsync(datacenters: 2);
        string address = $"{cluster.Server.Address[..^1]}9";
        string own = JsonSerializer.Serialize(
            new { node_name = "d2", bind_addr = address, client_addr = address, data_dir = cluster.PathOf("d2") });
        string files = cluster.PathOf(cluster.Agents[3].Address);
        cluster.Agents.Add(await HostedAgent.StartAsync("d2.dc2", address, isServer: false, [own], files));
        await cluster.UntilAsync("internal/members?dc=dc2", static members => members.Contains("\"d2\"", StringComparison.Ordinal));

        (int code, string printed) = await cluster.RunAsync("evict", name, "-out=out");

        Assert.Equal(1, code);
        Assert.Matches(@"d2 is a node of dc2\. Evict it there: \w+ evict d2 ", printed);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(StolenTokens.MaxListed + 3)]
    public async Task For_a_server_the_older_tokens_are_listed_or_counted(int count)
    {
        await using HandMadeCluster cluster = await HandMadeCluster.StartAsync();
        var api = new ClusterApi(null, new() { Address = $"{cluster.Server.Address}:8500", Token = cluster.Management },
            TimeProvider.System, TestContext.Current.CancellationToken);
        for (int i = 2; i < count; i++)
            await TokenAsync(cluster.Server, cluster.Management, $"web{i}");
        long newest = StolenTokens.NewestOf(await api.TokensAsync());
        (string later, _) = await TokenAsync(cluster.Server, cluster.Management, "later");

        List<string> lines = (await StolenTokens.OfAsync(api, "praetor", [], newest)).OfServer(newest);

        int listed = Math.Min(count, StolenTokens.MaxListed);
        Assert.Equal(listed, lines.Count(static line => Guid.TryParse(line.Trim().Split(' ')[0], out _)));
        Assert.Single(lines, static line => line.Contains("a management token: replace it first", StringComparison.Ordinal));
        Assert.Contains("a management token", lines[1], StringComparison.Ordinal);
        Assert.Equal(count > listed, lines.Contains("      and 3 more") && lines[^1].Contains($"<= {newest} ", StringComparison.Ordinal));
        Assert.DoesNotContain(lines, line => line.Contains(later, StringComparison.Ordinal));
    }

    private static async Task<(string Accessor, string Secret)> TokenAsync(HostedAgent server, string management, string service)
    {
        string body = $$"""{"Description": "of {{service}}", "ServiceIdentities": [{"ServiceName": "{{service}}"}]}""";
        Reply made = await server.SendAsync("PUT", "/v1/acl/token", body, $"X-Consul-Token: {management}");
        using var token = JsonDocument.Parse(made.Body);
        return (token.RootElement.GetProperty("AccessorID").GetString()!, token.RootElement.GetProperty("SecretID").GetString()!);
    }
}
