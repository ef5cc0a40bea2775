using System.Text.Json;
using Praetor.Api.Cli.Commands.Acl.Objects;
using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;
using Praetor.Core.Json;

namespace Praetor.Api.Cli.Commands.Acl.Tokens;

/// <summary>acl token update (acl 11). The agent replaces a token as a whole, so that what stays is read first.</summary>
internal sealed class TokenUpdateCommand : AclObjectCommand
{
    private readonly TokenFlags _token;
    private readonly StringFlag _description;
    private readonly GrantFlags _given;
    private readonly GrantFlags _added;
    private readonly TemplateFlags _replacingTemplates;
    private readonly TemplateFlags _addedTemplates;
    private readonly BoolFlag _mergePolicies;
    private readonly BoolFlag _mergeRoles;
    private readonly BoolFlag _mergeServices;
    private readonly BoolFlag _mergeNodes;

    /// <summary>Declares the flags.</summary>
    public TokenUpdateCommand()
    {
        _token = new TokenFlags(flag => Declare(flag));
        _description = Declare(new StringFlag("description", "What the token is for."));
        _given = new GrantFlags(flag => Declare(flag), AclKind.Token);
        _added = new GrantFlags(flag => Declare(flag), AclKind.Token, "append-");
        ListFlag variables = Declare(TemplateFlags.Variables());
        _replacingTemplates = new TemplateFlags(flag => Declare(flag), AclKind.Token, variables, "replace-");
        _addedTemplates = new TemplateFlags(flag => Declare(flag), AclKind.Token, variables, "append-");
        _mergePolicies = Declare(new BoolFlag("merge-policies", "Keeps the policies that the token has. Deprecated: use -append-policy-id or -append-policy-name. The default value is false."));
        _mergeRoles = Declare(new BoolFlag("merge-roles", "Keeps the roles that the token has. Deprecated: use -append-role-id or -append-role-name. The default value is false."));
        _mergeServices = Declare(new BoolFlag("merge-service-identities", "Keeps the service identities that the token has. Deprecated: use -append-service-identity. The default value is false."));
        _mergeNodes = Declare(new BoolFlag("merge-node-identities", "Keeps the node identities that the token has. Deprecated: use -append-node-identity. The default value is false."));
    }

    /// <inheritdoc/>
    public override string Usage => "acl token update [options]";

    /// <inheritdoc/>
    public override string Description => """
        Changes a token. Policies, roles and templated policies stay unless others are given.
        With only a description or -append- flags, nothing is removed.

            $ consul acl token update -accessor-id abcd -append-policy-name "dns"

        Any other call replaces the service and node identities by the given ones, by none if none are given.

            $ consul acl token update -accessor-id abcd -description "replication" -policy-name "token-replication"
        """;

    /// <inheritdoc/>
    protected override async Task ShowAsync(AclCall call)
    {
        string id = await _token.FindAsync(call, "Cannot update a token without specifying the -accessor-id parameter").ConfigureAwait(false);
        AclGrants given = await _given.ReadAsync(call).ConfigureAwait(false);
        AclGrants added = await _added.ReadAsync(call).ConfigureAwait(false);
        TemplateFlags.WarnOfVariables(call, _replacingTemplates, _addedTemplates);
        var (replacing, templates) = (_replacingTemplates.Read(call), _addedTemplates.Read(call));
        JsonElement current = await call.GetAsync(new ApiQuery(AclKind.Token.PathOf(id)), "Error when retrieving current token").ConfigureAwait(false);
        current = await call.OriginalOfAsync(AclKind.Token, current).ConfigureAwait(false);
        AclGrants old = AclGrants.Read(current);
        bool onlyAdds = Count(given) + replacing.Count == 0 && (_description.IsSet(call.Flags) || Count(added) + templates.Count > 0);
        var grants = new AclGrants
        {
            Policies = Join(old.Policies, given.Policies, added.Policies, _mergePolicies.Get(call.Flags) || given.Policies.Count == 0),
            Roles = Join(old.Roles, given.Roles, added.Roles, _mergeRoles.Get(call.Flags) || given.Roles.Count == 0),
            Services = Join(old.Services, given.Services, added.Services, onlyAdds || _mergeServices.Get(call.Flags)),
            Nodes = Join(old.Nodes, given.Nodes, added.Nodes, onlyAdds || _mergeNodes.Get(call.Flags)),
            Templates = Join(old.Templates, replacing, templates, replacing.Count == 0),
        };
        string description = _description.IsSet(call.Flags) ? _description.Get(call.Flags) : current.Text("Description");
        byte[] body = CompactJson.ObjectBytesOf(json =>
        {
            json.Member("AccessorID"u8, id);
            json.Member("Description"u8, description);
            grants.Write(json);
            json.Member("Local"u8, current.IsSet("Local"));
            json.TextsIfSet(current, "AuthMethod", "ExpirationTime");
        });
        await PutAsync(call, AclKind.Token, AclKind.Token.PathOfUpdate(id, current), body, $"Failed to update token {id}")
            .ConfigureAwait(false);
        if (old.Services.Count > 0 && grants.Services.Count == 0)
            call.Io.Error.WriteLine("The token's service identities were removed, because none were given");
        if (old.Nodes.Count > 0 && grants.Nodes.Count == 0)
            call.Io.Error.WriteLine("The token's node identities were removed, because none were given");
    }

    private static int Count(AclGrants grants) => grants.Policies.Count + grants.Roles.Count + grants.Services.Count + grants.Nodes.Count;

    /// <summary>The old items if they stay, then the new ones. The agent drops what is there twice.</summary>
    private static IReadOnlyList<T> Join<T>(IReadOnlyList<T> old, IReadOnlyList<T> given, IReadOnlyList<T> added, bool isKept) =>
        [.. isKept || added.Count > 0 ? old : [], .. given, .. added];
}
