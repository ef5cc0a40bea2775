using System.Security.Cryptography.X509Certificates;
using Praetor.Api.Cli.Commands.Init;
using Praetor.Runtime.Mesh;
using Praetor.Tests.Host;

namespace Praetor.Tests.Cli.Init;

/// <summary>rotate and evict for a client that has its certificate in a file (cli 13.2).</summary>
[Slow]
public sealed class OwnCertificateTests
{
    [Theory]
    [InlineData("c2", true)]
    [InlineData("server.dc1.consul", false)]
    public async Task A_new_certificate_has_the_node_name_unless_that_could_pass_for_a_server(string node, bool isNamed)
    {
        await using InitCluster cluster = await InitCluster.StartAsync();
        HostedAgent client = await StartClientAsync(cluster, node);

        await cluster.DistributeAsync("rotate", "ca");

        using X509Certificate2 made = ClusterFiles.CertificateIn(cluster.PathOf($"out/hosts/{node}/{ClusterFiles.KeyPair}"));
        Assert.Equal((isNamed, true), (made.MatchesHostname(node), made.MatchesHostname(client.Address)));
    }

    [Fact]
    public async Task An_eviction_says_that_the_certificate_stays_valid()
    {
        await using InitCluster cluster = await InitCluster.StartAsync(detectsFailures: true);
        await (await StartClientAsync(cluster, "c2")).DisposeAsync();
        await cluster.UntilAsync("/v1/agent/members", static members => members.Contains("\"Status\":4", StringComparison.Ordinal));

        string printed = await cluster.ChangeAsync("evict c2");

        Assert.Contains("The certificate of its agent is valid until you run rotate ca.", printed, StringComparison.Ordinal);
    }

    private static async Task<HostedAgent> StartClientAsync(InitCluster cluster, string node)
    {
        using X509Certificate2 signer = cluster.Files.Signer()!;
        (string address, string name) = (cluster.Address(12), "client.dc1.consul");
        string pair = cluster.PathOf($"{address}/{ClusterFiles.KeyPair}");
        ClusterFiles.Write(pair, ClusterFiles.NewKeyPair(signer, name, CertificateForm.Names([name], []), TimeProvider.System));
        HostedAgent client = await cluster.StartAsync(12, "clients", $$"""
            node_name = "{{node}}"
            bind_addr = "{{address}}"
            auto_encrypt { tls = false }
            tls { defaults { cert_file = "{{pair}}" key_file = "{{pair}}" } }
            """);
        await cluster.UntilAsync("/v1/agent/members", static members => members.Split("\"uses\"").Length == 4);
        return client;
    }
}
