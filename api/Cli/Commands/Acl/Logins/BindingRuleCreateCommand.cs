using Praetor.Api.Cli.Flags;

namespace Praetor.Api.Cli.Commands.Acl.Logins;

/// <summary>acl binding-rule create (acl 11).</summary>
internal sealed class BindingRuleCreateCommand : BindingRuleWriteCommand
{
    private readonly StringFlag _method;

    /// <summary>Declares the flags.</summary>
    public BindingRuleCreateCommand() : base("service") => _method = Declare(new StringFlag("method", "Auth method whose logins the rule is for."));

    /// <inheritdoc/>
    public override string Usage => "acl binding-rule create [options]";

    /// <inheritdoc/>
    public override string Description => """
        Creates a rule that says what a login with an auth method grants.

            $ consul acl binding-rule create -method "pods" -bind-type "service" -bind-name 'k8s-${serviceaccount.name}' \
                -selector 'serviceaccount.namespace==default and serviceaccount.name==web'
        """;

    /// <inheritdoc/>
    protected override Task ShowAsync(AclCall call) => _method.Get(call.Flags) is { Length: > 0 } method
        ? SendAsync(call, stored: default, method, default, "Failed to create new binding rule")
        : throw new CliFailure("Missing required '-method' flag", hasHelp: true);
}
