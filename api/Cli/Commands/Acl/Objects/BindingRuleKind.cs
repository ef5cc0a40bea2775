using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Core.Json;

namespace Praetor.Api.Cli.Commands.Acl.Objects;

/// <summary>Binding rules (acl 5.6).</summary>
internal sealed class BindingRuleKind() : AclKind("binding-rule", "binding-rules")
{
    /// <inheritdoc/>
    protected override string ShortNoun => "rule";

    /// <inheritdoc/>
    public override void Write(GoJsonWriter json, JsonElement item, bool isEntry)
    {
        json.Texts(item, "ID", "Description", "AuthMethod", "Selector", "BindType", "BindName");
        if (item.Field("BindVars").ValueKind == JsonValueKind.Object)
        {
            json.Name("BindVars"u8);
            json.BeginObject();
            json.Member("Name"u8, AclTemplateUse.VariableOf(item.Field("BindVars")));
            json.EndObject();
        }

        json.Indexes(item);
    }

    /// <inheritdoc/>
    public override void Print(AclPage page, JsonElement item, bool isEntry)
    {
        if (isEntry)
        {
            page.Section($"{item.Text("ID")}:", () => PrintFields(page, item, "   "));
            return;
        }

        page.Field("ID", item.Text("ID"));
        PrintFields(page, item, "     ");
    }

    /// <inheritdoc/>
    protected override string NoSuchId(string id) => $"no such rule ID with prefix: {id}: ACL not found";

    private static void PrintFields(AclPage page, JsonElement item, string variableIndent)
    {
        page.Field("AuthMethod", item.Text("AuthMethod"));
        page.Field("Description", item.Text("Description"));
        page.Field("BindType", item.Text("BindType"));
        page.Field("BindName", item.Text("BindName"));
        if (AclTemplateUse.VariableOf(item.Field("BindVars")) is { Length: > 0 } variable)
        {
            page.Field("BindVars", "");
            page.Line($"{variableIndent}- Name: {variable}");
        }

        page.Field("Selector", item.Text("Selector"));
        page.Meta(item);
    }
}
