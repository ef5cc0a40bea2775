using Praetor.Api.Cli.Commands.Acl.Objects;
using Praetor.Api.Cli.Flags;
using Praetor.Core.Hcl;

namespace Praetor.Api.Cli.Commands.Acl;

/// <summary>The flags for templated policies: one with its variable, or a file with several (acl 11).</summary>
internal sealed class TemplateFlags
{
    private const string BlockName = "TemplatedPolicy";
    private const string VariableName = "name";

    private readonly string _name;
    private readonly string _owner;
    private readonly StringFlag _template;
    private readonly StringFlag _file;
    private readonly ListFlag _variables;

    /// <summary>Declares the two flags.</summary>
    /// <param name="declare">Takes each flag.</param>
    /// <param name="owner">What they are for, such as a token.</param>
    /// <param name="variables">The flag for variables, which several sets can share.</param>
    /// <param name="prefix">Begins their names.</param>
    public TemplateFlags(Action<CliFlag> declare, AclKind owner, ListFlag variables, string prefix = "")
    {
        (_owner, _variables, _name) = (owner.Noun, variables, prefix + "templated-policy");
        string aim = prefix == "replace-" ? $"that the {_owner} gets in place of those it has" : $"that the {_owner} gets";
        declare(_template = new StringFlag(_name, $"Name of a templated policy {aim}. Set its variable with -var."));
        declare(_file = new StringFlag(_name + "-file", $"File with templated policies {aim}, such as: TemplatedPolicy \"builtin/service\" {{ Name = \"web\" }}"));
    }

    /// <summary>The flag for variables.</summary>
    public static ListFlag Variables() => new("var", "Variable of the templated policy, as name:VALUE.");

    /// <summary>Warns of -var unless one of the groups that share it names a templated policy.</summary>
    public static void WarnOfVariables(AclCall call, params TemplateFlags[] groups) => call.Line.NoEffect(
        Array.TrueForAll(groups, group => group._template.Get(call.Flags).Length == 0),
        $" without -{string.Join(" or -", Array.ConvertAll(groups, static group => group._name))}", groups[0]._variables);

    /// <summary>Reads them.</summary>
    public IReadOnlyList<AclTemplateUse> Read(AclCall call)
    {
        string template = _template.Get(call.Flags);
        string file = _file.Get(call.Flags);
        if (template.Length > 0 && file.Length > 0)
        {
            throw new CliFailure(
                $"Cannot combine the use of {_name} flag with {_name}-file. To create a {_owner} with a single templated policy and simple use case, use -{_name}. "
                + $"For multiple templated policies and more complicated use cases, use -{_name}-file");
        }

        if (file.Length > 0)
            return ReadFile(file, call.Line);
        return template.Length > 0 ? [new AclTemplateUse(template, ReadVariable(_variables.Get(call.Flags)), [])] : [];
    }

    /// <summary>The value of the only variable that templated policies have; empty if it is not given.</summary>
    public static string ReadVariable(IReadOnlyList<string> variables, string flag = "var")
    {
        string value = "";
        foreach (string variable in variables)
        {
            value = variable.Split(':', 2) is [var name, var given] && name.Equals(VariableName, StringComparison.OrdinalIgnoreCase)
                ? given
                : throw new CliFailure($"Invalid -{flag} \"{variable}\": the variable of a templated policy is called {VariableName}");
        }

        return value;
    }

    /// <summary>Reads the templated policies of a file.</summary>
    public static IReadOnlyList<AclTemplateUse> ReadFile(string path, CliCall call)
    {
        if (GoFile.TryReadText(path, out string text) is { } unreadable)
            throw new CliFailure($"Error loading templated policies: {unreadable}");
        foreach (string loss in HclLosses.In(text).Concat(HclLosses.ReplacedIn(text)))
            call.Warn($"{path}: {loss}");
        try
        {
            return [.. HclParser.Parse(text).Items.Select(ReadBlock)];
        }
        catch (HclException wrong)
        {
            throw new CliFailure($"Error loading templated policies: {path}: {wrong.Message}");
        }
    }

    private static AclTemplateUse ReadBlock(HclItem item)
    {
        if (item is not { Keys: [{ Value: BlockName }, var template], Value: HclObject block })
            throw new HclException(item.Keys[0].Position, $"expected {BlockName} \"NAME\" {{ ... }}");
        string variable = "";
        string[] datacenters = [];
        foreach (HclItem field in block.Items)
        {
            switch (field)
            {
                case { Keys: [var key], Value: HclString value } when key.Value.Equals(VariableName, StringComparison.OrdinalIgnoreCase):
                    variable = value.Value;
                    break;
                case { Keys: [{ Value: "Datacenters" }], Value: HclList list }:
                    datacenters = [.. datacenters, .. list.Items.OfType<HclString>().Select(static each => each.Value)];
                    break;
                default:
                    throw new HclException(field.Keys[0].Position, $"unknown field {field.Keys[0].Value}: a templated policy has Name and Datacenters");
            }
        }

        return new AclTemplateUse(template.Value, variable, datacenters);
    }
}
