using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Core.Json;

namespace Praetor.Api.Cli.Commands.Acl.Objects;

/// <summary>Roles (acl 5.4).</summary>
internal sealed class RoleKind() : AclKind("role", "roles")
{
    /// <inheritdoc/>
    public override bool HasName => true;

    /// <inheritdoc/>
    public override void Write(GoJsonWriter json, JsonElement item, bool isEntry)
    {
        json.Texts(item, "ID", "Name", "Description");
        AclGrants.Read(item).Write(json);
        json.Hash(item);
        json.Indexes(item);
    }

    /// <inheritdoc/>
    public override void Print(AclPage page, JsonElement item, bool isEntry) => PolicyKind.PrintNamed(page, item, isEntry, () =>
    {
        page.Field("Description", item.Text("Description"));
        page.Meta(item);
        AclGrants.Read(item).Print(page);
    });
}
