using System.Text.Json;
using Praetor.Tests.Cli;
using Praetor.Tests.Import;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;
using static Praetor.Tests.Import.ConsulArchives;

namespace Praetor.Tests.Migration;

/// <summary><c>migrate</c> and <c>snapshot diff</c> with the archives of a real Consul (cli 12.1).</summary>
[Slow]
public sealed class ConsulArchiveTests
{
    private static readonly string s_token = JsonDocument.Parse(File.ReadAllBytes(Fixture("small.json"))).RootElement.GetProperty("managementToken").GetString()!;

    [Fact]
    public async Task A_second_run_from_Consul_finds_nothing_to_change()
    {
        await using ClusterPair pair = await ClusterPair.StartAsync();
        await using FakeAgent consul = Consul("small.snap");
        string[] flags = [$"-from={consul.Address}", $"-from-token={s_token}"];

        string first = await pair.ForwardAsync(0, flags);

        Assert.Contains("Left out:\n", first);
        Assert.DoesNotContain(s_token, first);
        Assert.Contains("Migrated: 0 added, 0 changed, 0 removed\n", await pair.ForwardAsync(0, flags));
        Assert.All(consul.Requests, static request => Assert.StartsWith("GET ", request));
    }

    [Fact]
    public async Task A_large_value_arrives_whole_and_a_Consul_without_access_control_leaves_the_tokens()
    {
        await using ClusterPair pair = await ClusterPair.StartAsync();
        string value = new('v', 9 << 20);
        byte[] archive = Archive(Record(0, new { Node = "n", Datacenter = "dc1" }), Key("large", System.Text.Encoding.ASCII.GetBytes(value)));
        await using FakeAgent consul = Consul("small.snap").Answer("GET /v1/snapshot", archive);
        await ClusterPair.SendAsync(pair.New, """PUT acl/token {"Description":"stays"}""");

        await pair.ForwardAsync(0, "-force", $"-from={consul.Address}");

        Assert.True(value == await ClusterPair.SendAsync(pair.New, "GET kv/large?raw"));
        Assert.Contains("stays", await ClusterPair.SendAsync(pair.New, "GET acl/tokens"));
    }

    [Fact]
    public async Task A_run_that_would_change_a_meaning_stops_unless_the_user_accepts_it()
    {
        await using ClusterPair pair = await ClusterPair.StartAsync();
        byte[] archive = Archive(MeaningTests.Service(hasDefault: true), MeaningTests.Gates);
        await using FakeAgent consul = Consul("small.snap").Answer("GET /v1/snapshot", archive);

        Assert.Contains("are always off in Praetor: 1 (on)", await pair.ForwardAsync(1, "-force", $"-from={consul.Address}"));
        Assert.DoesNotContain("9090", await ClusterPair.SendAsync(pair.New, "GET catalog/service/web"));

        await pair.ForwardAsync(0, "-force", "-accept-losses", $"-from={consul.Address}");

        Assert.Contains("ServicePorts", await ClusterPair.SendAsync(pair.New, "GET catalog/service/web"));
    }

    [Fact]
    public async Task A_run_on_the_next_day_renews_the_time_for_agents_to_join()
    {
        await using ClusterPair pair = await ClusterPair.StartAsync();
        await using FakeAgent consul = Consul("small.snap");
        string[] flags = [$"-from={consul.Address}", $"-from-token={s_token}"];
        await pair.ForwardAsync(0, flags);
        var time = new ShiftedTime();
        time.Advance(TimeSpan.FromHours(20));

        Assert.Equal(0, await new TestConsole { Time = time }.RunAsync(["migrate", $"-http-addr={pair.New.Address}:8500", "-token=new-root", .. flags]));

        string due = (await ClusterPair.SendAsync(pair.New, "GET health/state/any")).Split("joins by ")[1].Split('"')[0];
        Assert.True(DateTimeOffset.Parse(due, null) > time.GetUtcNow().AddHours(20), due);
    }

    [Fact]
    public async Task The_way_back_sends_no_empty_fields_and_lists_what_Consul_refuses_or_drops()
    {
        await using ClusterPair pair = await ClusterPair.StartAsync();
        await using FakeAgent consul = Consul("small.snap").Answer("POST /v1/query", "{}").Answer("PUT /v1/txn", "hunter2", 409).Answer("PUT /v1/kv/praetor/migration", "true");
        await pair.ForwardAsync(0, $"-from={consul.Address}", $"-from-token={s_token}");
        await ClusterPair.SendAsync(pair.New, """
            POST query {"Name":"late","Service":{"Service":"db","NodeMeta":{"rack":""}}}
            PUT kv/late hunter2
            """);

        string printed = await ClusterPair.MigrateAsync(pair.New, pair.Old, 2, "-back", $"-http-addr={consul.Address}");

        Assert.Contains("""{"Name":"late","Service":{"Service":"db","NodeMeta":{"rack":""}}}""", consul.Bodies);
        Assert.Matches(@"(?s)Refused by the target:.*key late.*Not carried:.*query late", printed);
        Assert.DoesNotContain("hunter2", printed);
    }

    [Fact]
    public async Task Consul_as_the_target_and_another_datacenter_as_the_source_are_refused()
    {
        await using ClusterPair pair = await ClusterPair.StartAsync();
        await using FakeAgent consul = Consul("small.snap"), office = Consul("noacl.snap");

        Assert.Contains("swapped", await pair.ForwardAsync(1, "-force", $"-http-addr={consul.Address}"));
        Assert.Contains("the source is datacenter office, but the target is dc1", await pair.ForwardAsync(1, "-force", $"-from={office.Address}"));
    }

    [Fact]
    public async Task Diff_names_what_changed_after_an_import_without_values()
    {
        await using ClusterPair pair = await ClusterPair.StartAsync();
        using var directory = new TemporaryDirectory();
        string later = Path.Combine(directory.Path, "later.snap");
        await pair.New.RunAsync("snapshot", "restore", "-token=new-root", Fixture("small.snap"));
        await ClusterPair.UntilReadyAsync(pair.New);
        await ClusterPair.SendAsync(pair.New, "PUT kv/gone/1 hunter2\nPUT kv/two%20words x");
        await pair.New.RunAsync("snapshot", "save", "-token=new-root", later);

        var diff = await pair.New.RunAsync("snapshot", "diff", Fixture("small.snap"), later);

        Assert.Equal(2, diff.Code);
        Assert.Equal(["~ key gone/1 (Value)", "+ key \"two words\""], diff.Output.Split('\n').Where(static line => line.Contains(" key ", StringComparison.Ordinal)));
        Assert.Contains("+ token ", diff.Output);
        Assert.DoesNotMatch("hunter2|new-root|config-entry", diff.Output);
    }

    [Theory]
    [InlineData("small.snap", 0)]
    [InlineData("small.json", 1)]
    [InlineData("noacl.snap", 2)]
    public async Task The_exit_code_of_diff_tells_equal_from_unreadable_and_different(string other, int code) =>
        Assert.Equal(code, await new TestConsole().RunAsync("snapshot", "diff", Fixture("small.snap"), Fixture(other)));

    private static string Fixture(string name) => Path.Combine(Repository.Top(), "tests", "Reference", "consul-snapshots", name);

    private static FakeAgent Consul(string archive) => new FakeAgent()
        .Answer("GET /v1/snapshot", File.ReadAllBytes(Fixture(archive))).Answer("GET /v1/operator/raft/configuration", """{"Servers":[{"ID":"of-consul"}]}""");
}
