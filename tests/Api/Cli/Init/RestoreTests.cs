using System.Text.Json;
using Praetor.Api.Cli.Commands.Init;
using Praetor.Api.Hosting.Gossip;

namespace Praetor.Tests.Cli.Init;

/// <summary>One command heals what the restore of an older snapshot has done to the tokens (cli 13.2).</summary>
[Slow]
public sealed class RestoreTests
{
    [Theory]
    [InlineData("-id=")]
    [InlineData("-id=next")]
    public async Task A_rotation_from_the_same_folder_heals_a_restore(string id)
    {
        await using HandMadeCluster cluster = await HandMadeCluster.StartAsync();
        await RotateAndRestoreAsync(cluster);

        (int code, string printed) = await cluster.DistributeAsync("rotate", "tokens", id);

        Assert.True(code == 0, printed);
        Assert.Equal((true, false), (await cluster.AcceptsAsync(TokenOf(cluster)), await cluster.AcceptsAsync(cluster.Shared)));
        await cluster.UntilAllResolveAsync();
    }

    [Fact]
    public async Task A_role_and_a_policy_that_the_snapshot_lacks_are_created_again()
    {
        await using HandMadeCluster cluster = await HandMadeCluster.StartAsync();
        await RotateAndRestoreAsync(cluster, async () =>
        {
            await cluster.SendAsync("PUT", "acl/policy", """{"Name": "keys", "Rules": "key_prefix \"\" { policy = \"write\" }"}""");
            await cluster.SendAsync("PUT", "acl/role", """{"Name": "writer", "Policies": [{"Name": "keys"}]}""");
            await cluster.SendAsync("PUT", $"acl/token/{await AccessorAsync(cluster, cluster.Shared)}",
                """{"Policies": [{"Name": "agents"}], "Roles": [{"Name": "writer"}]}""");
        });

        await cluster.DistributeAsync("rotate", "tokens");

        Assert.Equal(200, (await cluster.SendAsync("PUT", "kv/a", "1", TokenOf(cluster))).Status);
    }

