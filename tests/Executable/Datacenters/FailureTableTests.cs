namespace Praetor.Tests.Executable.Datacenters;

/// <summary>What an operator meets (datacenters 8; the numbers are rows of its checklist). This part: links and servers that fail.</summary>
public sealed partial class FailureTableTests(Sites sites) : IClassFixture<Sites>, IAsyncLifetime
{
    private const string Unreachable = "^500 Remote DC has no server currently reachable";

    public ValueTask InitializeAsync() => new(sites.MendAsync());

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    [Fact]
    public async Task Both_sides_of_a_cut_go_on_alone_and_heal_without_help()
    {
        Task<string> waiting = sites.Copying.AskAsync("GET kv/never?dc=dc1&index=999999&wait=10m");

        sites.Relay.CutOff("dc1");
        await sites.WriteEntryAsync("during-the-cut");
        await sites.Copying.UntilAsync("PUT kv/alone", "^200", "yes");
        await sites.Copying.UntilAsync("GET kv/whole?dc=dc3", "^200");
        await sites.Copying.UntilMemberAsync("s1.dc1", 4);
        Assert.Matches(Unreachable, await sites.Copying.AskAsync("GET kv/whole?dc=dc1"));
        Assert.Matches("^500", await waiting);
        await sites.Copying.UntilEntryAsync("during-the-cut", 404);
        sites.Relay.Reset();
        sites.Relay.Heal();

        await sites.Copying.UntilEntryAsync("during-the-cut");
        await sites.Primary.UntilAsync("GET kv/alone?raw&dc=dc2", "^200 yes");
    }

    [Fact]
    public async Task Behind_a_firewall_requests_and_copies_work_in_one_direction()
    {
        sites.Relay.Block("dc1", "dc3");

        Assert.Matches("^500 (rpc error|Remote DC)", await sites.Primary.AskAsync("GET kv/whole?dc=dc3"));
        await sites.Asking.UntilAsync("GET kv/whole?dc=dc1", "^200");
        await sites.WriteEntryAsync("one-way");
        await sites.Asking.UntilEntryAsync("one-way");
        await sites.Primary.UntilMemberAsync("s1.dc3", 1);
    }

    [Fact]
    public async Task A_read_at_a_server_that_hangs_is_answered_by_the_next_one()
    {
        const string Request = "GET acl/token/00000000-0000-0000-0000-000000000002?expanded&stale&dc=dc2";
        string asked = await sites.Primary.UntilAsync(Request, "\"ResolvedByAgent\":\"(s.)");

        sites.Relay.Hang(sites[$"{asked}.dc2"].Address, 8300);

        Assert.Matches($"^200.*\"ResolvedByAgent\":\"(?!{asked})", await sites.Primary.AskAsync(Request));
    }

    [Fact]
    public async Task Without_the_primary_tokens_copies_and_certificates_go_on_and_its_return_needs_no_help_21_26_31_32()
    {
        const string Rules = "key_prefix \"\" { policy = \"read\" }";
        (string seen, string unseen) = ((await sites.TokenAsync(Rules)).Secret, (await sites.TokenAsync(Rules)).Secret);
        await sites.WriteEntryAsync("before-the-loss");
        await sites.Copying.UntilEntryAsync("before-the-loss");
        await sites.Copying.UntilAsync("GET agent/connect/ca/leaf/before", "^200");
        await sites.Asking.UntilAsync("GET kv/whole", "^200", token: seen);
        string leader = await sites.Copying.UntilAsync("GET status/leader", "\"(.+):8300");

        sites.Kill("s1.dc1");
        sites.Kill(Sites.OfCopying.Single(name => sites[name].Address == leader));

        await sites.Copying.UntilAsync("GET kv/whole", "^200", token: unseen);
        await sites.Copying.UntilAsync("GET agent/connect/ca/leaf/after", "^200.*BEGIN CERTIFICATE");
        await sites.Copying.UntilAsync("PUT acl/token", "^200", """{"Local": true}""");
        await sites.Copying.UntilAsync("DELETE config/service-defaults/before-the-loss", Unreachable);
        await sites.Copying.UntilEntryAsync("before-the-loss");
        await sites.Copying.UntilAsync("GET acl/replication", "\"LastErrorMessage\":\"(Remote DC|rpc error)");
        Assert.Matches("^403.*primary-dc-down", await sites.Asking.AskAsync("GET kv/whole", token: unseen));
        Assert.Matches("^200", await sites.Asking.AskAsync("GET kv/whole", token: seen));

        await sites.MendAsync();
        await sites.Copying.UntilAsync("DELETE config/service-defaults/before-the-loss", "^200");
        await sites.Copying.UntilEntryAsync("before-the-loss", 404);
        await sites.Asking.UntilAsync("GET kv/whole", "^200", token: unseen);
    }

    [Fact]
    public async Task A_lost_secondary_is_listed_until_it_is_pruned_and_queries_pass_it_by_11_35()
    {
        await sites.Copying.UntilAsync("PUT catalog/register", "^200", """{"Node": "db-1", "Address": "10.2.0.1", "Service": {"Service": "db"}}""");
        await sites.Primary.UntilAsync("POST query", "^200", """{"Name": "db", "Service": {"Service": "db", "Failover": {"Datacenters": ["dc3", "dc2"]}}}""");

        sites.Kill("s1.dc3");

        await sites.Primary.UntilAsync("GET query/db/execute", "db-1.*\"Failovers\":2");
        await sites.Primary.UntilAsync("GET internal/ui/services?dc=dc3", Unreachable);
        Assert.Matches("^200.*dc3", await sites.Primary.AskAsync("GET catalog/datacenters"));
        Assert.Matches(@"dc3 \(LAN\) error", await sites.Primary.AskAsync("GET operator/keyring"));
        Assert.Matches("^200", await sites.Primary.AskAsync("PUT agent/force-leave/s1.dc3?wan=1&prune"));
        await sites.Copying.UntilAsync("GET kv/whole?dc=dc3", "^500 No path to datacenter");
    }

    [Fact]
    public async Task A_server_is_found_at_its_new_WAN_address()
    {
        sites.Kill("s1.dc3");
        sites.Move("s1.dc3");

        await sites.MendAsync();

        Assert.Contains($"\"Addr\":\"{sites.WanAddressOf("s1.dc3")}\"", await sites.Primary.AskAsync("GET agent/members?wan=1"), StringComparison.Ordinal);
    }
}
