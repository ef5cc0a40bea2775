using System.Globalization;
using System.Text.Json;
using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;
using Praetor.Core.Json;

namespace Praetor.Api.Cli.Commands.Kv;

/// <summary>kv export (cli 8.10).</summary>
internal sealed class KvExportCommand : ClientCommand
{
    private readonly UintFlag _at;

    /// <summary>Declares the flags.</summary>
    public KvExportCommand() : base(ClientFlagGroups.Server | ClientFlagGroups.Namespace) =>
        _at = Declare(new UintFlag("at", "Prints the entries as they were at this index. \"kv history\" has the indexes before deletes."));

    /// <inheritdoc/>
    public override string Usage => "kv export [options] [PREFIX]";

    /// <inheritdoc/>
    public override string Description => """
        Prints all entries below a prefix as JSON, for "kv import".

            $ consul kv export vault

        Without a prefix it is the whole store.
        """;

    /// <inheritdoc/>
    public override async Task<int> RunAsync(CliCall call, CancellationToken cancellation)
    {
        var io = call.Io;
        call.RequireAtMost(1, "Error! ");
        using var client = Connect(call);
        var at = _at.IsSet(call.Flags) ? _at.Get(call.Flags).ToString(CultureInfo.InvariantCulture) : null;
        var prefix = KvCommands.WithoutLeadingSlash(call.Arguments is [var first, ..] ? first : "");
        var query = new ApiQuery(KvCommands.ReadPathOf(prefix)).WithFlag("recurse").WithOptional("at", at)
            .WithFlag("partial", at is not null);
        var answer = await client.GetAsync(query.WithFlag("stale", Client.IsStale(call.Flags)), cancellation).ConfigureAwait(false);
        using var json = answer.IsNotFound ? null : answer.RequireJson("Error querying Consul agent");
        if (json is { RootElement.ValueKind: not JsonValueKind.Array })
            return io.Fail("Error querying Consul agent: the answer is no list of keys");
        await HiddenRows.Keys(prefix).NoteAsync(call, client, answer, cancellation).ConfigureAwait(false);
        var pairs = json is null ? [] : KvPair.ReadList(json.RootElement);
        io.Out.WriteExactLine(IndentedJson.Format(CompactJson.Of(writer => writer.ObjectList(pairs, pair =>
        {
            writer.Member("key"u8, pair.Key);
            writer.Name("flags"u8);
            writer.Raw(System.Text.Encoding.ASCII.GetBytes(pair.Flags));
            writer.Member("value"u8, Convert.ToBase64String(pair.Value));
        })), "\t"));
        if (answer.IsIncomplete)
            io.Error.WriteLine($"Warning: This export may be incomplete: the history may have lost keys of index {at}. Check a backup.");
        return ExitCode.Success;
    }
}
