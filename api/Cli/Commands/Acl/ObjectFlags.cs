using System.Text.Json;
using Praetor.Api.Cli.Commands.Acl.Objects;
using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;

namespace Praetor.Api.Cli.Commands.Acl;

/// <summary>The flags that name an object, -id and -name, and how it is found by them (acl 11).</summary>
internal sealed class ObjectFlags
{
    private readonly AclKind _kind;
    private readonly bool _renames;
    private readonly StringFlag? _id;
    private readonly StringFlag? _name;

    /// <summary>Declares those that the kind has.</summary>
    public ObjectFlags(Action<CliFlag> declare, AclKind kind, string? nameHelp = null)
    {
        _kind = kind;
        _renames = nameHelp is not null;
        if (kind.HasId)
            declare(_id = IdFlag(kind));
        if (kind.HasName)
            declare(_name = new StringFlag("name", nameHelp ?? $"Name of the {kind.Noun}."));
    }

    /// <summary>The flag for an id or a beginning of it.</summary>
    public static StringFlag IdFlag(AclKind kind) => new("id", $"Id of the {kind.Noun}, or a unique prefix of it.");

    /// <summary>The value of -name; empty if it is not given.</summary>
    public string GivenName(AclCall call) => _name?.Get(call.Flags) ?? "";

    /// <summary>Reads the object; ends the command if it is not there.</summary>
    /// <param name="call">The command.</param>
    /// <param name="verb">What the command does, for texts such as <c>Error reading</c>.</param>
    public async Task<JsonElement> ReadAsync(AclCall call, string verb)
    {
        if (_id?.Get(call.Flags) is { Length: > 0 } given)
        {
            string id = await ResolveGivenAsync(call, given).ConfigureAwait(false);
            return await ReadAsync(call, _kind, id, verb).ConfigureAwait(false);
        }

        string name = Name(call);
        string failure = $"Error {verb} {_kind.Noun} {(_kind == AclKind.Policy ? $"\"name:{name}\"" : $"\"{name}\"")}";
        return await call.FindAsync(new ApiQuery(_kind.PathOfName(name)), failure).ConfigureAwait(false)
            ?? throw new CliFailure(_kind == AclKind.Policy ? $"Error policy not found: {name}"
                : $"{_kind.Title} not found with name \"{name}\"");
    }

    /// <summary>What identifies the object in paths.</summary>
    public async Task<string> FindIdAsync(AclCall call, string verb)
    {
        if (_id?.Get(call.Flags) is { Length: > 0 } given)
            return await ResolveGivenAsync(call, given).ConfigureAwait(false);
        return _kind.HasId ? (await ReadAsync(call, verb).ConfigureAwait(false)).Text(_kind.IdField) : Name(call);
    }

    /// <summary>The whole id for a beginning of one.</summary>
    public static Task<string> ResolveAsync(AclCall call, AclKind kind, string id) => kind.ResolveAsync(call, id, $"Error determining {kind.Noun} ID");

    /// <summary>Reads the object with an id.</summary>
    public static async Task<JsonElement> ReadAsync(AclCall call, AclKind kind, string id, string verb)
    {
        var query = new ApiQuery(kind.PathOf(id));
        // Policies tell the agent's own text.
        return kind == AclKind.Policy
            ? await call.GetAsync(query, $"Error {verb} policy \"id:{id}\"").ConfigureAwait(false)
            : await call.FindAsync(query, $"Error {verb} {kind.Noun} \"{id}\"").ConfigureAwait(false)
                ?? throw new CliFailure($"{kind.Title} not found with ID \"{id}\"");
    }

    private Task<string> ResolveGivenAsync(AclCall call, string id)
    {
        if (_name is not null)
            call.Line.NoEffect(!_renames, " beside -id", _name);
        return ResolveAsync(call, _kind, id);
    }

    private string Name(AclCall call) => GivenName(call) is { Length: > 0 } name ? name : throw new CliFailure(
        _id is null ? "Must specify the -name parameter" : _name is null ? "Must specify the -id parameter" : "Must specify either the -id or -name parameters");
}
