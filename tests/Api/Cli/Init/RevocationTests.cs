using System.Text.Json;
using Praetor.Api.Cli.Commands.Init;
using Praetor.Api.Hosting.Gossip;
using Praetor.Core.State.Acl;

namespace Praetor.Tests.Cli.Init;

/// <summary>No repair undoes a revocation, and an outdated directory is refused (cli 13.2).</summary>
[Slow]
public sealed class RevocationTests
{
    [Fact]
    public async Task A_sync_prints_each_token_that_it_creates_or_deletes()
    {
        await using InitCluster cluster = await InitCluster.StartAsync();
        string old = cluster.AtClient("dns");
        await SnapshotAsync(cluster, "save");
        await cluster.ChangeAsync("rotate tokens");
        await SnapshotAsync(cluster, "restore");

        string printed = await cluster.ChangeAsync("init -sync");

        Assert.Contains($"Created the token with the accessor {KeptTokens.AccessorOf(cluster.AtClient("dns"))}", printed);
        Assert.Contains($"Deleted the token with the accessor {KeptTokens.AccessorOf(old)}", printed);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_token_of_an_evicted_service_does_not_return_by_a_sync_or_is_named(bool isInSnapshot)
    {
        await using InitCluster cluster = await InitCluster.StartAsync(detectsFailures: true);
        await SnapshotAsync(cluster, "save");
        (string secret, string accessor) = await ServiceTokenAsync(cluster);
        if (isInSnapshot)
            await SnapshotAsync(cluster, "save");
        await cluster.ChangeAsync("rotate tokens");
        await cluster.Client.DisposeAsync();
        await cluster.UntilAsync("/v1/agent/members", static members => members.Contains("\"Status\":4", StringComparison.Ordinal));
        await cluster.ChangeAsync("evict c1");
        await DeleteAsync(cluster, accessor);
        await SnapshotAsync(cluster, "restore");

        string printed = await cluster.ChangeAsync("init -sync");

        Assert.Equal(isInSnapshot, await cluster.AcceptsAsync(secret));
        Assert.Equal(isInSnapshot, printed.Contains($"{accessor} works, although the evicted c1 had it", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_token_whose_deletion_a_command_has_seen_is_not_created_for_a_live_member()
    {
        await using InitCluster cluster = await InitCluster.StartAsync();
        await SnapshotAsync(cluster, "save");
        (string secret, string accessor) = await ServiceTokenAsync(cluster);
        await cluster.ChangeAsync("rotate tokens");
        await DeleteAsync(cluster, accessor);
        await cluster.ChangeAsync("rotate gossip");
        await SnapshotAsync(cluster, "restore");

        await cluster.RunAsync("init", "-sync", $"-ssh={cluster.Ssh}", "-timeout=5s");

        Assert.Equal((true, false), (await cluster.AcceptsAsync(cluster.AtClient("dns")), await cluster.AcceptsAsync(secret)));
    }

    [Fact]
    public async Task A_later_sync_serves_a_member_that_was_left_out()
    {
        await using InitCluster cluster = await InitCluster.StartAsync();
        await SnapshotAsync(cluster, "save");
        (string secret, string accessor) = await ServiceTokenAsync(cluster);
        await cluster.ChangeAsync("rotate tokens");
        await SnapshotAsync(cluster, "restore");
        Assert.Contains($"{accessor} is missing", await cluster.ChangeAsync("init -sync -skip=c1"));

        string printed = await cluster.ChangeAsync("init -sync");

        Assert.Contains($"Created the token with the accessor {accessor}", printed);
        Assert.True(await cluster.AcceptsAsync(secret));
    }

    [Fact]
    public async Task Another_change_after_a_restore_does_not_hide_it()
    {
        await using InitCluster cluster = await InitCluster.StartAsync();
        await SnapshotAsync(cluster, "save");
        (string secret, _) = await ServiceTokenAsync(cluster);
        await cluster.ChangeAsync("rotate tokens");
        await SnapshotAsync(cluster, "restore");
        await cluster.ChangeAsync("rotate gossip");

        await cluster.ChangeAsync("init -sync");

        Assert.True(await cluster.AcceptsAsync(secret));
    }

    [Theory]
    [InlineData("agent")]
    [InlineData("dns")]
    public async Task A_token_of_the_directory_that_was_deleted_by_hand_gets_a_successor(string name)
    {
        await using InitCluster cluster = await InitCluster.StartAsync();
        string deleted = cluster.AtClient(name);
        await DeleteAsync(cluster, KeptTokens.AccessorOf(deleted));

        await cluster.ChangeAsync("init -sync");

        Assert.Equal((true, false), (await cluster.AcceptsAsync(cluster.AtClient(name)), await cluster.AcceptsAsync(deleted)));
        Assert.DoesNotContain(deleted, ClusterDirectory.TextIn(cluster.PathOf(cluster.Address(1))));
    }

    [Fact]
    public async Task A_token_that_an_adoption_has_found_after_the_snapshot_is_created_again()
    {
        await using InitCluster cluster = await InitCluster.StartAsync();
        await SnapshotAsync(cluster, "save");
        (string secret, _) = await ServiceTokenAsync(cluster);
        await AdoptAsync(cluster, "cluster");
        await cluster.ChangeAsync("rotate gossip");
        await SnapshotAsync(cluster, "restore");

        await cluster.ChangeAsync("init -sync");

        Assert.True(await cluster.AcceptsAsync(secret));
    }

    [Fact]
    public async Task An_adopted_directory_does_not_create_the_deleted_token_of_an_added_client()
    {
        await using InitCluster cluster = await InitCluster.StartAsync();
        File.WriteAllText(cluster.Files.PathOf(ClusterFiles.Adopted), $"{cluster.Address(1)}:8500\n\n");
        await cluster.ChangeAsync("init -add-client=c1");
        string deleted = cluster.AtClient("agent");
        await DeleteAsync(cluster, KeptTokens.AccessorOf(deleted));

        await cluster.ChangeAsync("init -sync");

        Assert.Equal((true, false), (await cluster.AcceptsAsync(cluster.AtClient("agent")), await cluster.AcceptsAsync(deleted)));
    }

    [Fact]
    public async Task A_new_server_gets_no_deleted_token()
    {
        await using InitCluster cluster = await InitCluster.StartAsync();
        await DeleteAsync(cluster, KeptTokens.AccessorOf(cluster.Files.Token("metrics").Secret));

        Assert.Contains("init -sync", await cluster.RefusalAsync("init -add-server=127.0.0.9"));

        Assert.Contains("Give Prometheus the new", await cluster.ChangeAsync("init -sync"));
        await cluster.ChangeAsync("init -add-server=127.0.0.9");
    }

    [Fact]
    public async Task A_sync_that_has_failed_gives_out_the_same_successor_when_it_goes_on()
    {
        await using InitCluster cluster = await InitCluster.StartAsync();
        await DeleteAsync(cluster, KeptTokens.AccessorOf(cluster.AtClient("dns")));
        await cluster.RefusalAsync("init -sync", "echo no route");
        string successor = cluster.Files.Token("dns").Secret;

        await cluster.ChangeAsync("init -sync");

        Assert.Equal(successor, cluster.AtClient("dns"));
    }

    [Theory]
    [InlineData("init -sync")]
    [InlineData("init -add-client=c1")]
    [InlineData("init -add-server=127.0.0.9")]
    public async Task A_directory_whose_tokens_another_has_replaced_is_refused_without_the_counter(string command)
    {
        await using InitCluster cluster = await InitCluster.StartAsync();
        string old = await OutdateCopyAsync(cluster, "rotate tokens");

        Assert.Contains("outdated", await cluster.RefusalAsync($"{command} -dir=copy"));

        Assert.False(await cluster.AcceptsAsync(old));
        Assert.Equal(0, (await AdoptAsync(cluster, "copy")).Code);
        await cluster.ChangeAsync($"{command} -dir=copy");
    }

    [Fact]
    public async Task A_new_server_gets_no_replaced_gossip_key()
    {
        await using InitCluster cluster = await InitCluster.StartAsync();
        await OutdateCopyAsync(cluster, "rotate gossip");

        Assert.Contains("gossip key of copy is outdated", await cluster.RefusalAsync("init -add-server=127.0.0.9 -dir=copy"));

        await cluster.ChangeAsync("init -sync -dir=copy");
        await cluster.ChangeAsync("init -add-server=127.0.0.9 -dir=copy");
    }

    [Theory]
    [InlineData("rotate tokens -all")]
    [InlineData("rotate tokens")]
    public async Task A_copy_as_old_as_the_restored_snapshot_is_refused_and_its_rotation_hands_out_no_old_token(string remedy)
    {
        await using InitCluster cluster = await InitCluster.StartAsync();
        cluster.Copy("cluster", "copy", static text => text);
        string[] old = [cluster.AtClient("agent"), cluster.AtClient("dns"), cluster.Files.Servers[0].Token.Secret];
        await SnapshotAsync(cluster, "save");
        await cluster.ChangeAsync("rotate tokens -all");
        await SnapshotAsync(cluster, "restore");

        Assert.Contains("rotate tokens -all", await cluster.RefusalAsync("init -sync -dir=copy"));
        await cluster.ChangeAsync($"{remedy} -dir=copy");

        Assert.DoesNotContain(true, await Task.WhenAll(old.Select(cluster.AcceptsAsync)));
        Assert.True(await cluster.AcceptsAsync(cluster.AtClient("agent")));
        await cluster.ChangeAsync("init -sync -dir=copy");
    }

    [Fact]
    public async Task An_adoption_after_a_restore_takes_no_replaced_token_back()
    {
        await using InitCluster cluster = await InitCluster.StartAsync();
        string[] old = [.. cluster.Files.Tokens.Select(static token => token.Secret)], flags = cluster.Flags;
        await SnapshotAsync(cluster, "save");
        await cluster.ChangeAsync("rotate tokens -all");
        await SnapshotAsync(cluster, "restore");
        Assert.Equal(0, (await AdoptAsync(cluster, "cluster", flags)).Code);

        await cluster.ChangeAsync("init -sync");

        Assert.DoesNotContain(true, await Task.WhenAll(old.Select(cluster.AcceptsAsync)));
        Assert.True(await cluster.AcceptsAsync(cluster.AtClient("agent")));
    }

    [Fact]
    public async Task A_stolen_token_that_an_earlier_release_has_created_again_is_not_adopted_and_goes()
    {
        await using InitCluster cluster = await InitCluster.StartAsync();
        string old = await OutdateCopyAsync(cluster, "rotate tokens");
        await CreateAsync(cluster, $$"""
            {"SecretID": "{{old}}", "AccessorID": "{{KeptTokens.AccessorOf(old)}}", "Description": "dns", "Policies": [{"Name": "dns"}]}
            """);

        Assert.Contains("init -adopt", await cluster.RefusalAsync("init -sync -dir=copy"));
        await AdoptAsync(cluster, "copy");
        await cluster.ChangeAsync("init -sync -dir=copy");

        Assert.Equal((true, false), (await cluster.AcceptsAsync(cluster.AtClient("dns")), await cluster.AcceptsAsync(old)));
    }

    /// <summary>As a change in another datacenter, this leaves the counter as the copy has it. Returns the copy's token for DNS.</summary>
    private static async Task<string> OutdateCopyAsync(InitCluster cluster, string change)
    {
        string old = cluster.AtClient("dns");
        cluster.Copy("cluster", "copy", static text => text);
        await cluster.ChangeAsync(change);
        await cluster.RunAsync(["kv", "delete", .. cluster.Flags, "praetor/init"]);
        return old;
    }

    private static Task<(int Code, string Printed)> AdoptAsync(InitCluster cluster, string directory, string[]? flags = null)
    {
        string authority = cluster.PathOf("cluster/consul-agent-ca.pem");
        return cluster.RunAsync(["init", "-adopt", $"-dir={directory}", $"-ca-file={authority}", .. flags ?? cluster.Flags]);
    }

    private static async Task SnapshotAsync(InitCluster cluster, string verb) =>
        Assert.Equal(0, (await cluster.RunAsync(["snapshot", verb, .. cluster.Flags, cluster.PathOf("old.snap")])).Code);

    private static async Task DeleteAsync(InitCluster cluster, string accessor) =>
        Assert.Equal(0, (await cluster.RunAsync(["acl", "token", "delete", .. cluster.Flags, $"-accessor-id={accessor}"])).Code);

    private static async Task<string> CreateAsync(InitCluster cluster, string body)
    {
        string header = $"X-Consul-Token: {cluster.Files.Read(ClusterFiles.ManagementToken)}";
        using var made = JsonDocument.Parse((await cluster.Server.SendAsync("PUT", "/v1/acl/token", body, header)).Body);
        return made.RootElement.GetProperty("AccessorID").GetString()!;
    }

    /// <summary>Registers a service at the client, with a token of its own.</summary>
    private static async Task<(string Secret, string Accessor)> ServiceTokenAsync(InitCluster cluster)
    {
        string secret = NewCluster.NewSecret();
        string accessor = await CreateAsync(cluster, $$"""{"SecretID": "{{secret}}", "ServiceIdentities": [{"ServiceName": "web"}]}""");
        await cluster.Client.UntilAsync(async () => (await cluster.Client.SendAsync(
            "PUT", "/v1/agent/service/register", """{"Name": "web"}""", $"X-Consul-Token: {secret}")).Status == 200, "a registration");
        await cluster.UntilAsync("/v1/agent/members", members => members.Contains(UsedSecrets.MarkOf(secret), StringComparison.Ordinal));
        return (secret, accessor);
    }
}
