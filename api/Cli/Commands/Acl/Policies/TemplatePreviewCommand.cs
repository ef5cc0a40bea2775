using Praetor.Api.Cli.Commands.Acl.Objects;
using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;
using Praetor.Core.Json;

namespace Praetor.Api.Cli.Commands.Acl.Policies;

/// <summary>acl templated-policy preview (acl 11).</summary>
internal sealed class TemplatePreviewCommand : TemplateCommand
{
    private const string OnlyOne = "Can only preview a single templated policy at a time.";

    private readonly StringFlag _name;
    private readonly StringFlag _file;
    private readonly ListFlag _variables;

    /// <summary>Declares the flags.</summary>
    public TemplatePreviewCommand()
    {
        _name = Declare(new StringFlag("name", "Name of the templated policy. Set its variable with -var."));
        _file = Declare(new StringFlag("file", "File with a templated policy, such as: TemplatedPolicy \"builtin/service\" { Name = \"web\" }"));
        _variables = Declare(TemplateFlags.Variables());
    }

    /// <inheritdoc/>
    public override string Usage => "acl templated-policy preview [options]";

    /// <inheritdoc/>
    public override string Description => """
        Prints the policy that a templated policy gives.

            $ consul acl templated-policy preview -name "builtin/service" -var "name:api"
        """;

    /// <inheritdoc/>
    protected override async Task ShowAsync(AclCall call)
    {
        var (name, file) = (_name.Get(call.Flags), _file.Get(call.Flags));
        if (name.Length + file.Length == 0)
            throw new CliFailure("Must specify either the -name or -file parameters", hasHelp: true);
        if (name.Length > 0 && file.Length > 0)
            throw new CliFailure(OnlyOne);
        call.Line.NoEffect(file.Length > 0, " with -file", _variables);
        IReadOnlyList<AclTemplateUse> uses = name.Length > 0
            ? [new AclTemplateUse(name, TemplateFlags.ReadVariable(_variables.Get(call.Flags)), [])]
            : TemplateFlags.ReadFile(file, call.Line);
        if (uses is not [var use])
            throw new CliFailure(OnlyOne);
        string path = $"/v1/acl/templated-policy/preview/{ApiQuery.EscapePath(use.Template)}";
        byte[] body = CompactJson.BytesOf(json => AclGrants.WriteVariable(json, use.Variable));
        Show(call, AclKind.Policy,
            await call.SendAsync(HttpMethod.Post, path, body, "Failed to generate the templated policy preview").ConfigureAwait(false));
    }
}
