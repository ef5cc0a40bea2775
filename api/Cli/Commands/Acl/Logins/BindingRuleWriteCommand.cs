using System.Text.Json;
using Praetor.Api.Cli.Commands.Acl.Objects;
using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;
using Praetor.Core.Json;

namespace Praetor.Api.Cli.Commands.Acl.Logins;

/// <summary>What acl binding-rule create and update share (acl 5.6, 11).</summary>
internal abstract class BindingRuleWriteCommand : AclObjectCommand
{
    private const string TemplatedPolicy = "templated-policy";

    private readonly StringFlag _bindType;
    private readonly StringFlag _bindName;
    private readonly MapFlag _bindVars;
    private readonly StringFlag _selector;
    private readonly StringFlag _description;

    /// <summary>Declares the flags.</summary>
    /// <param name="defaultType">The type if none is given.</param>
    protected BindingRuleWriteCommand(string defaultType = "")
    {
        _bindType = Declare(new StringFlag("bind-type", "What a login grants: service, node, role, policy or "
            + "templated-policy.", unset: defaultType));
        _bindName = Declare(new StringFlag("bind-name", "Name of what a login grants. ${...} stands for a variable of the auth method."));
        _bindVars = Declare(new MapFlag("bind-vars", "Variable name=VALUE of the templated policy. ${...} stands for a variable of the auth method."));
        _selector = Declare(new StringFlag("selector", "Filter expression that a login must match. The default is none: all match."));
        _description = Declare(new StringFlag("description", "What the rule is for."));
    }

    /// <summary>Sends the rule and prints what the agent answers.</summary>
    /// <param name="call">The command.</param>
    /// <param name="stored">The version that it replaces; the default for a new one.</param>
    /// <param name="method">Its auth method.</param>
    /// <param name="current">What stays where no flag is given.</param>
    /// <param name="failure">What stands before the reason if it is refused.</param>
    protected async Task SendAsync(AclCall call, JsonElement stored, string method, JsonElement current, string failure)
    {
        string id = stored.Text("ID");
        string Value(StringFlag flag, string field) => flag.IsSet(call.Flags) || current.ValueKind == JsonValueKind.Undefined ? flag.Get(call.Flags) : current.Text(field);
        string type = Value(_bindType, "BindType");
        if (_bindVars.IsSet(call.Flags) && type != TemplatedPolicy)
            throw new CliFailure($"Cannot specify -bind-vars when -bind-type is not {TemplatedPolicy}");
        string variable = _bindVars.IsSet(call.Flags) ? Variable(call) : type == TemplatedPolicy ? AclTemplateUse.VariableOf(current.Field("BindVars")) : "";
        byte[] body = CompactJson.ObjectBytesOf(json =>
        {
            json.MemberIfNotEmpty("ID"u8, id);
            json.Member("Description"u8, Value(_description, "Description"));
            json.Member("AuthMethod"u8, method);
            json.Member("Selector"u8, Value(_selector, "Selector"));
            json.Member("BindType"u8, type);
            json.Member("BindName"u8, Value(_bindName, "BindName"));
            if (variable.Length > 0)
            {
                json.Name("BindVars"u8);
                AclGrants.WriteVariable(json, variable);
            }
        });
        string path = id.Length == 0 ? AclKind.BindingRule.CreatePath : AclKind.BindingRule.PathOfUpdate(id, stored);
        await PutAsync(call, AclKind.BindingRule, path, body, failure).ConfigureAwait(false);
    }

    private string Variable(AclCall call) => TemplateFlags.ReadVariable([.. _bindVars.Get(call.Flags).Select(static pair => $"{pair.Key}:{pair.Value}")], _bindVars.Name);
}
