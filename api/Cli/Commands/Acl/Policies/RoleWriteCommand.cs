using System.Text.Json;
using Praetor.Api.Cli.Commands.Acl.Objects;
using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;
using Praetor.Core.Json;

namespace Praetor.Api.Cli.Commands.Acl.Policies;

/// <summary>What acl role create and update share (acl 11).</summary>
internal abstract class RoleWriteCommand : AclObjectCommand
{
    private readonly GrantFlags _grants;
    private readonly TemplateFlags _templates;

    /// <summary>Declares the flags.</summary>
    protected RoleWriteCommand()
    {
        DescriptionFlag = Declare(new StringFlag("description", "What the role is for."));
        _grants = new GrantFlags(flag => Declare(flag), AclKind.Role);
        _templates = new TemplateFlags(flag => Declare(flag), AclKind.Role, Declare(TemplateFlags.Variables()));
    }

    /// <summary>The flag -description.</summary>
    protected StringFlag DescriptionFlag { get; }

    /// <summary>What the flags grant.</summary>
    protected async Task<AclGrants> ReadGrantsAsync(AclCall call)
    {
        TemplateFlags.WarnOfVariables(call, _templates);
        return await _grants.ReadAsync(call).ConfigureAwait(false) with { Templates = _templates.Read(call) };
    }

    /// <summary>Sends the role and prints what the agent answers. A new one has no stored version.</summary>
    protected async Task SendAsync(AclCall call, JsonElement stored, string name, string description, AclGrants grants, string failure)
    {
        string id = stored.Text("ID");
        byte[] body = CompactJson.ObjectBytesOf(json =>
        {
            json.MemberIfNotEmpty("ID"u8, id);
            json.Member("Name"u8, name);
            json.Member("Description"u8, description);
            grants.Write(json);
        });
        string path = id.Length == 0 ? AclKind.Role.CreatePath : AclKind.Role.PathOfUpdate(id, stored);
        await PutAsync(call, AclKind.Role, path, body, failure).ConfigureAwait(false);
    }
}
