using System.Text.Json;
using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;
using Praetor.Api.Proxy.Observing;

namespace Praetor.Api.Cli.Commands.Health;

/// <summary>health: shows what fails and why. It reads what the web UI reads (ui 2.1), in two requests.</summary>
internal sealed class HealthCommand : ClientCommand
{
    private const string Overview = "overview";
    private const string Troubled = "troubled";
    private const string Failing = "failing";

    private readonly StringFlag _peer;

    /// <summary>Declares the flags.</summary>
    public HealthCommand() : base(ClientFlagGroups.Server) =>
        _peer = Declare(new StringFlag("peer", "Peer from which the named service or node is imported."));

    /// <inheritdoc/>
    public override string Usage => "health [options] [service NAME | node NAME]";

    /// <inheritdoc/>
    public override string Description => """
        Shows which services and nodes fail and why, the worst first.

            $ consul health

        The instances of one service or node, with the outputs of their checks:

            $ consul health service web

        The exit code is 0 if nothing needs attention, 1 for warnings, 2 if something
        is critical, and 3 after an error. Maintenance is no failure. An upstream that
        is not registered is listed, but counts only if proxies report failing calls.
        """;

    /// <inheritdoc/>
    public override bool TakesFlagsAnywhere => true;

    /// <inheritdoc/>
    public override int FailureCode => NagiosCode.Unknown;

