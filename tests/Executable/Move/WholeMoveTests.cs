using System.Net;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Praetor.Runtime.Agent.Store;
using Praetor.Tests.Dns;
using Praetor.Tests.Support;
using static Praetor.Tests.Executable.Move.MovingCluster;

namespace Praetor.Tests.Executable.Move;

/// <summary>A whole move, as the programs at a client agent see it. One test, since a cluster moves only once.</summary>
public sealed class WholeMoveTests : IDisposable
{
    private const string Reader = "7d1c7a52-2f4b-4c0e-8a55-0b6f3e9d4a22";
    private const string Unfinished = "\"Topic\":\"move\"";

    private readonly MovingCluster _cluster = new();
    private string _session = "";

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public async Task Programs_keep_their_keys_locks_services_and_tokens()
    {
        SkipUnderJit();
        Array.ForEach([.. Servers, "c1"], node => _cluster.Start(node));
        await _cluster.FormedAsync("c1");
        await UseAsync();
        await _cluster.ExtraPortsAsync(areOpen: true);
        await _cluster.ExpectAsync("s1", $"PUT {Route}/start", text: "\"copying\"");
        await _cluster.StatesAsync("front front front front");

        await A_blocking_query_outlasts_the_switch();
        await All_is_as_it_was();
        await The_token_that_was_set_at_run_time_goes_on();
        await Agents_restart_with_and_without_the_variable();
        await The_finish_leaves_an_ordinary_cluster();
        await All_is_as_it_was();
        await A_client_restarts_without_the_files_of_Consul();
    }

    private async Task UseAsync()
    {
        await PutAsync("/v1/acl/policy", """
            {"Name":"read","Rules":"key \"lock\" {policy=\"read\"}\nnode \"c1\" {policy=\"read\"}\nservice \"web\" {policy=\"read\"}"}
            """);
        await PutAsync("/v1/acl/token", $$"""{"SecretID":"{{Reader}}","Policies":[{"Name":"read"}]}""");
        await PutAsync("/v1/agent/token/default", $$"""{"Token":"{{Reader}}"}""");
        _session = await SessionAsync();
        await PutAsync($"/v1/kv/lock?acquire={_session}", "mine", "true");
        await PutAsync("/v1/agent/service/register", """{"Name":"web","Address":"10.0.0.9","Check":{"TTL":"1h"}}""");
        await PutAsync("/v1/agent/check/pass/service:web", "");
        await _cluster.SeeAsync("c1", "/v1/health/service/web?passing", "10.0.0.9");
    }

    private async Task A_blocking_query_outlasts_the_switch()
    {
        await PutAsync("/v1/kv/watched", "after the first copy");
        long index = (await _cluster.ExpectAsync("c1", "GET /v1/kv/watched")).Index;
        Task<Reply> watch = _cluster.ExpectAsync("c1", $"GET /v1/kv/watched?raw&index={index}");

        await _cluster.ExpectAsync("c1", $"PUT {Route}/switch", text: "\"switched\"");

        foreach (string node in Servers.Append("c1"))
        {
            await _cluster.TakenOverAsync(node);
            string child = Regex.Match(_cluster[node].Output, @"in front of Consul:.* pid=(\d+)").Groups[1].Value;
            Assert.False(Directory.Exists($"/proc/{child}"));
        }

        await PutAsync($"/v1/kv/watched?cas={index}", "after the switch", "true");
        Assert.Equal("after the switch", (await watch).Body);
        Assert.InRange((await watch).Index, index + 1_000_000, long.MaxValue);
    }

    private async Task All_is_as_it_was()
    {
        await _cluster.ExpectAsync("c1", "GET /v1/kv/lock", text: _session);
        await PutAsync($"/v1/session/renew/{_session}", "", _session);
        await PutAsync($"/v1/kv/lock?acquire={await SessionAsync()}", "theirs", "false");
        await _cluster.ExpectAsync("c1", "GET /v1/agent/health/service/name/web", text: "passing");
        await _cluster.ExpectAsync("c1", "GET /v1/health/service/web?passing", text: "10.0.0.9");
        string note = $"{Guid.NewGuid()}";
        await PutAsync($"/v1/agent/check/warn/service:web?note={note}", "");
        await _cluster.SeeAsync("c1", "/v1/health/checks/web", note);
        await PutAsync("/v1/agent/check/pass/service:web", "");
        await _cluster.SeeAsync("c1", "/v1/health/checks/web", "\"passing\"");
    }

