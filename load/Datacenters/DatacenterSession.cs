using System.Diagnostics;
using System.Text.Json;
using Praetor.Load.Measuring;
using Praetor.Load.Relaying;

namespace Praetor.Load.Datacenters;

/// <summary>Starts federated datacenters and peered clusters that are 25 ms apart, measures, and judges by the goals.</summary>
/// <param name="binary">Path of the agent's executable.</param>
/// <param name="output">Receives the table.</param>
public sealed class DatacenterSession(string binary, TextWriter output)
{
    private const int RoundTripMs = 50;
    private const int Tokens = 10_000;
    private const int Services = 1000;
    private const int Instances = 20_000;

    private readonly GoalTable _table = new(output);

    /// <summary>Returns true if all goals are met.</summary>
    public async Task<bool> RunAsync()
    {
        await using var relay = new Relay(TimeSpan.FromMilliseconds(RoundTripMs / 2));
        _table.Begin($"with a round trip of {RoundTripMs} ms");
        await FederateAsync(relay);
        await PeerAsync(relay);
        return _table.IsMet;
    }

    private async Task FederateAsync(Relay relay)
    {
        const string Acl = "primary_datacenter = \"dc1\" acl { enabled = true default_policy = \"deny\" enable_token_replication = true";
        using var primary = new Site(binary, relay, "dc1", $"{Acl} tokens {{ initial_management = \"{Site.Token}\" }} }}");
        using var secondary = new Site(binary, relay, "dc2", $"{Acl} tokens {{ replication = \"{Site.Token}\" }} }}");
        await primary.UntilAsync("PUT", "acl/policy", body: """{"Name": "reader", "Rules": "operator = \"read\""}""");
        await secondary.UntilAsync("GET", "acl/replication");
        var alone = await IdleAsync(primary, secondary);
        await primary.FillAsync("acl/token", Tokens, static i => $$"""{"Description": "token {{i}}", "Policies": [{"Name": "reader"}]}""");
        var (_, index) = await primary.SendAsync("GET", "acl/tokens");

        var watch = Stopwatch.StartNew();
        await primary.SendAsync("PUT", $"agent/join/{secondary.Advertised}?wan=1");
        await secondary.UntilAsync("GET", "acl/replication", $"\"ReplicatedTokenIndex\":{index},");
        _table.Row($"{Tokens:N0} tokens: from the join to the last copy", watch.Elapsed.TotalSeconds, "s", 5);
        if ((await secondary.SendAsync("GET", "acl/tokens")).Body.AsSpan().Count("\"token ") != Tokens)
            throw new IOException("tokens are missing in the copy");

        var value = new string('v', 128);
        _table.Row(
            "KV PUT in the other datacenter, durable, p50",
            await MedianAsync(101, _ => TimeAsync(() => secondary.SendAsync("PUT", "kv/far?dc=dc1", value))),
            "ms", RoundTripMs + 2);
        _table.Row(
            "KV GET in the other datacenter, p50",
            await MedianAsync(101, _ => TimeAsync(() => secondary.SendAsync("GET", "kv/far?dc=dc1"))),
            "ms", RoundTripMs + 2);
        _table.Row(
            "the same GET sent there directly, through the relay",
            await MedianAsync(101, _ => TimeAsync(() => primary.SendAsync("GET", $"http://{primary.Advertised}:8500/v1/kv/far"))),
            "ms");

        var idle = await IdleAsync(primary, secondary);
        _table.Row("nothing changes: both servers together", idle, "% of a core");
        _table.Row("of that, more than before the join", idle - alone, "% of a core", 1);
    }

    /// <summary>Percent of a core that servers take without requests, once they have cleaned up after the last ones.</summary>
    private static async Task<double> IdleAsync(params Site[] sites)
    {
        await Task.Delay(TimeSpan.FromSeconds(10));
        var before = sites.Sum(static site => site.ProcessorTime.TotalMilliseconds);
        var elapsedMs = await TimeAsync(static () => Task.Delay(TimeSpan.FromSeconds(20)));
        return 100 * (sites.Sum(static site => site.ProcessorTime.TotalMilliseconds) - before) / elapsedMs;
    }

