using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Core.Json;

namespace Praetor.Api.Cli.Commands.Kv;

/// <summary>kv export (cli 8.10).</summary>
internal sealed class KvExportCommand() : ClientCommand(ClientFlagGroups.Server | ClientFlagGroups.Namespace)
{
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
        var prefix = KvCommands.WithoutLeadingSlash(call.Arguments is [var first, ..] ? first : "");
        var answer = await client.GetAsync(new ApiQuery(KvCommands.ReadPathOf(prefix)).WithFlag("recurse").WithFlag("stale", Client.IsStale(call.Flags)), cancellation).ConfigureAwait(false);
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
        return ExitCode.Success;
    }
}
