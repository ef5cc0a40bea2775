using System.Globalization;
using System.Text.Json;
using Praetor.Api.Client;

namespace Praetor.Api.Cli.Commands.Kv;

/// <summary>kv history (cli 8.10).</summary>
internal sealed class KvHistoryCommand() : ClientCommand(ClientFlagGroups.Server | ClientFlagGroups.Namespace)
{
    /// <inheritdoc/>
    public override string Usage => "kv history [options] [PREFIX]";

    /// <inheritdoc/>
    public override string Description => """
        Lists the deletes below a prefix that the history keeps, the newest first. A key counts for its last delete.

            $ consul kv history shop/

        The column Before has the last index at which the keys existed, for "kv export -at".
        """;

    /// <inheritdoc/>
    public override async Task<int> RunAsync(CliCall call, CancellationToken cancellation)
    {
        var io = call.Io;
        call.RequireAtMost(1, "Error! ");
        using var client = Connect(call);
        var prefix = KvCommands.WithoutLeadingSlash(call.Arguments is [var first, ..] ? first : "");
        var query = new ApiQuery(KvCommands.ReadPathOf(prefix)).WithFlag("deleted").WithFlag("stale", Client.IsStale(call.Flags));
        var answer = await client.GetAsync(query, cancellation).ConfigureAwait(false);
        using var json = answer.RequireJson("Error querying Consul agent");
        await HiddenRows.Keys(prefix).NoteAsync(call, client, answer, cancellation).ConfigureAwait(false);
        JsonElement[][] deletes = [.. json.RootElement.Elements().GroupBy(static key => key.Number("ModifyIndex"))
            .OrderByDescending(static delete => delete.Key).Select(static delete => delete.ToArray())];
        if (deletes.Length == 0)
            io.Error.WriteLine("The history has no deleted key with this prefix.");
        else
            io.Out.Write(ColumnTable.Format([["Before", "Time", "By", "Keys", "Missing", "First key"], .. deletes.Select(RowOf)]));
        if (deletes is [.., [var oldest, ..]] && oldest.IsSet("Incomplete"))
            io.Error.WriteLine("Warning: The history ends with the last of these deletes, which may have had more keys.");
        return ExitCode.Success;
    }

    private static string[] RowOf(JsonElement[] keys) =>
    [
        Digits(keys[0].Number("ModifyIndex") - 1), OrDash(keys[0].Text("Time")), OrDash(keys[0].Text("By")),
        Digits(keys.Length), Digits(keys.Count(static key => !key.IsSet("Exists"))), keys[0].Text("Key"),
    ];

    private static string Digits(long number) => number.ToString(CultureInfo.InvariantCulture);

    private static string OrDash(string text) => text.Length == 0 ? "-" : text;
}
