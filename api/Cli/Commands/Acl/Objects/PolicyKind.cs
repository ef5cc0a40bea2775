using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Core.Acl;
using Praetor.Core.Json;

namespace Praetor.Api.Cli.Commands.Acl.Objects;

/// <summary>Policies (acl 5.3).</summary>
internal sealed class PolicyKind() : AclKind("policy", "policies")
{
    /// <inheritdoc/>
    public override bool HasName => true;

    /// <inheritdoc/>
    public override void Write(GoJsonWriter json, JsonElement item, bool isEntry)
    {
        json.Texts(item, "ID", "Name", "Description");
        if (!isEntry)
            json.Texts(item, "Rules");
        json.Name("Datacenters"u8);
        json.StringList(item.Field("Datacenters").ValueKind == JsonValueKind.Array ? item.Strings("Datacenters") : null);
        json.Hash(item);
        json.Indexes(item);
    }

    /// <inheritdoc/>
    public override void Print(AclPage page, JsonElement item, bool isEntry)
    {
        void Rest()
        {
            page.Field("Description", item.Text("Description"));
            page.Field("Datacenters", string.Join(", ", item.Strings("Datacenters")));
            page.Meta(item);
        }

        PrintNamed(page, item, isEntry, Rest);
        if (isEntry)
            return;
        page.Line("Rules:");
        page.Raw(item.Text("Rules"));
    }

    /// <summary>Id and name, then the rest; in a list the name is the title.</summary>
    public static void PrintNamed(AclPage page, JsonElement item, bool isEntry, Action printRest)
    {
        if (isEntry)
        {
            page.Section($"{item.Text("Name")}:", () =>
            {
                page.Field("ID", item.Text("ID"));
                printRest();
            });
            return;
        }

        page.Field("ID", item.Text("ID"));
        page.Field("Name", item.Text("Name"));
        printRest();
    }

    /// <inheritdoc/>
    protected override string? BuiltInId(string name) =>
        Array.Find([AclBuiltIn.GlobalManagement, AclBuiltIn.GlobalReadOnly], policy => policy.Name == name)?.Id;
}
