using System.Text.Json;
using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;

namespace Praetor.Api.Cli.Commands.Acl.Policies;

/// <summary>acl templated-policy read (acl 11).</summary>
internal sealed class TemplateReadCommand : TemplateCommand
{
    /// <summary>Templates with a variable, an example of its value, and what it means.</summary>
    private static readonly (string Template, string Example, string Meaning)[] s_variables =
    [
        ("builtin/service", "api", "The name of the service."),
        ("builtin/node", "node-1", "The node name."),
        ("builtin/api-gateway", "api-gateway", "The api gateway service name."),
    ];

    private readonly StringFlag _name;

    /// <summary>Declares the flags.</summary>
    public TemplateReadCommand() => _name = Declare(new StringFlag("name", "Name of the templated policy."));

    /// <inheritdoc/>
    public override string Usage => "acl templated-policy read [options]";

    /// <inheritdoc/>
    public override string Description => """
        Prints what a templated policy is for and which variables it has.

            $ consul acl templated-policy read -name "builtin/service"
        """;

    /// <inheritdoc/>
    protected override async Task ShowAsync(AclCall call)
    {
        if (_name.Get(call.Flags) is not { Length: > 0 } name)
            throw new CliFailure("Must specify the -name parameter", hasHelp: true);
        var template = await call.GetAsync(new ApiQuery($"/v1/acl/templated-policy/name/{ApiQuery.EscapePath(name)}"), $"Error reading templated policy \"{name}\"").ConfigureAwait(false);
        Show(call, page => Print(page, template, call.Io.ProgramName), json => Write(json, template));
    }

    private static void Print(AclPage page, JsonElement template, string program)
    {
        string name = template.Text("TemplateName");
        var (_, example, meaning) = Array.Find(s_variables, each => each.Template == name);
        page.LabelWidth = 17;
        page.Field("Name", name);
        page.Field("Description", template.Text("Description"));
        page.Lines(meaning is null ? "Input variables: None" : $"Input variables:\n\tName: String - Required - {meaning}");
        string variable = example is null ? "" : $" -var name:{example}";
        page.Lines($"Example usage:\n\t{program} acl token create -templated-policy {name}{variable}");
        if (!page.WithMeta)
            return;
        if (template.Text("Schema") is { Length: > 0 } schema)
            page.Lines($"Schema:\n{schema}\n");
        page.Lines($"Raw Template:\n{template.Text("Template")}");
    }
}
