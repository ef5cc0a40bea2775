using System.Net;
using System.Net.Sockets;
using System.Text.Json;
using Praetor.Tests.Host;

namespace Praetor.Tests.Doctor;

/// <summary>A failed reload and failing watches at a client agent of the cluster that init makes, as other hosts see them.</summary>
[Slow]
public sealed class LastingFailureTests : IAsyncLifetime
{
    private const string Well = "^No findings.\n$";
    private const string Broken = """service { name = "web" check { tcp = "localhost:80" intervall = "5s" } }""";

    private readonly ExaminedCluster _cluster = new();

    public async ValueTask InitializeAsync() => await _cluster.StartAsync();

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task A_failed_automatic_reload_of_a_client_agent_is_critical_until_its_file_is_mended()
    {
        await File.WriteAllTextAsync(_cluster.PathOf("c2.hcl"), Broken);

        await _cluster.UntilAsync(2, @"1 critical, 0 warning\.\s+CRITICAL duties: c2\s+The last reload has failed: the agent ignores");
        await _cluster.UntilAsync(2, @"(?s)1 critical, 0 warning.*would\s+not\s+start\s+again.*intervall", asked: "c2");
        await _cluster["c2"].UntilBodyAsync($"/v1/agent/metrics?format=prometheus&token={_cluster.Root}", "background_failing 1");

        await File.WriteAllTextAsync(_cluster.PathOf("c2.hcl"), "");
        await _cluster.UntilAsync(0, Well);
    }

    [Fact]
    public async Task The_error_of_a_reload_needs_the_right_to_read_the_agent()
    {
        string looks = await TokenAsync("looks", """operator = "read" node_prefix "" { policy = "read" }""");
        await File.WriteAllTextAsync(_cluster.PathOf("s2.hcl"), Broken);
        Assert.NotNull(await _cluster["s2"].Host.ReloadAsync(TestContext.Current.CancellationToken));

        await _cluster.UntilAsync(2, "(?s)CRITICAL duties: s2.*intervall");

        Assert.DoesNotContain("intervall", await _cluster.UntilAsync(2, "CRITICAL duties: s2", looks), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_failed_script_handler_is_a_finding_until_a_reload_has_run_it_again()
    {
        string mended = _cluster.PathOf("mended");
        await _cluster.ReloadAsync("c2", Watch($"""type = "key", key = "w", token = "{_cluster.Root}", args = ["cat", "{mended}"]"""));

        await _cluster.UntilAsync(1, @"WARNING duties: c2\s+The handler of a watch has failed");
        await _cluster.UntilAsync(1, @"Cause:\s+watch\s+of\s+key\s+""w"":\s+exit\s+status\s+1", asked: "c2");

        await File.WriteAllTextAsync(mended, "");
        Assert.Null(await _cluster["c2"].Host.ReloadAsync(TestContext.Current.CancellationToken));
        await _cluster.UntilAsync(0, Well);
    }

    [Fact]
    public async Task A_failed_HTTP_handler_is_not_hidden_by_a_failed_reload_and_ends_with_its_watch()
    {
        using var closed = new Socket(SocketType.Stream, ProtocolType.Tcp);
        closed.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        string handler = $$"""handler_type = "http", http_handler_config { path = "http://127.0.0.1:{{PortOf(closed)}}/" }""";
        await _cluster.ReloadAsync("c2", Watch($"""type = "nodes", token = "{_cluster.Root}", {handler}"""));
        await File.WriteAllTextAsync(_cluster.PathOf("c2.hcl"), Broken);

        await _cluster.UntilAsync(2, @"(?s)The last reload has failed.*WARNING duties: c2\s+The handler of a watch has failed");

        await _cluster.ReloadAsync("c2");
        await _cluster.UntilAsync(0, Well);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("""service "consul" { policy = "read" } node "c2" { policy = "read" }""")]
    public async Task A_watch_whose_results_are_hidden_is_a_finding_until_new_rights_bring_them_to_its_handler(string? rules)
    {
        string seen = _cluster.PathOf("seen");
        JsonElement token = rules is null ? default : await NewTokenAsync("narrow", rules);
        string secret = rules is null ? "" : token.GetProperty("SecretID").GetString()!;
        string accessor = rules is null ? "00000000-0000-0000-0000-000000000002" : token.GetProperty("AccessorID").GetString()!;
        await _cluster.ReloadAsync(
            "c2", Watch($"""type = "service", service = "consul", token = "{secret}", args = ["sh", "-c", "cat > {seen}"]"""));

        await _cluster.UntilAsync(1, @"WARNING duties: c2\s+A watch gets an empty result");

        await _cluster.WriteAsync("PUT", $"/v1/acl/token/{accessor}", """{"Policies": [{"Name": "builtin/global-read-only"}]}""");
        await _cluster.UntilAsync(0, Well);
        await _cluster["c2"].UntilAsync(
            async () => (await File.ReadAllTextAsync(seen)).Contains("\"s1\"", StringComparison.Ordinal), "the handler gets the servers");
    }

    [Fact]
    public async Task A_watch_of_a_service_without_instances_is_no_finding()
    {
        string seen = _cluster.PathOf("seen");
        string token = await TokenAsync("web", """service "web" { policy = "read" } node "c2" { policy = "read" }""");
        await _cluster.ReloadAsync("c2", Watch($"""type = "service", service = "web", token = "{token}", args = ["touch", "{seen}"]"""));
        HostedAgent client = _cluster["c2"];
        await client.UntilAsync(() => Task.FromResult(File.Exists(seen)), "the handler runs");

        await _cluster.UntilAsync(0, Well, asked: "c2");
    }

    [Fact]
    public async Task A_service_whose_file_a_start_cannot_read_is_a_finding_until_it_is_registered_again()
    {
        await RegisterAsync();
        await _cluster["c2"].StopAsync();
        string file = Assert.Single(Directory.GetFiles(_cluster.PathOf("c2/services")));
        await File.WriteAllTextAsync(file, "{");
        await File.WriteAllTextAsync($"{file}~", "a stray file");
        await _cluster.StartAsync("c2");

        await _cluster.UntilAsync(1, @"WARNING duties: c2\s+A service that was registered at the agent is missing");
        await _cluster.UntilAsync(1, Path.GetFileName(file), asked: "c2");

        await RegisterAsync();
        await _cluster.UntilAsync(0, Well);

        Task RegisterAsync() => _cluster["c2"].UntilAsync(
            async () => (await _cluster["c2"].RunAsync("services", "register", "-name=web", $"-token={_cluster.Root}")).Code == 0,
            "web is registered");
    }

    private static string Watch(string members) => $"watches = [{{ {members} }}]";

    private static int PortOf(Socket socket) => ((IPEndPoint)socket.LocalEndPoint!).Port;

    private async Task<string> TokenAsync(string policy, string rules) =>
        (await NewTokenAsync(policy, rules)).GetProperty("SecretID").GetString()!;

    private async Task<JsonElement> NewTokenAsync(string policy, string rules)
    {
        await _cluster.WriteAsync("PUT", "/v1/acl/policy", $$"""{"Name": "{{policy}}", "Rules": "{{JsonEncodedText.Encode(rules)}}"}""");
        return await _cluster.WriteAsync("PUT", "/v1/acl/token", $$"""{"Policies": [{"Name": "{{policy}}"}]}""");
    }
}
