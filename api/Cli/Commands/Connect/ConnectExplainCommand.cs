using System.Text.Json;
using Praetor.Api.Cli.Commands.Acl;
using Praetor.Api.Cli.Commands.Connect.Probe;
using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;
using Praetor.Core.Json;
using static Praetor.Api.Cli.CliOutput;

namespace Praetor.Api.Cli.Commands.Connect;

/// <summary>connect explain: why one service reaches another or not (mesh 14). Consul does not have it.</summary>
internal sealed class ConnectExplainCommand : ClientCommand
{
    /// <summary>The exit code if the call arrives, but not all is well.</summary>
    private const int Degraded = 3;

    private readonly BoolFlag _probe;
    private readonly StringFlag _path;
    private readonly StringFlag _method;
    private readonly StringFlag _format;

    /// <summary>Declares the flags.</summary>
    public ConnectExplainCommand() : base(ClientFlagGroups.Client | ClientFlagGroups.Server)
    {
        _path = Declare(new StringFlag("path", "Path of an example request, for services with HTTP.", unset: "/"));
        _method = Declare(new StringFlag("method", "Method of the example request.", unset: "GET"));
        _probe = Declare(new BoolFlag("probe", "Make one real connection from here, with the example request for HTTP, and name the "
            + "hop that fails. The token needs service:write on SOURCE."));
        _format = Declare(new StringFlag("format", "Output format: pretty or json.", unset: "pretty"));
    }

    /// <inheritdoc/>
    public override string Usage => "connect explain [options] SOURCE DESTINATION";

    /// <inheritdoc/>
    public override string Description => """
        Tells whether a service reaches another one now. If calls fail, or a proxy on the way
        reports a problem, it tells the cause first. Then follow the config entries, the intention,
        the route, the instances and the time-outs, and what the proxies at both ends report.
        For an Envoy, it shows whether it is connected, and what it has accepted and refused.
        The exit code is 0 if all is well, 2 if the call does not arrive, and 3 if some calls
        fail or a proxy has a problem.

            $ consul connect explain web api
            $ consul connect explain -probe web api
            $ consul connect explain -path=/admin web api
            $ consul connect explain web peer:east/api
        """;

    /// <inheritdoc/>
    public override async Task<int> RunAsync(CliCall call, CancellationToken cancellation)
    {
        if (call.Arguments is not [var source, var destination])
            return call.Io.Fail("Must specify two services: the one that calls, and the one that is called");
        string format = _format.Get(call.Flags);
        if (format is not ("pretty" or "json"))
            return call.Io.Fail("Invalid format, valid formats are {pretty|json}");
        using ConsulClient? client = Connect(call);
        if (client is null)
            return ExitCode.Failure;
        ApiQuery query = new ApiQuery("/v1/internal/mesh/explain").With("source", source).With("destination", destination)
            .With("path", _path.Get(call.Flags)).With("method", _method.Get(call.Flags)).WithFlag("stale", Client.IsStale(call.Flags));
        ApiAnswer answer = await client.GetAsync(query, cancellation).ConfigureAwait(false);
        using JsonDocument? json = answer.ReadJson(out string? error);
        if (json is null)
            return call.Io.Fail($"Error explaining the call: {error}");
        List<JsonElement> callers = await LiveProxyText.ReadAsync(client, source, cancellation).ConfigureAwait(false);
        List<JsonElement> proxies = [.. callers];
        IEnumerable<string> called = LiveObstacles.GatewaysOf(json.RootElement).Prepend(destination);
        foreach (string service in called.Except([source], StringComparer.OrdinalIgnoreCase))
            proxies.AddRange(await LiveProxyText.ReadAsync(client, service, cancellation).ConfigureAwait(false));
        using JsonDocument? hindered = json.RootElement.Text("Verdict").Length > 0 ? null
            : new LiveObstacles(callers, proxies).AddTo(json.RootElement, source, destination);
        JsonElement explained = (hindered ?? json).RootElement;
        ProbeResult? probed = null;
        if (_probe.Get(call.Flags))
        {
            var probe = new CallProbe(client, explained, call.Io.Time);
            probed = await probe.RunAsync(_method.Get(call.Flags), _path.Get(call.Flags), cancellation).ConfigureAwait(false);
            if (probed is null)
            {
                Print(call, format, explained, proxies, null);
                return call.Io.Fail(Plain($"Error making the probe: {probe.Error}"));
            }
        }

        using JsonDocument? refuted = probed is { HasFailed: true } ? AsFailing(explained) : null;
        explained = refuted?.RootElement ?? explained;
        Print(call, format, explained, proxies, probed);
        return !Arrives(explained) ? ExitCode.Special : explained.Text("Verdict") == "degraded" ? Degraded : ExitCode.Success;
    }

