using System.Text.Json;
using Praetor.Api.Cli.Commands.Acl.Objects;
using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;
using Praetor.Core.Json;

namespace Praetor.Api.Cli.Commands.Acl.Policies;

/// <summary>What acl policy create and update share (acl 11).</summary>
internal abstract class PolicyWriteCommand : AclObjectCommand
{
    private readonly StringFlag _description;
    private readonly StringFlag _rules;
    private readonly ListFlag _datacenters;

    /// <summary>Declares the flags.</summary>
    protected PolicyWriteCommand()
    {
        _description = Declare(new StringFlag("description", "What the policy is for."));
        _rules = Declare(new StringFlag("rules", "Rules in HCL or JSON; @file reads them from a file, - from standard input."));
        _datacenters = Declare(new ListFlag("valid-datacenter", "Datacenter that the policy is valid in. May be given several times. The default is all of them."));
    }

    /// <summary>Sends the policy and prints what the agent answers.</summary>
    /// <param name="call">The command.</param>
    /// <param name="stored">The version that it replaces; the default for a new one.</param>
    /// <param name="name">Its name.</param>
    /// <param name="current">What stays where no flag is given.</param>
    /// <param name="failure">What stands before the reason if it is refused.</param>
    protected async Task SendAsync(AclCall call, JsonElement stored, string name, JsonElement current, string failure)
    {
        string id = stored.Text("ID");
        string description = _description.IsSet(call.Flags) ? _description.Get(call.Flags) : current.Text("Description");
        string rules = _rules.IsSet(call.Flags) ? call.ReadText(_rules.Get(call.Flags), "Error loading rules") : current.Text("Rules");
        call.WarnOfRules(rules);
        string[] datacenters = _datacenters.IsSet(call.Flags) ? _datacenters.Get(call.Flags) : current.Strings("Datacenters");
        byte[] body = CompactJson.ObjectBytesOf(json =>
        {
            json.MemberIfNotEmpty("ID"u8, id);
            json.Member("Name"u8, name);
            json.Member("Description"u8, description);
            json.Member("Rules"u8, rules);
            json.ListIfSet("Datacenters", datacenters);
        });
        string path = id.Length == 0 ? AclKind.Policy.CreatePath : AclKind.Policy.PathOfUpdate(id, stored);
        await PutAsync(call, AclKind.Policy, path, body, failure).ConfigureAwait(false);
    }
}
