using System.Text;
using System.Text.Json;
using Praetor.Api.Cli.Commands.Acl;
using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;
using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Intentions;

namespace Praetor.Api.Cli.Commands.Intentions;

/// <summary>intention create (mesh 13).</summary>
internal sealed class IntentionCreateCommand : ClientCommand
{
    private const string SharedMeta = "once the UI or a config entry has written to a destination, its intentions share their metadata. "
        + "Leave out -meta (Meta in a file), or set Meta in the destination's service-intentions entry with 'consul config write'";

    private readonly BoolFlag _allow;
    private readonly BoolFlag _deny;
    private readonly BoolFlag _file;
    private readonly MapFlag _meta;
    private readonly BoolFlag _replace;

    /// <summary>Declares the flags.</summary>
    public IntentionCreateCommand() : base(ClientFlagGroups.Server | ClientFlagGroups.Namespace)
    {
        _allow = Declare(new BoolFlag("allow", "Allows the calls. This is the default."));
        _deny = Declare(new BoolFlag("deny", "Denies the calls."));
        _file = Declare(new BoolFlag("file", "Reads the intentions from the files that the arguments name, one JSON object each."));
        _meta = Declare(new MapFlag("meta", "Metadata key=value of the intention. May be given several times."));
        _replace = Declare(new BoolFlag("replace", "Replaces an existing intention of the same services."));
    }

    /// <inheritdoc/>
    public override string Usage => "intention create [options] SRC DST";

    /// <inheritdoc/>
    public override string Description => """
        Creates an intention: whether a service may call another one. An asterisk stands for any service.

            $ consul intention create -allow web db

        Nothing else may call db:

            $ consul intention create -deny '*' db

        From files:

            $ consul intention create -file web-db.json
        """;

    /// <inheritdoc/>
    public override async Task<int> RunAsync(CliCall call, CancellationToken cancellation)
    {
        if (_allow.Get(call.Flags) && _deny.Get(call.Flags))
            return call.Io.Fail("Only one of -allow or -deny may be specified.");
        if (_allow.IsSet(call.Flags) && !_allow.Get(call.Flags) && !_deny.Get(call.Flags) && !_file.Get(call.Flags))
            return call.Io.Fail("-allow=false does not deny the calls. Use -deny.");
        call.NoEffect(_file.Get(call.Flags), " with -file: the file decides", _allow, _deny, _meta);
        if (Read(call, out List<Wanted> intentions) is { } error)
            return call.Io.Fail(error);
        if (intentions.Count == 0)
            call.Warn("no file is named, so nothing is done");
        using ConsulClient client = Connect(call);
        foreach (Wanted intention in intentions)
        {
            if (await SetAsync(call, client, intention, cancellation).ConfigureAwait(false) is { } failure)
                return call.Io.Fail(failure);
        }

        return ExitCode.Success;
    }

    /// <summary>Makes the intentions from arguments or files. Returns what is wrong with them, or null.</summary>
    private string? Read(CliCall call, out List<Wanted> intentions)
    {
        intentions = [];
        if (!_file.Get(call.Flags))
        {
            if (call.Arguments is not [var source, var destination])
                return "Error: Must specify two arguments: source and destination";
            intentions.Add(new(NameOf(source), NameOf(destination), ActionOf(call), BodyOf(call, source, destination)));
            return null;
        }

        foreach (string name in call.Arguments)
        {
            try
            {
                using JsonDocument file = JsonDocument.Parse(File.ReadAllBytes(call.Io.PathOf(name)));
                JsonElement read = file.RootElement;
                intentions.Add(new(IntentionCommands.SourceOf(read), IntentionCommands.DestinationOf(read), read.Text("Action"),
                    Encoding.UTF8.GetBytes(read.GetRawText())));
                if (read.Field("Permissions").Elements().Any())
                    return $"cannot create L7 intention from file {GoQuote.Quote(name)} using this CLI; use 'consul config write' instead";
            }
            catch (Exception unreadable) when (GoFile.IsFailure(unreadable) || unreadable is JsonException)
            {
                return $"Error: {name}: {unreadable.Message}";
            }
        }

        return null;
    }

