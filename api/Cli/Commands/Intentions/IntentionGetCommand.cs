using System.Globalization;
using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Core.Codec;

namespace Praetor.Api.Cli.Commands.Intentions;

/// <summary>intention get (mesh 13).</summary>
internal sealed class IntentionGetCommand() : ClientCommand(ClientFlagGroups.Server | ClientFlagGroups.Namespace)
{
    /// <inheritdoc/>
    public override string Usage => "intention get [options] SRC DST|ID";

    /// <inheritdoc/>
    public override string Description => """
        Shows an intention.

            $ consul intention get web db
        """;

    /// <inheritdoc/>
    public override async Task<int> RunAsync(CliCall call, CancellationToken cancellation)
    {
        if (IntentionCommands.Query(call.Arguments) is not { } query)
            return call.Io.Fail("command requires exactly 1 or 2 arguments");
        using ConsulClient client = Connect(call);
        ApiAnswer answer = await client.GetAsync(query.WithFlag("stale", Client.IsStale(call.Flags)), cancellation).ConfigureAwait(false);
        if (answer.IsNotFound)
        {
            return call.Io.Fail("Intention not found with " + (call.Arguments is [var source, var destination]
                ? $"source {GoQuote.Quote(source)} and destination {GoQuote.Quote(destination)}"
                : $"ID {GoQuote.Quote(call.Arguments[0])}"));
        }

        using var json = answer.RequireJson("Error reading the intention");
        call.Io.Out.Write(TextOf(json.RootElement));
        return ExitCode.Success;
    }

    private static string TextOf(JsonElement intention)
    {
        List<string[]> rows = [["Source:", IntentionCommands.SourceOf(intention)], ["Destination:", IntentionCommands.DestinationOf(intention)]];
        if (intention.Text("Action") is { Length: > 0 } action)
            rows.Add(["Action:", action]);
        rows.Add(["ID:", intention.Text("ID")]);
        if (intention.Text("Description") is { Length: > 0 } description)
            rows.Add(["Description:", description]);
        foreach (JsonMember pair in intention.Field("Meta").Members().OrderBy(static pair => pair.Name, StringComparer.Ordinal))
            rows.Add([$"Meta[{pair.Name}]:", pair.Value.AsText()]);
        // Only old intentions have a time; the others show the first moment of the calendar (mesh 13).
        _ = GoTime.TryParse(intention.Text("CreatedAt"), out DateTimeOffset created);
        rows.Add(["Created At:", created.UtcDateTime.ToString("dddd, dd-MMM-yy HH:mm:ss 'UTC'", CultureInfo.InvariantCulture)]);
        string text = ColumnTable.Format(rows);
        JsonElement permissions = intention.Field("Permissions");
        return permissions.Elements().Any() ? $"{text}Permissions:\n{IndentedJson.Format(permissions.GetRawText(), "    ")}\n" : text;
    }
}