    [Fact]
    public async Task A_repeat_does_not_bring_a_revoked_token_back_and_fails()
    {
        await using HandMadeCluster cluster = await HandMadeCluster.StartAsync();
        await cluster.DistributeAsync("rotate", "tokens");
        await cluster.SendAsync("DELETE", $"acl/token/{await AccessorAsync(cluster, TokenOf(cluster))}");

        (int code, string printed) = await cluster.DistributeAsync("rotate", "tokens");

        Assert.Equal((1, false), (code, await cluster.AcceptsAsync(TokenOf(cluster))));
        Assert.Contains("token does not exist", printed, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_token_that_was_revoked_before_the_snapshot_is_not_created_again()
    {
        await using HandMadeCluster cluster = await HandMadeCluster.StartAsync();
        string own = NewCluster.NewSecret();
        await cluster.CreateTokenAsync(own);
        await cluster.RegisterAsync(cluster.Client, own);
        await cluster.DistributeAsync("rotate", "tokens", "-id=first");
        await cluster.SendAsync("DELETE", $"acl/token/{await AccessorAsync(cluster, own)}");
        cluster.ExpectLastingFinding();
        // The service keeps its dead token, which is a finding.
        await RotateAndRestoreAsync(cluster, code: 1);

        await cluster.DistributeAsync("rotate", "tokens");

        Assert.Equal((true, false), (await cluster.AcceptsAsync(TokenOf(cluster)), await cluster.AcceptsAsync(own)));
    }

    [Fact]
    public async Task A_repeat_creates_no_token_that_its_member_has_given_up()
    {
        await using HandMadeCluster cluster = await HandMadeCluster.StartAsync();
        string own = NewCluster.NewSecret();
        await RotateAndRestoreAsync(cluster, async () =>
        {
            await cluster.CreateTokenAsync(own);
            await cluster.RegisterAsync(cluster.Client, own);
        });
        await cluster.SendAsync("PUT", "agent/service/deregister/web", to: cluster.Client);
        await cluster.UntilAsync("agent/members", members => !members.Contains(UsedSecrets.MarkOf(own), StringComparison.Ordinal));

        (int code, string printed) = await cluster.DistributeAsync("rotate", "tokens");

        Assert.True(code == 0, printed);
        Assert.Equal((true, false), (await cluster.AcceptsAsync(TokenOf(cluster)), await cluster.AcceptsAsync(own)));
    }

    [Fact]
    public async Task A_folder_as_old_as_the_snapshot_hands_out_no_token_that_the_members_have_replaced()
    {
        await using HandMadeCluster cluster = await HandMadeCluster.StartAsync();
        await cluster.DistributeAsync("rotate", "tokens");
        string replaced = TokenOf(cluster);
        await cluster.RunAsync("snapshot", "save", cluster.PathOf("old.snap"));
        Directory.Move(cluster.PathOf("out"), cluster.PathOf("first"));
        await cluster.DistributeAsync("rotate", "tokens");
        Directory.Delete(cluster.PathOf("out"), recursive: true);
        Directory.Move(cluster.PathOf("first"), cluster.PathOf("out"));
        await cluster.RunAsync("snapshot", "restore", cluster.PathOf("old.snap"));

        (int code, string printed) = await cluster.DistributeAsync("rotate", "tokens");

        Assert.Equal((1, true), (code, printed.Contains("may be outdated", StringComparison.Ordinal)));
        Assert.Equal(0, (await cluster.DistributeAsync("rotate", "tokens", "-id=next")).Code);
        Assert.Equal((true, false), (await cluster.AcceptsAsync(TokenOf(cluster)), await cluster.AcceptsAsync(replaced)));
    }

    [Fact]
    public async Task A_rotation_fails_with_a_critical_finding_that_only_the_doctor_sees()
    {
        await using HandMadeCluster cluster = await HandMadeCluster.StartAsync();
        ClusterFiles.Write(cluster.PathOf(cluster.Server.Address, "own.hcl"), "acl { tokens { dns = \"no-uuid\" } }");
        await cluster.UntilAsync("operator/doctor", static found => found.Contains("dns token does not exist", StringComparison.Ordinal));

        (int code, string printed) = await cluster.DistributeAsync("rotate", "tokens", "-timeout=1s");

        Assert.Equal((1, true), (code, printed.Contains("The doctor still finds:\n  s1: The dns token", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task A_server_is_not_replaced_without_a_certificate_and_nothing_is_blocked()
    {
        await using InitCluster cluster = await InitCluster.StartAsync();
        File.Delete(cluster.Files.PathOf(ClusterFiles.AuthorityKey));

        string printed = await cluster.RefusalAsync($"init -add-server={cluster.Address(2)}");

        Assert.Contains($"certificates/{cluster.Address(2)}.pem does not exist", printed.Replace('\\', '/'), StringComparison.Ordinal);
        Assert.Equal(404, (await cluster.AskAsync("/v1/kv/praetor/init")).Status);
    }

    [Fact]
    public async Task Without_the_key_of_the_CA_a_new_server_gets_the_certificate_of_the_operator()
    {
        await using InitCluster cluster = await InitCluster.StartAsync();
        string own = cluster.Files.Read($"servers/{cluster.Address(1)}/{ClusterFiles.KeyPair}");
        ClusterFiles.Write(cluster.Files.PathOf(ClusterFiles.OwnCertificates, $"{cluster.Address(2)}.pem"), own);
        File.Delete(cluster.Files.PathOf(ClusterFiles.AuthorityKey));

        await cluster.ChangeAsync($"init -add-server={cluster.Address(2)}");

        Assert.Equal(own, cluster.Files.Read($"servers/{cluster.Address(2)}/{ClusterFiles.KeyPair}"));
    }

    private static string TokenOf(HandMadeCluster cluster) =>
        AgentFile.Get(File.ReadAllText(cluster.PathOf(cluster.Client.Address, HostEdit.TokensFile)), "acl.tokens.default");

    private static async Task<string?> AccessorAsync(HandMadeCluster cluster, string secret) => JsonDocument
        .Parse((await cluster.SendAsync("GET", "acl/token/self", token: secret)).Body).RootElement.GetProperty("AccessorID").GetString();

    private static async Task RotateAndRestoreAsync(HandMadeCluster cluster, Func<Task>? afterSnapshot = null, int code = 0)
    {
        Assert.Equal(0, (await cluster.RunAsync("snapshot", "save", cluster.PathOf("old.snap"))).Code);
        await (afterSnapshot?.Invoke() ?? Task.CompletedTask);
        Assert.Equal(code, (await cluster.DistributeAsync("rotate", "tokens")).Code);
        Assert.Equal(0, (await cluster.RunAsync("snapshot", "restore", cluster.PathOf("old.snap"))).Code);
        Assert.False(await cluster.AcceptsAsync(TokenOf(cluster)));
    }
}
