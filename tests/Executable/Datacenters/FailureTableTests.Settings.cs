namespace Praetor.Tests.Executable.Datacenters;

/// <summary>Wrong names, keys and certificates.</summary>
public sealed partial class FailureTableTests
{
    [Fact]
    public async Task A_second_datacenter_of_the_same_name_is_refused_by_that_one_and_by_others_4()
    {
        using AgentProcess stranger = await sites.StrangerAsync("twin.dc3");

        Assert.Matches("^500.*another cluster whose datacenter is also called 'dc3'", await JoinAsync(stranger, "s1.dc3"));
        Assert.Matches("^500.*different clusters whose datacenters are both called 'dc3'", await JoinAsync(stranger));
        Assert.Matches("part of wrong datacenter 'dc3'", await stranger.AskAsync($"PUT agent/join/{sites.Primary.Address}", token: Sites.Recovery));
        Assert.DoesNotContain("twin", await sites.Primary.AskAsync("GET agent/members?wan=1"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_second_server_of_the_same_name_is_ignored()
    {
        using AgentProcess stranger = await sites.StrangerAsync("s1.dc3");

        await JoinAsync(stranger);

        await sites.Primary.WaitAsync(() => Task.FromResult(sites.Primary.Output.Contains("conflict", StringComparison.OrdinalIgnoreCase)), "line about the conflict");
        await sites.Primary.UntilAsync("GET status/leader?dc=dc3", sites.Asking.Address);
    }

    [Fact]
    public async Task A_join_with_another_gossip_key_says_so()
    {
        using AgentProcess stranger = await sites.StrangerAsync("s1.dc4", "encrypt = \"HvY8ubRZMgafUOWvrOadwOckVa1wN3QWAo46FVKbVN8=\"");

        Assert.Matches("^500.*no installed keys could decrypt", await JoinAsync(stranger));
        Assert.DoesNotContain("dc4", await sites.Primary.AskAsync("GET catalog/datacenters"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("server.dc1.consul", false, "certificate is valid for \"server.dc1.consul\", not server.dc3.consul")]
    [InlineData("server.dc3.example", false, "certificate is valid for \"server.dc3.example\", not server.dc3.consul")]
    [InlineData("server.dc3.consul", true, "certificate has expired")]
    public async Task A_certificate_of_another_datacenter_or_domain_or_an_expired_one_is_refused_while_its_server_stays_alive_34(string name, bool isExpired, string reason)
    {
        sites.RestartAsking(name, isExpired);
        try
        {
            await sites.Primary.UntilAsync("GET kv/whole?dc=dc3", $"^500.*{reason}");
            await sites.Primary.UntilMemberAsync("s1.dc3", 1);
        }
        finally
        {
            sites.Authority.Issue("server.dc3.consul", "s1.dc3");
            await sites.Asking.UntilAsync("PUT agent/reload", "^200", token: Sites.Recovery);
            sites.Relay.Reset();
        }
    }

    [Fact]
    public async Task A_second_primary_knows_no_tokens_of_the_first_and_is_gone_when_it_has_left()
    {
        using AgentProcess stranger = await sites.StrangerAsync("s1.dc5", "primary_datacenter = \"dc5\"");
        Assert.Matches("^200", await JoinAsync(stranger));

        await sites.Primary.UntilAsync("GET kv/whole?dc=dc5", "^403.*ACL not found");
        await LeaveAsync(stranger, "dc5");
    }

    [Fact]
    public async Task With_a_misspelt_primary_there_are_no_shared_writes_no_tokens_and_no_certificates()
    {
        using AgentProcess stranger = await sites.StrangerAsync("s1.dc6", "primary_datacenter = \"cd1\"");
        Assert.Matches("^200", await JoinAsync(stranger));

        Assert.Equal("500 No path to datacenter", await stranger.AskAsync("PUT acl/policy", """{"Name": "lost"}"""));
        Assert.Matches("^403.*primary-dc-down", await stranger.AskAsync("GET kv/whole"));
        Assert.DoesNotContain("CERTIFICATE", await stranger.AskAsync("GET connect/ca/roots"), StringComparison.Ordinal);
        await LeaveAsync(stranger, "dc6");
    }

    private async Task<string> JoinAsync(AgentProcess stranger, string name = "s1.dc1") =>
        (await stranger.AskAsync($"PUT agent/join/{sites.WanAddressOf(name)}?wan=1", token: Sites.Recovery)).ReplaceLineEndings(" ");

    private async Task LeaveAsync(AgentProcess stranger, string datacenter)
    {
        Assert.Matches("^200", await stranger.AskAsync("PUT agent/leave", token: Sites.Recovery));
        await sites.Primary.UntilAsync($"GET kv/whole?dc={datacenter}", "^500 No path to datacenter");
    }
}