    private static bool Arrives(JsonElement item) => LiveObstacles.IsSet(item, "Arrives");

    private static string Reaches(JsonElement call, bool arrives) =>
        $"{call.Text("Source")} {(arrives ? "reaches" : "does not reach")} {call.Text("Destination")}";

    /// <summary>A real connection that fails outweighs what the servers know.</summary>
    private static JsonDocument AsFailing(JsonElement call) => JsonDocument.Parse(LiveObstacles.Replaced(call, name => name switch
    {
        "Arrives" => "false",
        "Verdict" => "\"failing\"",
        "Summary" => CompactJson.Of(json => json.String(Reaches(call, arrives: false))),
        _ => null,
    }));

    private static void Print(CliCall call, string format, JsonElement explained, List<JsonElement> proxies, ProbeResult? probed)
    {
        if (format != "json")
        {
            call.Io.Out.Write(TextOf(explained, proxies, probed));
            return;
        }

        string probe = probed is null ? "" : ",\"Probe\":" + CompactJson.Of(json =>
        {
            json.BeginObject();
            json.Member("Hop"u8, probed.Hop);
            json.Member("Text"u8, probed.Text);
            json.EndObject();
        });
        string reports = string.Join(',', proxies.Select(static proxy => proxy.GetRawText()));
        call.Io.Out.WriteExactLine(IndentedJson.Format($"{explained.GetRawText()[..^1]},\"Proxies\":[{reports}]{probe}}}", "    "));
    }

    private static string TextOf(JsonElement call, List<JsonElement> proxies, ProbeResult? probed)
    {
        var page = new AclPage(withMeta: false) { LabelWidth = 10 };
        page.Line(call.Text("Summary") is { Length: > 0 } summary ? summary : Reaches(call, Arrives(call)));
        page.FieldIfSet("Probe", probed?.Line ?? "");
        page.Section("Obstacles:", [.. call.Field("Obstacles").Elements()], obstacle => page.Line(obstacle.AsText()));
        page.FieldIfSet("Protocol", call.Text("Protocol"));
        page.FieldIfSet("Route", call.Text("Route"));
        page.FieldIfSet("Entries", string.Join(", ", call.Field("Entries").Elements().Select(static entry => entry.AsText())));
        foreach (JsonElement part in call.Field("Parts").Elements())
        {
            string failover = part.Field("Failover").ValueKind == JsonValueKind.True ? ", by failover" : "";
            page.Section($"{part.Text("Percent")}% to {part.Text("Target")}{failover}", () =>
            {
                page.Line(part.Text("Reason"));
                foreach (JsonElement instance in part.Field("Instances").Elements())
                    page.Line($"{instance.Text("Node")}/{instance.Text("ID")} at {instance.Text("Address")}:{instance.Text("Port")} is {(instance.Field("Healthy").ValueKind == JsonValueKind.True ? "healthy" : "not healthy")}");
            });
        }

        page.Section("Time-outs:", [.. call.Field("Timeouts").Elements()], timeout =>
        {
            string setting = timeout.Text("Setting") is { Length: > 0 } name ? $" ({name})" : "";
            page.Line($"at {timeout.Text("At")}, {timeout.Text("Name")}: {timeout.Text("Value")}{setting}");
        });
        // Routes and redirects may lead to other services than the called one. The ids of targets name them.
        string targets = string.Concat(call.Field("Parts").Elements().Select(static part => $".{part.Text("Target")}").Append($".{call.Text("Destination")}.default."));
        foreach (JsonElement proxy in proxies)
            LiveProxyText.Add(page, proxy, service => targets.Contains($".{service}.default.", StringComparison.OrdinalIgnoreCase));
        return page.ToString();
    }
}
