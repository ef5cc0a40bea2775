using System.Security.Cryptography.X509Certificates;
using Praetor.Api.Cli.Commands.Init;
using Praetor.Tests.Host;

namespace Praetor.Tests.Cli.Init;

/// <summary>The directory and the hosts disagree (cli 13.2).</summary>
[Slow]
public sealed class OutdatedFilesTests
{
    [Fact]
    public async Task An_eviction_from_an_outdated_copy_deletes_the_tokens_that_the_host_uses()
    {
        await using InitCluster cluster = await InitCluster.StartAsync(detectsFailures: true);
        cluster.Copy("cluster", "copy", static text => text);
        await cluster.ChangeAsync("rotate tokens");
        await cluster.RunAsync(["kv", "delete", .. cluster.Flags, "praetor/init"]);
        await cluster.Client.DisposeAsync();
        await cluster.UntilAsync("/v1/agent/members", static members => members.Contains("\"Status\":4", StringComparison.Ordinal));

        await cluster.ChangeAsync("evict c1 -dir=copy");

        Assert.False(await cluster.AcceptsAsync(cluster.AtClient("agent")) || await cluster.AcceptsAsync(cluster.AtClient("dns")));
    }

    [Theory]
    [InlineData("tokens", "The dns token does not exist")]
    [InlineData("gossip", "not in the keyring")]
    [InlineData("ca", "lack the CA of a server")]
    public async Task Files_that_were_put_back_are_a_finding_that_sync_ends(string secret, string finding)
    {
        await using InitCluster cluster = await InitCluster.StartAsync();
        cluster.Copy(cluster.Address(11), "before", static text => text);
        await cluster.ChangeAsync($"rotate {secret}");
        cluster.PutBack("before", 11);
        await cluster.UntilFoundAsync(finding);

        await cluster.ChangeAsync("init -sync");

        Assert.DoesNotContain(finding, await cluster.FindingsAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_sync_that_leaves_a_live_member_broken_fails()
    {
        await using InitCluster cluster = await InitCluster.StartAsync();
        await cluster.ChangeAsync("rotate tokens -skip=c1");

        Assert.Contains("c1: no route", await cluster.RefusalAsync("init -sync", "echo no route"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_sync_for_a_server_that_runs_with_its_old_keyring_succeeds_and_tells_the_next_step()
    {
        await using InitCluster cluster = await InitCluster.StartAsync(detectsFailures: true);
        await cluster.ChangeAsync($"init -add-server={cluster.Address(2)},{cluster.Address(3)}");
        await cluster.StartAsync(2, $"servers/{cluster.Address(2)}");
        HostedAgent third = await cluster.StartAsync(3, $"servers/{cluster.Address(3)}");
        await cluster.UntilAsync("/v1/operator/raft/configuration", static peers => peers.Split("\"Voter\":true").Length == 4);
        await third.DisposeAsync();
        await cluster.UntilAsync("/v1/agent/members", static members => members.Contains("\"Status\":4", StringComparison.Ordinal));
        await cluster.ChangeAsync("rotate gossip");
        await cluster.StartAsync(3, $"servers/{cluster.Address(3)}");
        await cluster.UntilFoundAsync("not in the keyring");

        string printed = await cluster.ChangeAsync($"init -sync -also={cluster.Files.Servers[2].Node}");

        Assert.Contains("delete serf/*.keyring", printed, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_server_keeps_its_certificate_if_its_CA_would_refuse_the_new_one()
    {
        await using InitCluster cluster = await InitCluster.StartAsync();
        await cluster.RunAsync("init", $"-servers={cluster.Address(1)}", "-dir=other");

        File.Copy(cluster.PathOf($"other/servers/{cluster.Address(1)}/tls/server.pem"),
            cluster.PathOf($"{cluster.Address(1)}/tls/server.pem"), overwrite: true);

        await cluster.UntilFoundAsync("A reload has refused the files of TLS");
        // The command asks over HTTPS, with the CA of the cluster.
        await cluster.ChangeAsync("init -sync");
        Assert.DoesNotContain("TLS", await cluster.FindingsAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_client_with_a_former_CA_finds_that_only_its_open_connection_works()
    {
        await using InitCluster cluster = await InitCluster.StartAsync();
        await cluster.RunAsync("init", $"-servers={cluster.Address(1)}", "-dir=other");
        string token = $"X-Consul-Token: {cluster.Files.Read(ClusterFiles.ManagementToken)}";
        await cluster.Client.UntilAsync(
            async () => (await cluster.Client.SendAsync("GET", "/v1/catalog/nodes", header: token)).Status == 200, "a connection");

        File.Copy(cluster.PathOf("other/clients/tls/ca.pem"), cluster.PathOf($"{cluster.Address(11)}/tls/ca.pem"), overwrite: true);
        await cluster.Client.SendAsync("PUT", "/v1/agent/reload", header: token);

        await cluster.Client.UntilAsync(async () => (await cluster.Client.SendAsync("GET", "/v1/operator/doctor", header: token)).Body
            .Contains("Only the open connection works", StringComparison.Ordinal), "the finding");
    }

    [Fact]
    public async Task An_outdated_copy_renews_no_certificate()
    {
        await using InitCluster cluster = await InitCluster.StartAsync();
        cluster.Copy("cluster", "copy", static text => text);
        await cluster.ChangeAsync("rotate ca");

        Assert.Contains("of another CA", (await cluster.RunAsync("tls", "cert", "renew", "-dir=copy")).Printed, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_sync_gives_the_newest_successor_of_a_token_under_any_name()
    {
        await using InitCluster cluster = await InitCluster.StartAsync();
        string old = cluster.AtClient("dns"), file = cluster.PathOf($"{cluster.Address(11)}/own.hcl");
        await cluster.ChangeAsync("rotate tokens");
        await cluster.ChangeAsync("rotate tokens");
        ClusterFiles.Write(file, $"acl {{\n  tokens {{\n    default = \"{old}\"\n  }}\n}}\n");
        await cluster.UntilAsync("/v1/operator/doctor", static found => found.Contains("default token does not", StringComparison.Ordinal));

        await cluster.ChangeAsync("init -sync");

        Assert.Equal(cluster.AtClient("dns"), AgentFile.Get(File.ReadAllText(file), "acl.tokens.default"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_adopted_directory_with_the_key_of_the_CA_gets_certificates_for_its_servers(bool isHandMade)
    {
        await using InitCluster cluster = await InitCluster.StartAsync();
        string pair = isHandMade ? MarkAdopted(cluster) : Path.Join(cluster.Files.Servers[0].Folder, ClusterFiles.KeyPair);
        File.Delete(pair);

        Assert.Equal(0, (await cluster.RunAsync("tls", "cert", "renew")).Code);

        using X509Certificate2 made = ClusterFiles.CertificateIn(pair);
        Assert.True(made.MatchesHostname("server.dc1.consul"));
    }

    [Fact]
    public async Task In_an_adopted_cluster_a_new_CA_keeps_the_names_that_a_server_has()
    {
        await using InitCluster cluster = await InitCluster.StartAsync();
        await cluster.RunAsync("init", $"-servers={cluster.Address(9)}", "-dir=other");
        File.Copy(cluster.PathOf($"other/servers/{cluster.Address(9)}/tls/server.pem"), MarkAdopted(cluster), overwrite: true);

        await cluster.ChangeAsync("rotate ca");

        using X509Certificate2 shown = ClusterFiles.CertificateIn(cluster.PathOf($"{cluster.Address(1)}/tls/server.pem"));
        Assert.True(shown.MatchesHostname(cluster.Address(1)));
    }

    [Theory]
    [InlineData("lost")]
    [InlineData("copy")]
    public async Task An_adopted_directory_has_the_secrets_of_the_newest(string directory)
    {
        await using InitCluster cluster = await InitCluster.StartAsync();
        cluster.Copy("cluster", "copy", static text => text);
        await cluster.ChangeAsync("init -add-client=c1");
        await cluster.ChangeAsync("rotate tokens -all");

        (int code, string printed) = await cluster.RunAsync(
            ["init", "-adopt", $"-dir={directory}", $"-ca-file={cluster.PathOf("cluster/consul-agent-ca.pem")}", .. cluster.Flags]);

        Assert.True(code == 0, printed);
        Assert.Equal(cluster.Files.Tokens.Select(static token => (token.Name, token.Secret)),
            new ClusterDirectory(cluster.PathOf(directory)).Tokens.Select(static token => (token.Name, token.Secret)));
        Assert.Equal(directory == "lost", printed.Contains("The key of the CA", StringComparison.Ordinal));
        await cluster.ChangeAsync($"rotate ca -dir={directory}");
    }

    /// <summary>Returns the path of the server's certificate in the directory.</summary>
    private static string MarkAdopted(InitCluster cluster)
    {
        File.WriteAllText(cluster.PathOf($"cluster/{ClusterFiles.Adopted}"), $"{cluster.Address(1)}:8500\n\n");
        return cluster.PathOf($"cluster/servers/{cluster.Address(1)}/tls/server.pem");
    }
}
