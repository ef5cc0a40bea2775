using System.Text;
using System.Text.Json;
using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;
using Praetor.Core.Codec;

namespace Praetor.Api.Cli.Commands.Operator;

/// <summary>operator feature list, get and set (cli 8.17).</summary>
internal sealed class FeatureCommand : OperatorCommand
{
    private static readonly string[] s_fields =
        ["Name", "Stage", "DesiredEnabled", "EffectiveEnabled", "Eligible", "Source", "Reason", "MinVersion", "PolicyIndex", "StatusIndex"];

    private static readonly string[] s_titles =
        ["Name", "Stage", "Desired", "Effective", "Eligible", "Source", "Reason", "Min Version", "Policy Index", "Status Index"];

    private readonly string _verb;
    private readonly string[] _words;
    private readonly StringFlag _format;
    private readonly StringFlag? _cas;

    private FeatureCommand(string verb, string description, params string[] words)
    {
        (_verb, Description, _words) = (verb, description, words);
        _format = Declare(new StringFlag("format", "Output format: pretty or json.", unset: "pretty"));
        _cas = verb == "set" ? Declare(new StringFlag("cas", "Changes the gate only if this is its policy index.")) : null;
    }

    /// <inheritdoc/>
    public override string Usage => string.Join(' ', [$"operator feature {_verb} [options]", .. _words]);

    /// <inheritdoc/>
    public override string Description { get; }

    /// <inheritdoc/>
    public override bool TakesFlagsAnywhere => true;

    public static GroupCommand Group() => new("operator feature <subcommand> [options]", """
        Shows Consul's feature gates. In Praetor they are always off.

            $ consul operator feature list
        """);

    public static FeatureCommand List() => new("list", "Prints all feature gates.");

    public static FeatureCommand Get() => new("get", "Prints one feature gate.", "NAME");

    public static FeatureCommand Set() => new("set", "Turns a feature gate off. None can be on.", "NAME", "enabled|disabled");

    /// <inheritdoc/>
    public override async Task<int> RunAsync(CliCall call, CancellationToken cancellation)
    {
        string format = _format.Get(call.Flags), cas = _cas?.Get(call.Flags) ?? "";
        if (call.Arguments.Count != _words.Length)
            return call.FailWithHelp(this, $"Expected {_words.Length} arguments, got {call.Arguments.Count}");
        if (format is not ("pretty" or "json"))
            return call.Io.Fail($"unknown format {GoQuote.Quote(format)} (expected pretty or json)");
        if (call.Arguments is [_, not ("enabled" or "disabled" or "true" or "false") and var wrong])
            return call.Io.Fail($"Invalid enabled value {GoQuote.Quote(wrong)}: expected enabled, disabled, true, or false");
        using ConsulClient client = Connect(call);
        string path = call.Arguments is [var name, ..] ? $"feature/{Uri.EscapeDataString(name)}" : "features";
        var query = new ApiQuery($"/v1/operator/{path}");
        ApiAnswer answer = await (call.Arguments is [_, var value]
            ? client.PutAsync(query.WithOptional("cas", cas), BodyOf(value is "enabled" or "true"), cancellation)
            : client.GetAsync(query.WithFlag("stale", Client.IsStale(call.Flags)), cancellation)).ConfigureAwait(false);
        using JsonDocument read = answer.RequireJson($"Error {(_cas is null ? "reading" : "updating")} feature gate");
        JsonElement found = _cas is null ? read.RootElement : read.RootElement.Field("Feature");
        if (_cas is not null && !read.RootElement.IsSet("Applied"))
            return call.Io.Fail($"Feature gate was not updated because policy index {cas} did not match");
        string gates = found.ValueKind == JsonValueKind.Array ? found.GetRawText() : $"[{found.GetRawText()}]";
        call.Io.Out.WriteExact(format == "json" ? IndentedJson.Format(gates, "  ") + "\n" : Table(found));
        return ExitCode.Success;
    }

    private static byte[] BodyOf(bool isEnabled) => Encoding.UTF8.GetBytes($$"""{"Enabled":{{(isEnabled ? "true" : "false")}}}""");

    private static string Table(JsonElement found)
    {
        List<string[]> rows = [s_titles];
        foreach (JsonElement gate in found.ValueKind == JsonValueKind.Array ? found.Elements() : [found])
            rows.Add(Array.ConvertAll(s_fields, field => gate.Text(field)));
        return ColumnTable.Format(rows);
    }
}