    /// <inheritdoc/>
    public override async Task<int> RunAsync(CliCall call, CancellationToken cancellation)
    {
        string peer = _peer.Get(call.Flags);
        if (call.Arguments is not ([] or ["service" or "node", { Length: > 0 }]))
            throw new CliFailure("Expected no argument, \"service NAME\" or \"node NAME\"", hasHelp: true);

        if (call.Arguments.Count == 0 && peer.Length > 0)
            throw Failure("-peer needs \"service NAME\" or \"node NAME\". Without it, the list includes what is imported.");
        using ConsulClient client = Connect(call);

        string[] names = call.Arguments is [string kind, string name]
            ? [$"{(peer.Length > 0 ? $"peer:{peer}:" : "")}{kind}:{name}"]
            : [Troubled, Failing, Overview];
        ApiAnswer answer = await AskAsync(client, names, Client.IsStale(call.Flags), cancellation).ConfigureAwait(false);
        if (answer.Error is not null || TopicEvents.Read(answer.Body, names) is not { } topics)
            throw Failure($"Error reading health: {answer.Error ?? "the agent's answer is incomplete"}");
        List<TopicRow> rows = topics.RowsOf(names[0]);
        if (call.Arguments.Count > 0 && rows.Count == 0)
            throw Failure(Unknown(call, peer, topics.SeesAll));
        // A forgotten token must not look like good health.
        if (!topics.SeesAll && rows.Count + topics.RowsOf(Failing).Count == 0
            && await SeesNoServiceAsync(client, cancellation).ConfigureAwait(false))
        {
            throw Failure("Your token may read no service. Pass one with service:read and node:read in -token or CONSUL_HTTP_TOKEN.");
        }

        // Only the leader has the reports, and they are about local services.
        var troubles = new List<ProxyTrouble>();
        string unread = topics.HasLeader && peer.Length == 0 ? await ReadAsync(client, troubles, cancellation).ConfigureAwait(false) : "";
        var text = new HealthText(call.Io);
        if (!topics.HasLeader)
            text.Line("There is no leader: nothing can be written, and what follows may be out of date.");
        Severity worst = call.Arguments switch
        {
            [] => await HealthOverview.PrintAsync(text, rows, topics.RowsOf(Failing), troubles,
                topics.RowsOf(Overview).FirstOrDefault()?.Field(Overview) ?? default,
                () => AllWellAsync(client, topics.HasLeader, call.Io.ProgramName, cancellation)).ConfigureAwait(false),
            ["service", _] => new HealthDetails(text, troubles).PrintService(rows),
            _ => new HealthDetails(text, troubles).PrintNode(rows),
        };
        if (unread.Length > 0)
            call.Io.Error.WriteLine(CliOutput.Plain(unread));
        if (!topics.SeesAll)
            call.Io.Error.WriteLine(HiddenRows.Services().Sentence);
        return NagiosCode.Of(hasCritical: worst == Severity.Critical || !topics.HasLeader, hasWarning: worst == Severity.Warning);
    }

    private static CliFailure Failure(string message) => new(CliOutput.Plain(message));

    /// <summary>Checks can pass in a cluster that is broken. A token without operator:read learns nothing of that.</summary>
    private static async Task<string> AllWellAsync(ConsulClient client, bool hasLeader, string program, CancellationToken cancellation)
    {
        using JsonDocument? json = !hasLeader ? null
            : (await client.GetAsync(new ApiQuery("/v1/operator/doctor"), cancellation).ConfigureAwait(false)).ReadJson(out _);
        return hasLeader && json?.RootElement.Field("Findings").Elements().Any(static each => each.Text("Severity") == "critical") != true
            ? "Nothing needs attention"
            : $"No check fails, but the cluster has a critical finding: run {program} doctor";
    }

    private static async Task<bool> SeesNoServiceAsync(ConsulClient client, CancellationToken cancellation)
    {
        ApiQuery query = new ApiQuery("/v1/catalog/services").WithFlag("stale");
        using JsonDocument? names = (await client.GetAsync(query, cancellation).ConfigureAwait(false)).ReadJson(out _);
        return names?.RootElement is { ValueKind: JsonValueKind.Object } all && all.GetPropertyCount() == 0;
    }

    private static bool Says(ApiAnswer answer, string words) => answer.Error?.Contains(words, StringComparison.Ordinal) == true;

    private static async Task<ApiAnswer> AskAsync(ConsulClient client, string[] names, bool isStale, CancellationToken cancellation)
    {
        ApiAnswer answer = await client.GetAsync(TopicEvents.Query(names, isStale), cancellation).ConfigureAwait(false);
        return !isStale && Says(answer, "No cluster leader")
            ? await client.GetAsync(TopicEvents.Query(names, isStale: true), cancellation).ConfigureAwait(false)
            : answer;
    }

    /// <summary>Adds what proxies report, the worst first. Returns what is not known of it; empty if all is.</summary>
    private static async Task<string> ReadAsync(ConsulClient client, List<ProxyTrouble> troubles, CancellationToken cancellation)
    {
        ApiAnswer answer = await client.GetAsync(new ApiQuery("/v1/internal/mesh/troubles"), cancellation).ConfigureAwait(false);
        if (Says(answer, "Connect must be enabled"))
            return "";
        using JsonDocument? json = answer.ReadJson(out string? error);
        if (json is null)
            return $"What proxies report is not known: {error}";
        foreach (JsonElement trouble in json.RootElement.Field("Troubles").Elements())
        {
            // A proxy that does not run is known from its checks, which are shown anyway.
            if (trouble.Text("Cause") != TroubleCause.Proxy || trouble.Field("Callers").Elements().Any())
                troubles.Add(new ProxyTrouble(trouble));
        }

        return json.RootElement.Number("More") is > 0 and long more ? $"Proxies report {more} more troubles." : "";
    }

    private static string Unknown(CliCall call, string peer, bool seesAll) =>
        $"There is no {call.Arguments[0]} \"{call.Arguments[1]}\"{(peer.Length > 0 ? $" from the peer \"{peer}\"" : "")}"
        + (seesAll ? "" : ", or your token may not read it")
        + (peer.Length > 0
            ? $". \"{call.Io.ProgramName} services imported-services\" lists what is imported."
            : $". \"{call.Io.ProgramName} catalog {call.Arguments[0]}s\" lists the names.");
}
