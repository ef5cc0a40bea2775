using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Core.Json;

namespace Praetor.Api.Cli.Commands.Acl.Objects;

/// <summary>A kind of objects: where they are, how they are found and how they are printed (acl 11).</summary>
/// <param name="word">Name on the command line and in paths.</param>
/// <param name="listWord">Name of their list in paths.</param>
internal abstract class AclKind(string word, string listWord)
{
    private const int IdLength = 36;

    /// <summary>Tokens.</summary>
    public static AclKind Token { get; } = new TokenKind();

    /// <summary>Policies.</summary>
    public static AclKind Policy { get; } = new PolicyKind();

    /// <summary>Roles.</summary>
    public static AclKind Role { get; } = new RoleKind();

    /// <summary>Auth methods.</summary>
    public static AclKind AuthMethod { get; } = new AuthMethodKind();

    /// <summary>Binding rules.</summary>
    public static AclKind BindingRule { get; } = new BindingRuleKind();

    /// <summary>Name on the command line and in paths, such as <c>auth-method</c>.</summary>
    public string Word => word;

    /// <summary>Name in texts, such as <c>auth method</c>.</summary>
    public string Noun => word.Replace('-', ' ');

    /// <summary>The same at the beginning of a sentence.</summary>
    public string Title => char.ToUpperInvariant(word[0]) + Noun[1..];

    /// <summary>With its article.</summary>
    public string ANoun => (word[0] == 'a' ? "an " : "a ") + Noun;

    /// <summary>Where all of them are.</summary>
    public string ListPath => $"/v1/acl/{listWord}";

    /// <summary>Where a new one is sent.</summary>
    public string CreatePath => $"/v1/acl/{word}";

    /// <summary>The field that identifies one.</summary>
    public virtual string IdField => "ID";

    /// <summary>Whether they have ids that the server makes.</summary>
    public virtual bool HasId => true;

    /// <summary>Whether they can be found by name.</summary>
    public virtual bool HasName => false;

    /// <summary>Whether secondary datacenters have copies of those of the primary.</summary>
    public bool IsReplicated => this == Token || this == Policy || this == Role;

    /// <summary>Where an update of this version of an object is sent. The server refuses it if there is a newer one.</summary>
    public string PathOfUpdate(string id, JsonElement stored) =>
        new ApiQuery(PathOf(id)).WithOptional("cas", stored.Text("ModifyIndex")).ToString();

    /// <summary>Where one is.</summary>
    public string PathOf(string id) => $"{CreatePath}/{Uri.EscapeDataString(id)}";

    /// <summary>Where one is, by name.</summary>
    public string PathOfName(string name) => HasId ? $"{CreatePath}/name/{Uri.EscapeDataString(name)}" : PathOf(name);

    /// <summary>Writes the members of one as JSON, without the braces.</summary>
    /// <param name="json">Where to.</param>
    /// <param name="item">The object as the agent answered it.</param>
    /// <param name="isEntry">Whether it is an entry of a list, which has fewer fields.</param>
    public abstract void Write(GoJsonWriter json, JsonElement item, bool isEntry);

    /// <summary>Writes one for people.</summary>
    public abstract void Print(AclPage page, JsonElement item, bool isEntry);

    /// <summary>The whole id for a unique beginning of one.</summary>
    /// <param name="call">The command.</param>
    /// <param name="id">36 characters are taken as they are.</param>
    /// <param name="failure">What stands before the reason if there is not exactly one.</param>
    public async Task<string> ResolveAsync(AclCall call, string id, string failure)
    {
        if (id.Length == IdLength)
            return id;
        if (BuiltInId(id) is { } known)
            return known;
        var list = await call.GetAsync(new ApiQuery(ListPath), failure).ConfigureAwait(false);
        string[] found = [.. list.Elements().Select(item => item.Text(IdField)).Where(each => each.StartsWith(id, StringComparison.Ordinal))];
        return found.Length == 1 ? found[0]
            : throw new CliFailure($"{failure}: {(found.Length == 0 ? NoSuchId(id) : $"Partial {ShortNoun} ID is not unique")}");
    }

    /// <summary>An id that the user has given, as error texts repeat it.</summary>
    public virtual string Shown(string id) => id;

    /// <summary>Name in texts about ids.</summary>
    protected virtual string ShortNoun => Noun;

    /// <summary>The id of an object that is there from the beginning; null if it is none.</summary>
    protected virtual string? BuiltInId(string name) => null;

    /// <summary>The refusal of a beginning that no id has.</summary>
    protected virtual string NoSuchId(string id) => $"No such {ShortNoun} ID with prefix: {Shown(id)}";
}