    private async Task The_token_that_was_set_at_run_time_goes_on()
    {
        await _cluster.ExpectAsync("c1", "GET /v1/kv/lock?raw", text: "mine", token: "");
        await _cluster.ExpectAsync("c1", "PUT /v1/kv/lock", 403, token: "");
        var dns = new IPEndPoint(IPAddress.Parse(_cluster.AddressOf("c1")), 8600);
        await _cluster["c1"].WaitAsync(
            async () => (await DnsClient.AskAsync(dns, new("web.service.consul"))).AnswerData.Contains("10.0.0.9"), "instance in DNS");
    }

    private async Task Agents_restart_with_and_without_the_variable()
    {
        foreach ((string node, string? child) in ((string, string?)[])[("s3", null), ("s2", "consul")])
        {
            _cluster[node].Kill();
            _cluster.Start(node, child);
            await _cluster.SeeAsync(node, "/v1/kv/lock?raw&consistent", "mine");
            Assert.DoesNotContain("in front of Consul", _cluster[node].Output, StringComparison.Ordinal);
        }

        await _cluster.StatesAsync("praetor praetor praetor praetor");
    }

    private async Task The_finish_leaves_an_ordinary_cluster()
    {
        await _cluster.ExpectAsync("c1", "GET /v1/operator/doctor", text: Unfinished);
        await _cluster.ExtraPortsAsync(areOpen: true);

        await _cluster.ExpectAsync("c1", $"PUT {Route}/finish", text: "\"finished\"");

        await _cluster.ExtraPortsAsync(areOpen: false);
        foreach (string node in Servers.Append("c1"))
        {
            await _cluster.SetAsideAsync(node);
            string kept = node == "c1" ? "services" : "raft";
            Assert.NotEmpty(Directory.GetFileSystemEntries(_cluster.PathOf(node, $"consul-before-move/{kept}")));
            Assert.Empty(Directory.Exists(_cluster.PathOf(node, kept)) ? Directory.GetFileSystemEntries(_cluster.PathOf(node, kept)) : []);
        }

        Assert.DoesNotContain(Unfinished, (await _cluster.ExpectAsync("c1", "GET /v1/operator/doctor")).Body, StringComparison.Ordinal);
    }

    /// <summary>It comes last, because gossip may notice the restart, and that ends the session.</summary>
    private async Task A_client_restarts_without_the_files_of_Consul()
    {
        await PassOnDiskAsync();
        _cluster["c1"].Kill();
        _cluster.Start("c1", child: null);

        await _cluster.SeeAsync("c1", "/v1/agent/health/service/name/web", "passing");
        await _cluster.SeeAsync("c1", "/v1/kv/watched?raw", "after the switch");
    }

    /// <summary>Passes the check and waits for its file, because the answer to an update does not (http-agent 2.11).</summary>
    private async Task PassOnDiskAsync()
    {
        string note = $"{Guid.NewGuid()}";
        await PutAsync($"/v1/agent/check/pass/service:web?note={note}", "");
        string file = _cluster.PathOf("c1", $"praetor-move/checks/state/{FileAgentStore.NameOf("service:web")}");
        await _cluster["c1"].WaitAsync(
            async () => File.Exists(file) && (await File.ReadAllTextAsync(file)).Contains(note, StringComparison.Ordinal), "stored result");
    }

    private async Task<string> SessionAsync() =>
        $"{JsonNode.Parse((await PutAsync("/v1/session/create", """{"TTL":"1h"}""")).Body)!["ID"]}";

    private Task<Reply> PutAsync(string target, string body, string text = "") =>
        _cluster.ExpectAsync("c1", $"PUT {target}", 200, text, body);
}
