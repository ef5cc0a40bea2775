using System.Text.Json;
using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Core.Doctor;

namespace Praetor.Api.Cli.Commands.Operator;

/// <summary>doctor: prints the agent's findings. Its exit codes are those of Nagios plugins.</summary>
internal sealed class DoctorCommand : ClientCommand
{
    private const string PassToken = "Pass a token with operator:read in -token or CONSUL_HTTP_TOKEN.";

    /// <summary>An agent answers within 5 s. Monitoring must not hang on one that is frozen.</summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(30);

    private readonly StringFlag _format;
    private readonly ListFlag _skip;

    /// <summary>Declares the flags.</summary>
    public DoctorCommand() : base(ClientFlagGroups.Server)
    {
        _format = Declare(new StringFlag("format", "Output format: pretty or json. The default is pretty.", unset: "pretty"));
        _skip = Declare(new ListFlag("skip", $"Topics to leave out, separated by commas: {string.Join(", ", Topics.All)}."));
    }

    /// <inheritdoc/>
    public override string Usage => "doctor [options]";

    /// <inheritdoc/>
    public override string Description => """
        Examines the datacenter, and prints what is wrong or soon will be, each with
        its remedy. It needs operator:read, and works without a leader.

        The exit code is 0 without findings, 1 for warnings, 2 if a finding is
        critical, and 3 if the cluster could not be examined.

            $ consul doctor -skip=backups
        """;

    /// <inheritdoc/>
    public override int FailureCode => NagiosCode.Unknown;

    /// <inheritdoc/>
    public override async Task<int> RunAsync(CliCall call, CancellationToken cancellation)
    {
        string format = _format.Get(call.Flags);
        string[] skipped = [.. _skip.Get(call.Flags).SelectMany(static list => list.Split(','))];
        call.RequireAtMost(0);
        if (format is not ("pretty" or "json"))
            throw new CliFailure($"Invalid format {GoQuote.Quote(format)}: use pretty or json");
        if (Array.Find(skipped, static topic => !Topics.All.Contains(topic)) is { } strange)
            throw new CliFailure($"Unknown topic {GoQuote.Quote(strange)}: use {string.Join(", ", Topics.All)}");
        using ConsulClient client = Connect(call);
        ApiAnswer answer = await AskAsync(client, cancellation).ConfigureAwait(false);
        using JsonDocument? json = answer.ReadJson(out _);
        if (json?.RootElement.Field("Findings") is not { ValueKind: JsonValueKind.Array } all)
            throw new CliFailure($"Error examining the cluster: {answer.Error ?? "the answer has no findings"}\n{WayOut(answer)}");

        JsonElement[] shown = Wanted(all), notes = Wanted(json.RootElement.Field("Notes"));
        int critical = shown.Count(static finding => finding.Text("Severity") == "critical");
        // Monitoring shows the first line.
        string summary = shown.Length == 0 ? "No findings." : $"Findings: {critical} critical, {shown.Length - critical} warning.";
        call.Io.Out.WriteExactLine(format == "json"
            ? IndentedJson.Format($"{{{Member("Findings", shown)}{(notes.Length > 0 ? "," + Member("Notes", notes) : "")}}}", "  ")
            : string.Join("\n\n", shown.Select(TextOf).Prepend(summary)));
        // Scripts match standard output.
        foreach (JsonElement note in format == "json" ? [] : notes)
            call.Io.Error.WriteLine($"\n{TextOf(note)}");
        return NagiosCode.Of(hasCritical: critical > 0, hasWarning: shown.Length > 0);

        JsonElement[] Wanted(JsonElement list) => [.. list.Elements().Where(each => !skipped.Contains(each.Text("Topic")))];
    }

    private static string Member(string name, JsonElement[] items) =>
        $"\"{name}\":[{string.Join(',', items.Select(static each => each.GetRawText()))}]";

    private static async Task<ApiAnswer> AskAsync(ConsulClient client, CancellationToken cancellation)
    {
        try
        {
            return await client.GetAsync(new ApiQuery("/v1/operator/doctor"), cancellation)
                .WithinAsync(s_patience, TimeProvider.System, cancellation).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            return new ApiAnswer(0, [], "the agent does not answer");
        }
    }

    private static string WayOut(ApiAnswer answer) => answer.Status switch
    {
        403 when RequestFailure.OfWire(answer.Error ?? "").Kind == FailureKind.UnknownToken =>
            $"{PassToken} After a restore, a token that is newer than the snapshot is missing: "
            + "`praetor init -sync` brings those of `init` back (runbooks/restore.md).",
        403 => PassToken,
        404 => "This agent's release has no doctor. Ask an upgraded agent with -http-addr.",
        0 => "Check that the agent runs, and for HTTPS the address and -ca-file. Or ask another agent with -http-addr.",
        _ => "Check the address and the flags, or ask another agent with -http-addr.",
    };

    private static string TextOf(JsonElement finding)
    {
        string nodes = string.Join(", ", finding.Strings("Nodes"));
        string title = $"{finding.Text("Severity").ToUpperInvariant()} {finding.Text("Topic")}{(nodes.Length > 0 ? ": " : "")}{nodes}";
        return $"{CliOutput.Plain(title)}\n  {CliOutput.Plain(finding.Text("Text"))}\n  Remedy: {CliOutput.Plain(finding.Text("Remedy"))}";
    }
}
