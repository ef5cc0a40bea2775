using Praetor.Api.Cli.Commands.Acl.Objects;
using Praetor.Api.Cli.Flags;

namespace Praetor.Api.Cli.Commands.Acl;

/// <summary>The flags that say what a token or role may do, except templated policies (acl 11).</summary>
internal sealed class GrantFlags
{
    private readonly ListFlag _policyIds;
    private readonly ListFlag _policyNames;
    private readonly ListFlag? _roleIds;
    private readonly ListFlag? _roleNames;
    private readonly ListFlag _services;
    private readonly ListFlag _nodes;

    /// <summary>Declares the flags.</summary>
    /// <param name="declare">Takes each flag.</param>
    /// <param name="owner">Whom they are for; only a token has roles.</param>
    /// <param name="prefix">Begins their names.</param>
    public GrantFlags(Action<CliFlag> declare, AclKind owner, string prefix = "")
    {
        ListFlag List(string name, string help)
        {
            var flag = new ListFlag(prefix + name, $"{help} May be given several times.");
            declare(flag);
            return flag;
        }

        string aim = prefix.Length == 0 ? $"that the {owner.Noun} gets" : $"that the {owner.Noun} gets in addition";
        _policyIds = List("policy-id", $"Id of a policy {aim}, or a unique prefix of it.");
        _policyNames = List("policy-name", $"Name of a policy {aim}.");
        if (owner == AclKind.Token)
        {
            _roleIds = List("role-id", $"Id of a role {aim}, or a unique prefix of it.");
            _roleNames = List("role-name", $"Name of a role {aim}.");
        }

        _services = List("service-identity", $"Service identity {aim}: SERVICE or SERVICE:DATACENTER,DATACENTER.");
        _nodes = List("node-identity", $"Node identity {aim}: NODE:DATACENTER.");
    }

    /// <summary>Reads them; beginnings of ids are looked up.</summary>
    public async Task<AclGrants> ReadAsync(AclCall call) => new()
    {
        Policies = await LinksAsync(call, AclKind.Policy, _policyIds, _policyNames).ConfigureAwait(false),
        Roles = _roleIds is null || _roleNames is null ? [] : await LinksAsync(call, AclKind.Role, _roleIds, _roleNames).ConfigureAwait(false),
        Services = [.. _services.Get(call.Flags).Select(Service)],
        Nodes = [.. _nodes.Get(call.Flags).Select(Node)],
    };

    private static async Task<IReadOnlyList<AclLink>> LinksAsync(AclCall call, AclKind kind, ListFlag ids, ListFlag names)
    {
        List<AclLink> links = [.. names.Get(call.Flags).Select(static name => new AclLink("", name))];
        foreach (string id in ids.Get(call.Flags))
            links.Add(new AclLink(await kind.ResolveAsync(call, id, $"Error resolving {kind.Noun} ID {id}").ConfigureAwait(false), ""));
        return links;
    }

    private static AclServiceUse Service(string text) => text.Split(':') switch
    {
        [var name] => new AclServiceUse(name, []),
        // An empty datacenter is a variable that a script forgot; it must not widen the grant to all of them.
        [var name, var datacenters] when datacenters.Split(',') is var places && !places.Contains("") => new AclServiceUse(name, places),
        _ => throw new CliFailure($"Malformed -service-identity argument: \"{text}\""),
    };

    private static AclNodeUse Node(string text) =>
        text.Split(':') is [var name, var datacenter] ? new AclNodeUse(name, datacenter)
            : throw new CliFailure($"Malformed -node-identity argument: \"{text}\"");
}
