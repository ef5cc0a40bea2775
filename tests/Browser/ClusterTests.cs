using System.Runtime.CompilerServices;
using Praetor.Tests.Executable;
using Praetor.Tests.Support;

namespace Praetor.Tests.Browser;

/// <summary>Three servers, one of which is lost, and what an operator does with them (ui 4.13).</summary>
public sealed class ClusterTests(Chromium chromium, ClusterTests.ThreeServers cluster) : IClassFixture<ClusterTests.ThreeServers>
{
    [Fact]
    public async Task Leadership_encryption_and_state_are_in_the_hands_of_the_operator()
    {
        AgentProcess server = cluster.Servers[0];
        await server.PutAsync("/v1/kv/before", "1");
        string archive = Path.GetTempFileName();
        await chromium.WalkAsync(UiOf(server), async person =>
        {
            await person.OpenAsync("dc1/operator");
            await person.SeeAsync("The cluster can lose 1 more server");
            await person.SeeAsync(", term ");
            Assert.Matches(@"Leader s\d for .+, term \d+, commit \d", await person.TextAsync());
            await person.WaitAsync(() => person.Page.EvaluateExpressionAsync<bool>("[...document.querySelectorAll('main tbody tr')].filter(row => / ms/.test(row.cells[7]?.textContent)).length === 3"), "disks of three servers");
            await File.WriteAllBytesAsync(archive, await person.DownloadAsync("Save to a file"));
            await server.PutAsync("/v1/kv/later", "1");
            string leader = await server.Http.GetStringAsync("/v1/status/leader");
            await person.ClickAsync("Make leader");
            await person.SeeAsync("Writes wait for a moment");
            await person.ClickAsync("Make leader");
            await person.SeeAsync("leads.");
            await person.WaitAsync(async () => await server.Http.GetStringAsync("/v1/status/leader") is { Length: > 2 } now && now != leader, "other leader");
            await ChangeKeyAsync(person);
            await ChooseAsync(person, typeof(ClusterTests).Assembly.Location);
            await person.SeeAsync("cannot be restored. It is not compressed with gzip, or damaged.");
            await ChooseAsync(person, archive);
            await person.SeeAsync("Replaces");
            await person.FillAsync("Type restore", "restore");
            // The upload is too quick to be looked at.
            await person.Page.EvaluateExpressionAsync("new MutationObserver(() => { window.sent ??= document.querySelector('progress')?.labels[0].textContent; }).observe(document.body, { childList: true, subtree: true })");
            await person.ClickAsync("Restore");
            await person.SeeAsync("The state is restored");
            Assert.StartsWith("0 B of ", await person.Page.EvaluateExpressionAsync<string>("window.sent"), StringComparison.Ordinal);
        });
        File.Delete(archive);
        string keys = await server.Http.GetStringAsync("/v1/kv/?keys");
        Assert.Contains("\"before\"", keys, StringComparison.Ordinal);
        Assert.DoesNotContain("\"later\"", keys, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Pages_stay_readable_without_a_leader_22()
    {
        AgentProcess server = cluster.Servers[0];
        await server.WaitAsync(() => server.PutAsync("/v1/kv/kept", "still here"), "a write");
        await chromium.WalkAsync(UiOf(server), async person =>
        {
            await person.OpenAsync("dc1/services");
            await person.SeeAsync("1 of 1");
            foreach (AgentProcess other in cluster.Servers[1..])
                other.Pause();
            await person.SeeAsync("No leader for");
            await person.SeeAsync("1 of 1");
            foreach ((string path, string sight) in new[] { ("dc1", "There is no leader"), ("dc1/nodes", "3 of 3"), ("dc1/services/consul", "3 instances"), ("dc1/key?k=kept", "still here"), ("dc1/kv", "kept"), ("dc1/locks", "holds a lock") })
            {
                await person.GoAsync(path);
                await person.SeeAsync(sight);
                await person.SeeAsync("as of index");
            }

            await person.ClickAsync("Which servers are missing?");
            await person.SeeAsync("a leader needs 2");
            await person.SeeAsync("The last leader was s");
            await person.SeeRowAsync("s1 candidate");
            foreach (AgentProcess other in cluster.Servers[1..])
                other.Resume();
            await person.SeeNoLongerAsync("No leader for");
        });
        await server.WaitAsync(() => server.PutAsync("/v1/kv/after", "1"), "a write after the election");
    }

    [Fact]
    public async Task The_overview_marks_dead_servers_without_a_leader()
    {
        await using var own = new ThreeServers();
        await own.InitializeAsync();
        await chromium.WalkAsync(UiOf(own.Servers[0]), async person =>
        {
            await person.OpenAsync("dc1");
            await person.SeeAsync("can lose 1 more server");
            foreach (AgentProcess other in own.Servers[1..])
                other.Pause();

            await person.WaitAsync(() => person.Page.EvaluateExpressionAsync<bool>("document.querySelectorAll('main .list .status.critical').length === 2"), "two dead servers");
        });
    }

    [Fact]
    public async Task An_open_page_shows_the_successor_of_a_killed_leader_and_writes_go_on()
    {
        await using var own = new ThreeServers();
        await own.InitializeAsync();
        string address = await own.Servers[0].Http.GetStringAsync("/v1/status/leader");
        AgentProcess leader = own.Servers.Single(each => address.Contains($"{each.Address}:", StringComparison.Ordinal));
        await chromium.WalkAsync(UiOf(own.Servers.First(each => each != leader)), async person =>
        {
            await person.OpenAsync("dc1/nodes?filter=role:leader");
            await person.SeeAsync(leader.Address);
            leader.Kill();
            await person.SeeNoLongerAsync(leader.Address);
            await person.SeeAsync("1 of ");
            await person.GoAsync("dc1/key?k=after&edit=1");
            await person.FillAsync("Value of after", "1");
            await person.ClickAsync("Save");
            await person.SeeAsync("Create this key?");
            await person.ClickAsync("Save");
            await person.SeeAsync("Saved at index");
        });
    }

    [Fact]
    public async Task A_follower_shows_the_time_of_writes_and_the_removal_of_a_dead_server()
    {
        await using var own = new ThreeServers();
        await own.InitializeAsync();
        string address = await own.Servers[0].Http.GetStringAsync("/v1/status/leader");
        AgentProcess[] followers = [.. own.Servers.Where(each => !address.Contains($"{each.Address}:", StringComparison.Ordinal))];
        await chromium.WalkAsync(UiOf(followers[0]), async person =>
        {
            await person.OpenAsync("dc1");
            await person.SeeAsync("ms (median)");
            followers[1].Kill();
            await person.SeeRowAsync($"s{Array.IndexOf(own.Servers, followers[1]) + 1} removed from the servers");
        });
    }

    [Fact]
    public async Task A_server_without_a_cluster_says_how_many_it_waits_for()
    {
        string address = Loopback.FreshAddress();
        using AgentProcess agent = AgentProcess.LaunchAgent(address, ["-server", "-ui", "-bootstrap-expect=3", $"-data-dir={cluster.Data}/alone", $"-bind={address}", $"-client={address}"]);
        await agent.WaitAsync(async () => (await agent.Http.GetStringAsync("/v1/status/leader")).Length > 0, "an answer");
        await chromium.WalkAsync(UiOf(agent), static async person =>
        {
            await person.OpenAsync("dc1/operator");
            await person.SeeAsync("1 server has met, and 3 are expected");
        });
    }

    [Fact]
    public async Task An_archive_of_Consul_is_restored_with_a_list_of_what_is_left_out()
    {
        string address = Loopback.FreshAddress();
        using AgentProcess agent = AgentProcess.LaunchAgent(address, ["-dev", $"-bind={address}", $"-client={address}"]);
        await agent.WaitAsync(async () => (await agent.Http.GetStringAsync("/v1/status/leader")).Length > 3, "leader");
        await chromium.WalkAsync(UiOf(agent), async person =>
        {
            await person.OpenAsync("dc1/operator");
            await ChooseAsync(person, Fixture());
            await person.FillAsync("Type restore", "restore");
            await person.ClickAsync("Restore");
            await person.SeeAsync("the service consul of the old servers: 1");
        });

        static string Fixture([CallerFilePath] string here = "") => Path.GetFullPath("../Reference/consul-snapshots/small.snap", Path.GetDirectoryName(here)!);
    }

    private static string UiOf(AgentProcess server) => $"http://{server.Address}:8500/ui/";

    private static async Task ChooseAsync(Person person, string file) => await (await person.FindAsync("field", "Restore from a file")).UploadFileAsync(file);

    private static async Task ChangeKeyAsync(Person person)
    {
        await person.ClickAsync("Change the key");
        await person.ClickAsync("Install the new key");
        await person.SeeAsync("Every node has the new key");
        await person.ClickAsync("Use it");
        await person.SeeAsync("The new key is in use");
        await person.ClickAsync("Remove this key");
        await person.SeeAsync("no longer understood");
        await person.ClickAsync("Remove");
        await person.SeeAsync("The key is removed");
    }

    /// <summary>Three servers that encrypt their gossip.</summary>
    public sealed class ThreeServers : IAsyncLifetime
    {
        private const string Key = "cg8StVXbQJ0gPvMd9o7yrg==";

        public string Data { get; } = Directory.CreateTempSubdirectory("praetor-browser-").FullName;

        public AgentProcess[] Servers { get; } = new AgentProcess[3];

        public async ValueTask InitializeAsync()
        {
            string prefix = string.Join('.', Loopback.FreshAddress().Split('.').Take(3));
            for (int i = 0; i < Servers.Length; i++)
            {
                string address = $"{prefix}.{i + 1}";
                Servers[i] = AgentProcess.LaunchAgent(address, ["-server", "-ui", "-bootstrap-expect=3", $"-data-dir={Data}/{i}", $"-bind={address}", $"-client={address}", $"-node=s{i + 1}", $"-retry-join={prefix}.1", $"-encrypt={Key}"]);
            }

            await Servers[0].WaitAsync(async () => (await Servers[0].Http.GetStringAsync("/v1/operator/autopilot/health")).Contains("\"FailureTolerance\":1", StringComparison.Ordinal), "three healthy servers");
        }

        public ValueTask DisposeAsync()
        {
            foreach (AgentProcess? server in Servers)
                server?.Dispose();
            Directory.Delete(Data, recursive: true);
            return ValueTask.CompletedTask;
        }
    }
}
