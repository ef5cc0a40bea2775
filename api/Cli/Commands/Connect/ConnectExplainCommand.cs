using System.Text.Json;
using Praetor.Api.Cli.Commands.Acl;
using Praetor.Api.Cli.Commands.Connect.Probe;
using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;
using Praetor.Api.Http.Mesh.Troubles;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Core.Json;
using Praetor.Transport.Http1;
using static Praetor.Api.Cli.CliOutput;

namespace Praetor.Api.Cli.Commands.Connect;

/// <summary>connect explain: why one service reaches another or not (mesh 14). Consul does not have it.</summary>
internal sealed class ConnectExplainCommand : ClientCommand
{
    /// <summary>The exit code if the call arrives, but not all is well.</summary>
    private const int Degraded = 3;

    /// <summary>A proxy that has just started sends its first report within this many pauses.</summary>
    private const int MaxPauses = 5;

    /// <summary>A change is confirmed at a proxy's next look. An Envoy may need two looks: one sees it sent, the next taken.</summary>
    private const int MaxPausesForChange = 10;

    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(500);

    private readonly ListFlag _header;
    private readonly BoolFlag _probe;
    private readonly StringFlag _path;
    private readonly StringFlag _method;
    private readonly StringFlag _format;

    /// <summary>Declares the flags.</summary>
    public ConnectExplainCommand() : base(ClientFlagGroups.Client | ClientFlagGroups.Server)
    {
        _path = Declare(new StringFlag("path", "Path of an example request, for services with HTTP.", unset: "/"));
        _method = Declare(new StringFlag("method", "Method of the example request.", unset: "GET"));
        _header = Declare(new ListFlag("header", "Header of the example request, as \"Name: value\". May be given several times."));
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
        fail, a proxy has a problem, or nothing shows that the proxies run and have the present
        intentions.

            $ consul connect explain web api
            $ consul connect explain -probe web api
            $ consul connect explain -path=/admin -method=PUT -header="x-role: admin" web api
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
        if (ExampleHead.HeadersOf(_header.Get(call.Flags)) is not { } headers)
            return call.Io.Fail(ExampleHead.Form);
        using ConsulClient client = Connect(call);
        ApiQuery query = new ApiQuery("/v1/internal/mesh/explain").With("source", source).With("destination", destination)
            .With("path", _path.Get(call.Flags)).With("method", _method.Get(call.Flags)).WithFlag("stale", Client.IsStale(call.Flags));
        query.WithFlag("exact", _path.IsSet(call.Flags) || _method.IsSet(call.Flags)).WithFlag("local", _probe.Get(call.Flags));
        Array.ForEach(_header.Get(call.Flags), header => query.With("header", header));
        ApiAnswer answer = await AskAsync(client, query, call.Io.Time, cancellation).ConfigureAwait(false);
        using JsonDocument json = answer.RequireJson("Error explaining the call");
        List<JsonElement> proxies = await LiveProxyText.ReadAsync(client, source, cancellation).ConfigureAwait(false);
        var explained = new ExplainedCall(json.RootElement);
        IEnumerable<string> called = explained.Instances.Select(static each => each.Text("Gateway")).Prepend(destination);
        foreach (string service in called.Except([source, ""], StringComparer.OrdinalIgnoreCase))
            proxies.AddRange(await LiveProxyText.ReadAsync(client, service, cancellation).ConfigureAwait(false));
        ProbeResult? probed = null;
        if (_probe.Get(call.Flags))
        {
            var probe = new CallProbe(client, explained, call.Io.Time);
            // At a gateway, the servers choose what the user has left open.
            string Chosen(string name, string given) => Texts.FirstOf(explained.Answer.Field("Way").Text(name), given);
            RequestHead request = ExampleHead.Of(Chosen("Method", _method.Get(call.Flags).ToUpperInvariant()),
                Chosen("Path", _path.Get(call.Flags)), Chosen("Host", destination.Split('/')[^1]), headers);
            bool isUnasked = !_method.IsSet(call.Flags) && request.Method is not ("GET" or "HEAD" or "OPTIONS");
            probed = isUnasked ? null : await probe.RunAsync(request, cancellation).ConfigureAwait(false);
            if (probed is null)
            {
                Print(call, format, explained, proxies, null);
                string? why = isUnasked ? $"the gateway's rule is for {request.Method}; name it with -method and -path" : probe.Error;
                return call.Io.Fail(Plain($"Error making the probe: {why}"));
            }

            explained.Revise(probed);
        }

        Print(call, format, explained, proxies, probed);
        return explained is { Arrives: false, IsOutdated: false } ? ExitCode.Special
            : explained.Verdict is "degraded" or "unknown" ? Degraded : ExitCode.Success;
    }

    private static async Task<ApiAnswer> AskAsync(ConsulClient client, ApiQuery query, TimeProvider time, CancellationToken cancellation)
    {
        for (int pauses = 0; ; pauses++)
        {
            ApiAnswer answer = await client.GetAsync(query, cancellation).ConfigureAwait(false);
            using JsonDocument? json = answer.ReadJson(out _);
            List<string> doubts = json is null ? [] : new ExplainedCall(json.RootElement).Doubts;
            int limit = doubts.Contains(CallSummary.Pending) ? MaxPausesForChange : MaxPauses;
            if (pauses >= limit || !doubts.Exists(CallSummary.IsOfSilence))
                return answer;
            await time.Delay(s_pause, cancellation).ConfigureAwait(false);
        }
    }

    private static void Print(CliCall call, string format, ExplainedCall explained, List<JsonElement> proxies, ProbeResult? probed)
    {
        if (format != "json")
        {
            call.Io.Out.Write(TextOf(explained, proxies, probed));
            return;
        }

        string probe = probed is null ? "" : ",\"Probe\":" + CompactJson.ObjectOf(json =>
        {
            json.Member("Hop"u8, probed.Hop);
            json.Member("Text"u8, probed.Text);
            json.Member("Via"u8, probed.Via);
        });
        string reports = string.Join(',', proxies.Select(static proxy => proxy.GetRawText()));
        call.Io.Out.WriteExactLine(IndentedJson.Format($"{explained.ToJson()[..^1]},\"Proxies\":[{reports}]{probe}}}", "    "));
    }

    private static string TextOf(ExplainedCall explained, List<JsonElement> proxies, ProbeResult? probed)
    {
        var page = new AclPage(withMeta: false) { LabelWidth = 10 };
        JsonElement call = explained.Answer;
        string verb = explained.Arrives ? "reaches" : "does not reach";
        page.Line(Texts.FirstOf(explained.Summary, $"{call.Text("Source")} {verb} {call.Text("Destination")}"));
        page.FieldIfSet("Probe", probed?.Line ?? "");
        page.FieldIfSet("Via", probed?.Via ?? "");
        if (explained.Verdict == "well" && explained.Doubts.Contains(CallSummary.Envoy))
            page.FieldIfSet("Unknown", "whether calls fail, because Envoy does not report on them");
        page.Section("Obstacles:", [.. explained.Obstacles.Distinct()], obstacle => page.Line(obstacle));
        page.FieldIfSet("Protocol", call.Text("Protocol"));
        page.FieldIfSet("Route", call.Text("Route"));
        page.FieldIfSet("Entries", string.Join(", ", call.Strings("Entries")));
        foreach (JsonElement part in call.Field("Parts").Elements())
        {
            string failover = part.IsSet("Failover") ? ", by failover" : "";
            page.Section($"{part.Text("Percent")}% to {part.Text("Target")}{failover}", () =>
            {
                foreach (string earlier in part.Strings("PassedOver"))
                    page.Line(earlier);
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
