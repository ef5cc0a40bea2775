using System.Text.Json;
using static Praetor.Tests.Host.Proxies.MeshSteps;

namespace Praetor.Tests.Host.Proxies;

/// <summary>
/// What a client agent with ACLs says about a mesh that breaks and is repaired (mesh 14). <c>CallTrendTests</c> has the times.
/// </summary>
public sealed class BrokenMeshTests : IAsyncLifetime
{
    private const string Acl = "'acl':{'enabled':true,'default_policy':'deny','tokens':{'initial_management':'root','default':'root'}},";

    private static readonly Way[] s_ways =
    [
        new("narrow-token", "token", "lacks permission", "listener", Tcp,
            static async call => await call.CallerAsync(await call.NarrowTokenAsync(call.Source, "write")),
            static call => call.CallerAsync()),
        new("exit-token", "token", "cannot get the certificate leaf/", "gateway", static call => call.StartBehindTerminatingGatewayAsync(),
            static async call => await call.TerminatingGatewayAsync(await call.TokenAsync($"exit-{call.Destination}")),
            static async call => await call.TerminatingGatewayAsync(await call.TokenAsync($"exit-{call.Destination}", call.Destination))),
        new("door-token", "token", "mesh:read", "listener", static call => call.StartBehindApiGatewayAsync(),
            static async call => await call.ApiGatewayAsync(await call.TokenAsync(call.Source)), static call => call.ApiGatewayAsync()),
        new("expired", "certificate", "has an expired certificate", "listener", static call => call.StartBehindApiGatewayAsync(),
            static call => call.CertificateAsync(days: -1), static call => call.CertificateAsync(days: 1)),
        new("stranger", "tls", "the certificate is that of", "tls", Tcp,
            static call => call.ConfuseAsync(), static call => call.ServiceAsync()),
        new("client-protocol", "protocol", "the protocol is set to http", "listener", Tcp,
            static call => call.ProtocolAsync("http"), static call => call.ProtocolAsync("tcp")),
        new("service-protocol", "protocol", "the protocol is set to http", "local-service", Http,
            Now(static call => call.Answer = MeshCall.Pong), Now(static call => call.Answer = MeshCall.Ok)),
        new("dead", "local-service", "seems to be down", "local-service", Tcp,
            Now(static call => call.StopApp()), Now(static call => call.StartApp())),
        new("failing", "errors", "a status of 500 or more", "local-service", Http,
            Now(static call => call.Answer = MeshCall.Ok.Replace("200", "500", StringComparison.Ordinal)),
            Now(static call => call.Answer = MeshCall.Ok)),
        new("no-intention", "intention", "does not allow to-no-intention", "intention", Tcp,
            static call => call.DeleteIntentionAsync(), static call => call.IntentionAsync("allow")),
        new("denied", "intention", "does not allow to-denied", "intention", Http,
            static call => call.IntentionAsync("deny"), static call => call.IntentionAsync("allow")),
        new("taken-port", "port", "cannot open the listener taken-port:", "listener", Tcp,
            static call => call.TakePortAsync(), Now(static call => call.FreePort())),
        new("closed-port", "connection", "cannot connect to", "sidecar", Tcp,
            static call => call.ServiceAsync(elsewhere: "1"), static call => call.ServiceAsync()),
        new("ipv6", "local-service", "seems to be down: [::1]:", "local-service", Http,
            static call => call.ServiceAsync(localAddress: "::1"), static call => call.ServiceAsync()),
    ];

    private AgentCluster _cluster = null!;

    private HostedAgent Client => _cluster.Agents[1];

    public async ValueTask InitializeAsync() => _cluster = await AgentCluster.StartAsync(1, 1, Settings(Acl));

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task Explain_its_probe_and_the_overview_name_each_cause_and_then_its_repair()
    {
        Exception?[] failures = await Task.WhenAll(s_ways.Select(way => Record.ExceptionAsync(() => BreakAndRepairAsync(way)).AsTask()));
        string[] failed = [.. s_ways.Select((way, at) => failures[at] is { } failure ? $"{way.Name}: {failure.Message}" : "")];
        Assert.True(Array.TrueForAll(failures, static failure => failure is null), string.Join('\n', failed));
    }