    private static string NameOf(string argument) =>
        argument.Split('/', 3) is [.., var scope, var name] ? IntentionCommands.NameOf(scope, name) : argument;

    private string ActionOf(CliCall call) => _deny.Get(call.Flags) ? "deny" : "allow";

    private byte[] BodyOf(CliCall call, string source, string destination) => CompactJson.ObjectBytesOf(json =>
    {
        WriteName(json, "Source", source);
        WriteName(json, "Destination", destination);
        json.Member("SourceType"u8, "consul");
        json.Member("Action"u8, ActionOf(call));
        if (_meta.Get(call.Flags) is { Count: > 0 } meta)
        {
            json.Name("Meta"u8);
            json.StringMap(meta);
        }
    });

    /// <summary>A name may have a namespace in front, and before that a partition.</summary>
    private static void WriteName(GoJsonWriter json, string end, string text)
    {
        string[] parts = text.Split('/', 3);
        if (parts.Length > 2)
            json.TextMember($"{end}Partition", parts[0]);
        if (parts.Length > 1)
            json.TextMember($"{end}NS", parts[^2]);
        json.TextMember($"{end}Name", parts[^1]);
    }

    /// <summary>Creates or replaces an intention. Returns the error, or null.</summary>
    private async Task<string?> SetAsync(CliCall call, ConsulClient client, Wanted intention, CancellationToken cancellation)
    {
        (string source, string destination, string action, byte[] body) = intention;
        string shown = $"{source} => {destination} ({action})";
        if (_replace.Get(call.Flags))
        {
            ApiAnswer found = await client.GetAsync(IntentionCommands.Exact(source, destination), cancellation).ConfigureAwait(false);
            if (!found.IsNotFound)
            {
                using var stored = found.ReadJson(out string? error);
                // Only intentions of the deprecated endpoints have an id.
                if (stored is not null)
                {
                    string id = stored.RootElement.Text("ID");
                    ApiQuery query = id.Length > 0 ? IntentionCommands.Query([id])! : IntentionCommands.Exact(source, destination);
                    error = await PutAsync(client, query, body, cancellation).ConfigureAwait(false);
                }

                return error is null ? null : $"Error replacing intention {GoQuote.Quote(shown)}: {error}";
            }
        }

        ApiAnswer created = await client.SendAsync(HttpMethod.Post, new ApiQuery(IntentionCommands.Path), body, cancellation).ConfigureAwait(false);
        string? refusal = created.Error;
        // Once the UI or a config entry has written to a destination, its intentions have no ids.
        if (refusal?.Contains(IntentionEdits.NeedsNames, StringComparison.Ordinal) == true)
            refusal = await CreateByNamesAsync(client, source, destination, body, cancellation).ConfigureAwait(false);
        if (refusal is not null)
            return $"Error creating intention {GoQuote.Quote(shown)}: {refusal}";
        call.Io.Out.WriteLine($"Created: {shown}");
        return null;
    }

    private static async Task<string?> CreateByNamesAsync(
        ConsulClient client, string source, string destination, byte[] body, CancellationToken cancellation)
    {
        ApiQuery exact = IntentionCommands.Exact(source, destination);
        ApiAnswer found = await client.GetAsync(exact, cancellation).ConfigureAwait(false);
        return found.IsNotFound ? await PutAsync(client, exact, body, cancellation).ConfigureAwait(false)
            : found.Error ?? "it exists already; -replace changes it";
    }

    /// <summary>Returns the error, or null.</summary>
    private static async Task<string?> PutAsync(ConsulClient client, ApiQuery query, byte[] body, CancellationToken cancellation)
    {
        string? error = (await client.PutAsync(query, body, cancellation).ConfigureAwait(false)).Error;
        return error?.Contains(IntentionEdits.NoMeta, StringComparison.Ordinal) == true ? SharedMeta : error;
    }

    private sealed record Wanted(string Source, string Destination, string Action, byte[] Body);
}
