using System.Text.Json;
using Praetor.Api.Cli.Commands.Acl;
using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;

namespace Praetor.Api.Cli.Commands.Connect;

/// <summary>connect explain: why one service reaches another or not (mesh 14). Consul does not have it.</summary>
internal sealed class ConnectExplainCommand : ClientCommand
{
    private readonly StringFlag _path;
    private readonly StringFlag _method;
    private readonly StringFlag _format;

    /// <summary>Declares the flags.</summary>
    public ConnectExplainCommand() : base(ClientFlagGroups.Client | ClientFlagGroups.Server)
    {
        _path = Declare(new StringFlag("path", "Path of an example request, for services with HTTP.", unset: "/"));
        _method = Declare(new StringFlag("method", "Method of the example request.", unset: "GET"));
        _format = Declare(new StringFlag("format", "Output format: pretty or json.", unset: "pretty"));
    }

    /// <inheritdoc/>
    public override string Usage => "connect explain [options] SOURCE DESTINATION";

    /// <inheritdoc/>
    public override string Description => """
        Tells whether a service reaches another one now: by which config entries, which
        intention, which route and which instances. If it does not, tells what stands in the way.
        Then shows what the proxies at both ends report: errors, ejected instances, certificates.
        For an Envoy, it shows whether it is connected, and what it has accepted and refused.
        The exit code is 0 if the call arrives and 2 if it does not.

            $ consul connect explain web api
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
        using JsonDocument hindered = new LiveObstacles(callers, proxies).AddTo(json.RootElement, source, destination);
        JsonElement explained = hindered.RootElement;
        if (format == "json")
            call.Io.Out.WriteLine(IndentedJson.Format($"{explained.GetRawText()[..^1]},\"Proxies\":[{string.Join(',', proxies.Select(static proxy => proxy.GetRawText()))}]}}", "    "));
        else
            call.Io.Out.Write(TextOf(explained, proxies));
        return Arrives(explained) ? ExitCode.Success : ExitCode.Special;
    }

    private static bool Arrives(JsonElement item) => LiveObstacles.IsSet(item, "Arrives");

    private static string TextOf(JsonElement call, List<JsonElement> proxies)
    {
        var page = new AclPage(withMeta: false) { LabelWidth = 10 };
        page.Line($"{call.Text("Source")} {(Arrives(call) ? "reaches" : "does not reach")} {call.Text("Destination")}");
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

        // Routes and redirects may lead to other services than the called one. The ids of targets name them.
        string targets = string.Concat(call.Field("Parts").Elements().Select(static part => $".{part.Text("Target")}").Append($".{call.Text("Destination")}.default."));
        foreach (JsonElement proxy in proxies)
            LiveProxyText.Add(page, proxy, service => targets.Contains($".{service}.default.", StringComparison.OrdinalIgnoreCase));
        return page.ToString();
    }
}