    [Fact]
    public async Task A_probe_needs_the_right_to_the_callers_identity()
    {
        using var call = new MeshCall(_cluster.Agents[0], Client, "probed");
        await call.StartAsync(isHttp: true);
        await UntilAsync(async () => $"{await call.WorksAsync()}", "True");

        (int code, string output, string error) = await ProbeAsync(await call.NarrowTokenAsync("", "read"));
        Assert.Equal((1, false), (code, output.Contains("Probe:", StringComparison.Ordinal)));
        Assert.Contains("lacks permission 'service:write' on \"to-probed\"", error, StringComparison.Ordinal);

        // The calls that have failed while the sidecars started count for a few seconds.
        string own = await call.TokenAsync(call.Source);
        await UntilAsync(async () =>
        {
            (code, output, _) = await ProbeAsync(own);
            return $"exit={code} {output}";
        }, "exit=0 to-probed reaches probed\nProbe:    GET / gets status 200 from ");

        Task<(int, string, string)> ProbeAsync(string token) =>
            Client.RunAsync("connect", "explain", "-probe", $"-token={token}", call.Source, call.Destination);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_probe_dials_the_callers_listener_only_on_its_node(bool isHttp)
    {
        using var call = new MeshCall(_cluster.Agents[0], Client, "dialed");
        await call.StartAsync(isHttp);
        await UntilAsync(async () => $"{await call.WorksAsync()}", "True");
        string[] words = ["connect", "explain", "-probe", call.Source, call.Destination];

        Assert.Matches($"\nProbe:    (?!fails).*\nVia: +the listener {Client.Address}:", (await Client.RunAsync(words)).Output);
        Assert.Matches("\nProbe:    (?!fails).*\nVia: +a connection of this command", (await _cluster.Agents[0].RunAsync(words)).Output);
    }

    private static Task Tcp(MeshCall call) => call.StartAsync();

    private static Task Http(MeshCall call) => call.StartAsync(isHttp: true);

    private static Func<MeshCall, Task> Now(Action<MeshCall> change) => call =>
    {
        change(call);
        return Task.CompletedTask;
    };

    /// <summary>Asks less often than usual, because many wait side by side.</summary>
    private static Task<string> UntilAsync(Func<Task<string>> read, string part) => UntilTextAsync(async () =>
    {
        await Task.Delay(200);
        return await read();
    }, part);

    private async Task BreakAndRepairAsync(Way way)
    {
        using var call = new MeshCall(_cluster.Agents[0], Client, way.Name);
        string well = $"works=True exit=0 {call.Source} reaches {call.Destination} causes=;";
        await way.Start(call);
        await UntilAsync(async () => $"{await call.WorksAsync()}", "True");

        await way.Break(call);
        await UntilAsync(() => SeenAsync(call, way.Words),
            $"works=False exit=2 {call.Source} does not reach {call.Destination} causes={way.Cause}; named=True,True");
        if (way.Name == "dead")
            await UntilAsync(() => EdgesAsync(call), "\"ErrorPercent\":100,\"Failing\":true");
        await UntilAsync(async () =>
        {
            await call.WorksAsync();
            (_, string output, string error) =
                await Client.RunAsync("connect", "explain", "-probe", "-format=json", call.Source, call.Destination);
            return error + output;
        }, $"\"Hop\": \"{way.Hop}\"");

        await way.Repair(call);
        await UntilAsync(() => SeenAsync(call, way.Words), well);
    }

    /// <summary>The caller sees only that the far sidecar accepts its sessions, and closes them.</summary>
    private async Task<string> EdgesAsync(MeshCall call)
    {
        await call.WorksAsync();
        return (await Client.GetAsync($"/v1/internal/mesh/traffic/{call.Source}")).Body;
    }

    /// <summary>Makes a call, and sums up what the command and the overview's source say.</summary>
    private async Task<string> SeenAsync(MeshCall call, string words)
    {
        bool works = await call.WorksAsync();
        (int code, string output, _) = await Client.RunAsync("connect", "explain", call.Source, call.Destination);
        using var overview = JsonDocument.Parse((await Client.GetAsync("/v1/internal/mesh/troubles")).Body);
        string[] services = [call.Source, call.Destination, $"exit-{call.Destination}"];
        JsonElement[] troubles = [.. overview.RootElement.GetProperty("Troubles").EnumerateArray()
            .Where(each => services.Contains(each.GetProperty("Service").GetString()))];
        string causes = string.Join(',', troubles.Select(static each => each.GetProperty("Cause").GetString()).Distinct());
        bool isInOverview = troubles.Any(each => each.GetProperty("Harm").GetString() == "outage"
            && each.GetProperty("Text").GetString()!.Contains(words, StringComparison.Ordinal));
        bool isExplained = output.Split("\nProtocol:")[0].Contains(words, StringComparison.Ordinal);
        return $"works={works} exit={code} {output.Split('\n')[0]} causes={causes}; named={isExplained},{isInOverview}\n"
            + $"{output}{string.Join('\n', troubles)}";
    }

    /// <summary>A way to break a call. Its cause and some words are expected in both answers, and its hop from a probe.</summary>
    private sealed record Way(
        string Name, string Cause, string Words, string Hop,
        Func<MeshCall, Task> Start, Func<MeshCall, Task> Break, Func<MeshCall, Task> Repair);
}
