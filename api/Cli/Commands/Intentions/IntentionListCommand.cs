using Praetor.Api.Client;

namespace Praetor.Api.Cli.Commands.Intentions;

/// <summary>intention list (mesh 13).</summary>
internal sealed class IntentionListCommand() : ClientCommand(ClientFlagGroups.Server | ClientFlagGroups.Namespace)
{
    private static readonly string[] s_header = ["ID", "Source", "Action", "Destination", "Precedence"];

    /// <inheritdoc/>
    public override string Usage => "intention list [options]";

    /// <inheritdoc/>
    public override string Description => """
        Lists all intentions in the order in which they are tried.

            $ consul intention list
        """;

    /// <inheritdoc/>
    public override async Task<int> RunAsync(CliCall call, CancellationToken cancellation)
    {
        call.RequireAtMost(0);
        using ConsulClient client = Connect(call);
        ApiAnswer answer = await client.GetAsync(new ApiQuery(IntentionCommands.Path).WithFlag("stale", Client.IsStale(call.Flags)), cancellation).ConfigureAwait(false);
        await new HiddenRows("intention", ["intention"]).NoteAsync(call, client, answer, cancellation).ConfigureAwait(false);
        using var json = answer.RequireJson("Failed to retrieve the intentions list");
        List<string[]> rows = [s_header];
        foreach (var each in json.RootElement.Elements())
            rows.Add([each.Text("ID"), IntentionCommands.SourceOf(each), IntentionCommands.EffectOf(each), IntentionCommands.DestinationOf(each), each.Text("Precedence")]);
        if (rows.Count > 1)
        {
            call.Io.Out.Write(ColumnTable.Format(rows));
            return ExitCode.Success;
        }

        call.Io.Error.WriteLine("There are no intentions.");
        return ExitCode.Special;
    }
}