    private async Task PeerAsync(Relay relay)
    {
        using Site east = new(binary, relay, "east"), west = new(binary, relay, "west");
        long Sent() => relay.Bytes("east", "west") + relay.Bytes("west", "east") + relay.Bytes("east", Relay.Outside) + relay.Bytes(Relay.Outside, "east");
        await east.UntilAsync("PUT", "config", body: """{"Kind": "exported-services", "Name": "default", "Services": [{"Name": "*", "Consumers": [{"Peer": "west"}]}]}""");
        await east.FillAsync("catalog/register", Instances, static i => Instance(i, "first"));
        using var token = JsonDocument.Parse(await east.UntilAsync("POST", "peering/token", body: $$"""{"PeerName": "west", "ServerExternalAddresses": ["{{east.Advertised}}:8503"]}"""));

        var watch = Stopwatch.StartNew();
        await west.UntilAsync("POST", "peering/establish", body: $$"""{"PeerName": "east", "PeeringToken": "{{token.RootElement.GetProperty("PeeringToken")}}"}""");
        for (var service = 0; service < Services; service++)
            await west.UntilAsync("GET", Imported(service), $"\"instance-{Instances - Services + service}\"");
        var whole = Sent();
        _table.Row(
            $"{Services:N0} services with {Instances:N0} instances: from establish until all are read at the peer",
            watch.Elapsed.TotalSeconds, "s");
        _table.Row("sent for that, both ways", whole / 1000.0, "KB");
        _table.Row(
            "a changed instance: from the write to a blocking query at the peer, p50",
            await MedianAsync(41, i => ChangeAsync(east, west, i)), "ms", RoundTripMs + 100);

        relay.CutOff("east");
        relay.Reset();
        await west.UntilAsync("GET", "peering/east", "FAILING");
        await east.SendAsync("PUT", "catalog/register", Instance(0, "during-the-cut"));
        var sent = Sent();
        watch.Restart();
        relay.Heal();
        await west.UntilAsync("GET", Imported(0), "during-the-cut");
        _table.Row("after a cut in which one instance changed: until the peer has it", watch.Elapsed.TotalSeconds, "s");
        // Whatever else the new stream sends must count, too.
        await Task.Delay(TimeSpan.FromSeconds(3));
        _table.Row(
            "sent for that, both ways; the goal is a digest for each service, and no instances",
            (Sent() - sent) / 1000.0, "KB", Services * 50 / 1000);
    }

    private static string Imported(int service) => $"health/service/service-{service}?peer=east";

    private static string Instance(int i, string tag) => $$$"""
        {"Node": "node-{{{i / 20}}}", "Address": "10.0.{{{i / 20 / 250}}}.{{{i / 20 % 250}}}", "Service": {"ID": "instance-{{{i}}}", "Service": "service-{{{i % Services}}}", "Port": {{{1000 + i}}}, "Tags": ["{{{tag}}}"]},
         "Check": {"CheckID": "check-{{{i}}}", "ServiceID": "instance-{{{i}}}", "Status": "passing"}}
        """;

    private static async Task<double> ChangeAsync(Site east, Site west, int i)
    {
        var (_, index) = await west.SendAsync("GET", Imported(i));
        var seen = west.UntilAsync("GET", $"{Imported(i)}&index={index}", "changed");
        return await TimeAsync(() => Task.WhenAll(east.SendAsync("PUT", "catalog/register", Instance(i, "changed")), seen));
    }

    private static async Task<double> TimeAsync(Func<Task> work)
    {
        var begun = Stopwatch.GetTimestamp();
        await work();
        return Stopwatch.GetElapsedTime(begun).TotalMilliseconds;
    }

    private static async Task<double> MedianAsync(int count, Func<int, Task<double>> measure)
    {
        var values = new double[count];
        for (var i = 0; i < count; i++)
            values[i] = await measure(i);
        return values.Order().ElementAt(count / 2);
    }
}
