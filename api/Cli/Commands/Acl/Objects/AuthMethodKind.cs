using System.Text;
using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Core.Json;

namespace Praetor.Api.Cli.Commands.Acl.Objects;

/// <summary>Auth methods (acl 5.5).</summary>
internal sealed class AuthMethodKind() : AclKind("auth-method", "auth-methods")
{
    /// <inheritdoc/>
    public override string IdField => "Name";

    /// <inheritdoc/>
    public override bool HasId => false;

    /// <inheritdoc/>
    public override bool HasName => true;

    /// <inheritdoc/>
    public override void Write(GoJsonWriter json, JsonElement item, bool isEntry)
    {
        json.TextsIfSet(item, "MaxTokenTTL");
        json.Texts(item, "Name", "Type");
        json.TextsIfSet(item, "DisplayName", "Description", "TokenLocality", "TokenNameFormat");
        if (!isEntry)
        {
            json.Name("Config"u8);
            json.Copy(item.Field("Config"));
        }

        json.Indexes(item);
    }

    /// <inheritdoc/>
    public override void Print(AclPage page, JsonElement item, bool isEntry)
    {
        if (isEntry)
        {
            page.Section($"{item.Text("Name")}:", () =>
            {
                page.Field("Type", item.Text("Type"));
                page.FieldIfSet("DisplayName", item.Text("DisplayName"));
                page.Field("Description", item.Text("Description"));
                page.Meta(item);
            });
            return;
        }

        page.LabelWidth = item.Text("TokenNameFormat").Length > 0 ? 17 : 15;
        page.Field("Name", item.Text("Name"));
        page.Field("Type", item.Text("Type"));
        page.FieldIfSet("DisplayName", item.Text("DisplayName"));
        page.Field("Description", item.Text("Description"));
        page.FieldIfSet("MaxTokenTTL", item.Text("MaxTokenTTL"));
        page.FieldIfSet("TokenLocality", item.Text("TokenLocality"));
        page.FieldIfSet("TokenNameFormat", item.Text("TokenNameFormat"));
        page.Meta(item);
        page.Line("Config:");
        page.Raw(IndentedJson.Format(Encoding.UTF8.GetString(AclJson.Compact(item.Field("Config"))), "  "));
    }
}
