using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;
using Praetor.Core.Codec;
using Praetor.Core.Json;

namespace Praetor.Api.Cli.Commands.Kv;

/// <summary>kv import (cli 8.10).</summary>
internal sealed class KvImportCommand : ClientCommand
{
    private readonly BoolFlag _createOnly;
    private readonly StringFlag _prefix;

    /// <summary>Declares the flags.</summary>
    public KvImportCommand() : base(ClientFlagGroups.Server | ClientFlagGroups.Namespace)
    {
        _createOnly = Declare(new BoolFlag("create-only", "Skips the keys that exist, which are otherwise overwritten."));
        _prefix = Declare(new StringFlag("prefix", "Put before each key."));
    }

    /// <inheritdoc/>
    public override string Usage => "kv import [DATA]";

    /// <inheritdoc/>
    public override string Description => """
        Writes entries that "kv export" printed: from a file, from standard input, or from the command line.

            $ consul kv import @values.json
            $ cat values.json | consul kv import -
        """;

    /// <inheritdoc/>
    public override async Task<int> RunAsync(CliCall call, CancellationToken cancellation)
    {
        var io = call.Io;
        call.RequireAtMost(1, "Error! ");
        if (call.Arguments.Count == 0)
            return io.Fail("Error! Missing DATA argument");
        if (call.Arguments[0].Length == 0)
            return io.Fail("Error! Empty DATA argument");
        var data = TextArgument.Read(call.Arguments[0], io, "Error! ");
        using var client = Connect(call);
        var entries = Read(data, call);
        if (entries.Count == 0)
            call.Warn("the data has no keys, so nothing is done");
        int done = 0;
        using var progress = new Progress(call.Io, () => $"Importing: {done} of {entries.Count} keys");
        bool createOnly = _createOnly.Get(call.Flags);
        int skipped = 0;
        foreach (var (key, flags, value) in entries)
        {
            if (GoBase64.TryDecodeText(value) is not { } bytes)
                throw new CliFailure($"Error base 64 decoding value for key {key}: illegal base64 data");
            var target = KvCommands.Join(_prefix.Get(call.Flags), key);
            var query = new ApiQuery(KvCommands.PathOf(target)).WithOptional("cas", createOnly ? "0" : null);
            if (flags != 0)
                query.With("flags", flags.ToString(System.Globalization.CultureInfo.InvariantCulture));
            var answer = await client.PutAsync(query, bytes, cancellation).ConfigureAwait(false);
            answer.Require($"Error! Failed writing data for key {target}");
            done++;
            bool isSkipped = createOnly && !answer.IsTrue;
            if (isSkipped)
                skipped++;
            progress.WriteLine(isSkipped ? $"Skipped: {target}" : $"Imported: {target}");
        }

        progress.Dispose();
        if (skipped > 0)
            io.Error.WriteLine($"Keys that exist were left as they are: {skipped} of {entries.Count}");
        return ExitCode.Success;
    }

    private static List<(string Key, ulong Flags, string Value)> Read(string data, CliCall call)
    {
        List<(string Key, ulong Flags, string Value)> entries = [];
        try
        {
            var json = TextArgument.OpenJson(data, call);
            if (!json.BeginArray("[]*kv.Entry"))
                return entries;
            while (json.NextElement())
            {
                (string Key, ulong Flags, string Value) entry = ("", 0, "");
                if (!json.BeginObject())
                    continue;
                while (json.NextField(out var name))
                {
                    switch (name)
                    {
                        case "key":
                            entry.Key = json.ReadString();
                            break;
                        case "flags":
                            entry.Flags = json.ReadULong();
                            break;
                        case "value":
                            entry.Value = json.ReadString();
                            break;
                        // An answer of the HTTP API has these, and no write can set them.
                        case "createindex" or "modifyindex" or "lockindex":
                            json.SkipValue();
                            break;
                        default:
                            call.Warn($"the field {GoQuote.Quote(json.FieldName)} is ignored: only key, flags and value are imported");
                            json.SkipValue();
                            break;
                    }
                }

                entries.Add(entry);
            }

            return entries;
        }
        catch (GoJsonException malformed)
        {
            throw new CliFailure($"Cannot unmarshal data: {malformed.FileText}");
        }
    }
}
