using Praetor.Api.Cli.Commands.Acl.Objects;
using Praetor.Api.Cli.Flags;
using Praetor.Core.Codec;
using Praetor.Core.Json;

namespace Praetor.Api.Cli.Commands.Acl.Tokens;

/// <summary>acl token create (acl 11).</summary>
internal sealed class TokenCreateCommand : AclObjectCommand
{
    private readonly StringFlag _accessor;
    private readonly StringFlag _secret;
    private readonly StringFlag _description;
    private readonly BoolFlag _local;
    private readonly DurationFlag _expires;
    private readonly GrantFlags _grants;
    private readonly TemplateFlags _templates;

    /// <summary>Declares the flags.</summary>
    public TokenCreateCommand()
    {
        _accessor = Declare(new StringFlag("accessor", "Accessor id of the token, a UUID. The default is a new one."));
        _secret = Declare(new StringFlag("secret", "Secret id of the token, a UUID. The default is a new one."));
        _description = Declare(new StringFlag("description", "What the token is for."));
        _local = Declare(new BoolFlag("local", "Makes the token valid in this datacenter alone. The default value is false."));
        _expires = Declare(new DurationFlag("expires-ttl", "How long the token is valid, such as 24h. The default is no limit."));
        _grants = new GrantFlags(flag => Declare(flag), AclKind.Token);
        _templates = new TemplateFlags(flag => Declare(flag), AclKind.Token, Declare(TemplateFlags.Variables()));
    }

    /// <inheritdoc/>
    public override string Usage => "acl token create [options]";

    /// <inheritdoc/>
    public override string Description => """
        Creates a token. It has to be linked to a policy, a role or an identity.

            $ consul acl token create -description "Replication" -policy-id b52fc3de-5 -policy-name "acl-replication"

        For the agent of a node, and for a service:

            $ consul acl token create -node-identity "n1:dc1"
            $ consul acl token create -templated-policy "builtin/service" -var "name:web"
        """;

    /// <inheritdoc/>
    protected override async Task ShowAsync(AclCall call)
    {
        TemplateFlags.WarnOfVariables(call, _templates);
        AclGrants grants = await _grants.ReadAsync(call).ConfigureAwait(false) with { Templates = _templates.Read(call) };
        if (grants.IsEmpty)
        {
            throw new CliFailure(
                "Cannot create a token without specifying -policy-name, -policy-id, -role-name, -role-id, -service-identity, -node-identity, -templated-policy, or -templated-policy-file at least once");
        }

        byte[] body = CompactJson.ObjectBytesOf(json => Write(json, call, grants));
        await PutAsync(call, AclKind.Token, AclKind.Token.CreatePath, body, "Failed to create new token").ConfigureAwait(false);
    }

    private void Write(GoJsonWriter json, AclCall call, AclGrants grants)
    {
        json.MemberIfNotEmpty("AccessorID"u8, _accessor.Get(call.Flags));
        json.MemberIfNotEmpty("SecretID"u8, _secret.Get(call.Flags));
        json.Member("Description"u8, _description.Get(call.Flags));
        grants.Write(json);
        json.Member("Local"u8, _local.Get(call.Flags));
        if (_expires.IsSet(call.Flags))
            json.Member("ExpirationTTL"u8, GoDuration.Format(GoDuration.FromTimeSpan(_expires.Get(call.Flags))));
    }
}
