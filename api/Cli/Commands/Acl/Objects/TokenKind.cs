using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Core.Acl;
using Praetor.Core.Json;

namespace Praetor.Api.Cli.Commands.Acl.Objects;

/// <summary>Tokens (acl 5.2).</summary>
internal sealed class TokenKind() : AclKind("token", "tokens")
{
    private const string NoTime = "0001-01-01T00:00:00Z";

    /// <inheritdoc/>
    public override string IdField => "AccessorID";

    /// <inheritdoc/>
    public override void Write(GoJsonWriter json, JsonElement item, bool isEntry)
    {
        json.Indexes(item);
        json.Texts(item, "AccessorID", "SecretID");
        json.TextsIfSet(item, "Name");
        json.Texts(item, "Description");
        AclGrants.Read(item).Write(json);
        json.Member("Local"u8, item.IsSet("Local"));
        json.TextsIfSet(item, "AuthMethod", "ExpirationTime");
        json.Member("CreateTime"u8, CreateTime(item));
        json.Hash(item);
    }

    /// <inheritdoc/>
    public override void Print(AclPage page, JsonElement item, bool isEntry)
    {
        if (!page.IsEmpty)
            page.Line();
        PrintFields(page, item);
        AclGrants.Read(item).Print(page);
    }

    /// <summary>What stands before the links.</summary>
    public static void PrintFields(AclPage page, JsonElement item)
    {
        page.LabelWidth = 18;
        page.Field("AccessorID", item.Text("AccessorID"));
        page.Field("SecretID", item.Text("SecretID"));
        page.FieldIfSet("Name", item.Text("Name"));
        page.Field("Description", item.Text("Description"));
        page.Field("Local", item.IsSet("Local") ? "true" : "false");
        if (item.Text("AuthMethod") is { Length: > 0 } method)
            page.Field("Auth Method", $"{method} (Namespace: )");
        page.Field("Create Time", GoTime(CreateTime(item)));
        page.FieldIfSet("Expiration Time", GoTime(item.Text("ExpirationTime")));
        page.Meta(item);
    }

    /// <inheritdoc/>
    /// <remarks>More than the first group of a UUID may be a secret that was given by mistake.</remarks>
    public override string Shown(string id) => id.Length <= 8 || id == AclBuiltIn.AnonymousAccessor ? id : "<hidden>";

    /// <inheritdoc/>
    protected override string? BuiltInId(string name) => name == AclBuiltIn.AnonymousSecret ? AclBuiltIn.AnonymousAccessor : null;

    private static string CreateTime(JsonElement item) => item.Text("CreateTime") is { Length: > 0 } time ? time : NoTime;

    /// <summary>A time in UTC as Go prints it: <c>2020-05-22 18:52:31.5 +0000 UTC</c>. Its fraction can be finer than a tick, so that the text is kept.</summary>
    private static string GoTime(string time) => time.EndsWith('Z') ? $"{time[..^1].Replace('T', ' ')} +0000 UTC" : time;
}
