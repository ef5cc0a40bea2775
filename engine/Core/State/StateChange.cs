using System.Text;
using Praetor.Core.Acl;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mvcc;
using Praetor.Core.State.Acl;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.Rows;
using Praetor.Core.State.ConfigEntries;
using Praetor.Core.State.History;
using Praetor.Core.State.Kv;
using Praetor.Core.State.Sessions;

namespace Praetor.Core.State;

/// <summary>What a <see cref="StateChange"/> is about.</summary>
public enum ChangedThing : byte
{
    /// <summary>A service, by name.</summary>
    Service,

    /// <summary>A node, by name.</summary>
    Node,

    /// <summary>A key.</summary>
    Key,

    /// <summary>A session, by the name of its node.</summary>
    Session,

    /// <summary>A config entry, by <c>kind/name</c>.</summary>
    Config,

    /// <summary>A token, policy or role.</summary>
    Acl,
}

/// <summary>A change that people want to read about (ui 2.3). It never contains a value or a secret. Immutable.</summary>
/// <param name="Thing">What changed.</param>
/// <param name="Name">Its name.</param>
/// <param name="Place">Where: the node, with the check if there is one. Optional.</param>
/// <param name="From">The old status. Optional.</param>
/// <param name="To">The new status, or what happened.</param>
/// <param name="Index">Index of the change.</param>
public sealed record StateChange(ChangedThing Thing, string Name, string Place, string From, string To, long Index)
{
    /// <summary>The node of a service: who may not read it sees neither its instances nor their changes.</summary>
    public string Node { get; init; } = "";

    /// <summary>Accessor of the token that wrote it; empty if that is not known.</summary>
    public string By { get; init; } = "";

    /// <summary>When it was written. Only <see cref="PastChanges"/> sets it.</summary>
    public DateTime? Time { get; init; }

    /// <summary>Returns what changed from one state to a later one. It costs as much as the writes between them.</summary>
    /// <param name="before">The older state.</param>
    /// <param name="after">The newer one.</param>
    /// <param name="onCheck">Receives the old and new record of each check that differs, while the changes are read. Optional.</param>
    public static IEnumerable<StateChange> Between(StateRoot before, StateRoot after, Action<CheckRecord?, CheckRecord?>? onCheck = null) =>
        Nodes(before.Catalog, after.Catalog).Concat(Instances(before.Catalog, after.Catalog))
            .Concat(Statuses(before.Catalog, after, onCheck)).Concat(Keys(before.Kv, after)).Concat(Sessions(before, after))
            .Concat(Entries(before.ConfigEntries, after.ConfigEntries)).Concat(Grants(before.Acl, after.Acl));

    /// <summary>Returns the sessions that began or ended.</summary>
    public static IEnumerable<SessionRecord> SessionsBetween(StateRoot before, StateRoot after)
    {
        foreach (IndexDifference<SessionRecord> session in OrderedIndexDifference.Between(before.Sessions.ById, after.Sessions.ById))
        {
            if (session.Before is null || session.After is null)
                yield return (session.After ?? session.Before)!;
        }
    }

    /// <summary>True if a caller may read the changed object.</summary>
    public bool IsVisibleTo(Authorizer rights) => Thing switch
    {
        ChangedThing.Service => rights.ServiceRead(Name) && (Node.Length == 0 || rights.NodeRead(Node)),
        ChangedThing.Node => rights.NodeRead(Name),
        ChangedThing.Key => rights.KeyRead(Encoding.UTF8.GetBytes(Name)),
        ChangedThing.Session => rights.SessionRead(Name),
        ChangedThing.Config => Name.Split('/', 2) is [var kind, var name] && EntryAccess.MissingRead(rights, kind, name) is null,
        _ => rights.AclRead,
    };

    internal static StateChange OfStatus(CheckRecord check, string from, string to, long index) => check.ServiceId.Length == 0
        ? new StateChange(ChangedThing.Node, check.Node, check.Name, from, to, index)
        : new StateChange(ChangedThing.Service, check.ServiceName, $"{check.Node}: {check.Name}", from, to, index) { Node = check.Node };

    /// <summary>The writer of the newest version, unless that version belongs to an earlier change.</summary>
    private static Writer WriterAfter(long index, IEnumerable<PastVersion> versions) => versions.LastOrDefault() is { } last && last.Index > index ? last.Writer : default;

    private static IEnumerable<StateChange> Nodes(CatalogTables before, CatalogTables after)
    {
        foreach ((NodeRecord? Before, NodeRecord? After) node in CatalogDifference.Nodes(before, after))
        {
            if (node.Before is null)
                yield return new StateChange(ChangedThing.Node, node.After!.Name, "", "", "registered", node.After.ModifyIndex);
            else if (node.After is null)
                yield return new StateChange(ChangedThing.Node, node.Before.Name, "", "", "removed", after.NodesIndex);
        }
    }

    private static IEnumerable<StateChange> Instances(CatalogTables before, CatalogTables after)
    {
        foreach ((ServiceRecord? Before, ServiceRecord? After) service in CatalogDifference.Services(before, after))
        {
            if (service.Before is null)
                yield return new StateChange(ChangedThing.Service, service.After!.Name, service.After.Node, "", "registered", service.After.ModifyIndex) { Node = service.After.Node };
            else if (service.After is null)
                yield return new StateChange(ChangedThing.Service, service.Before.Name, service.Before.Node, "", "removed", after.ServicesIndex) { Node = service.Before.Node };
        }
    }

    /// <summary>A new check counts from passing, so that a service that begins with a failure is reported.</summary>
    private static IEnumerable<StateChange> Statuses(CatalogTables before, StateRoot after, Action<CheckRecord?, CheckRecord?>? onCheck)
    {
        foreach ((CheckRecord? Before, CheckRecord? After) check in CatalogDifference.Checks(before, after.Catalog))
        {
            onCheck?.Invoke(check.Before, check.After);
            string from = check.Before?.Status ?? CheckStatus.Passing;
            if (check.After is not { } now || now.Status == from)
                continue;
            Writer writer = WriterAfter(check.Before?.ModifyIndex ?? 0, after.History.OfCheck(now.Node, now.CheckId));
            yield return OfStatus(now, from, now.Status, now.ModifyIndex) with { By = writer.AccessorId ?? "" };
        }
    }

    private static IEnumerable<StateChange> Keys(KvTable before, StateRoot after)
    {
        foreach (IndexDifference<KvEntry> key in OrderedIndexDifference.Between(before.Entries, after.Kv.Entries))
        {
            // The renewal of a lease is no change.
            if (key.After is { Lease.TtlMs: > 0 } && key.Before?.ModifyIndex == key.After.ModifyIndex)
                continue;
            Writer writer = key.After?.Writer ?? WriterAfter(key.Before!.ModifyIndex, after.History.OfKey(key.Key.Span));
            string what = key.After is null ? "deleted" : key.Before is null ? "created" : key.Before.Session != key.After.Session ? key.After.Session is null ? "released" : "locked" : "written";
            yield return new StateChange(ChangedThing.Key, Encoding.UTF8.GetString(key.Key.Span), "", "", what, key.After?.ModifyIndex ?? after.Kv.TableIndex)
            {
                By = writer.AccessorId ?? "",
            };
        }
    }

    private static IEnumerable<StateChange> Sessions(StateRoot before, StateRoot after) => SessionsBetween(before, after)
        .Select(session => new StateChange(ChangedThing.Session, session.Node, "", "", after.Sessions.Find(session.Id) is null ? "session ended" : "session created", after.Sessions.Index));

    private static IEnumerable<StateChange> Entries(EntryTable before, EntryTable after)
    {
        foreach (IndexDifference<EntryRecord> entry in OrderedIndexDifference.Between(before.ByKey, after.ByKey))
        {
            EntryRecord any = (entry.After ?? entry.Before)!;
            yield return new StateChange(ChangedThing.Config, $"{any.Kind}/{any.Name}", "", "", entry.After is null ? "deleted" : entry.Before is null ? "created" : "changed", entry.After?.ModifyIndex ?? after.Index);
        }
    }

    private static IEnumerable<StateChange> Grants(AclTables before, AclTables after)
    {
        string What(object? old, object? now) => now is null ? "deleted" : old is null ? "created" : "changed";
        foreach (IndexDifference<AclToken> token in OrderedIndexDifference.Between(before.Tokens.ById, after.Tokens.ById))
            yield return new StateChange(ChangedThing.Acl, $"token {(token.After ?? token.Before)!.AccessorId}", "", "", What(token.Before, token.After), after.Tokens.Index);
        foreach (IndexDifference<AclPolicyRecord> policy in OrderedIndexDifference.Between(before.Policies.ById, after.Policies.ById))
            yield return new StateChange(ChangedThing.Acl, $"policy {(policy.After ?? policy.Before)!.Name}", "", "", What(policy.Before, policy.After), after.Policies.Index);
        foreach (IndexDifference<AclRole> role in OrderedIndexDifference.Between(before.Roles.ById, after.Roles.ById))
            yield return new StateChange(ChangedThing.Acl, $"role {(role.After ?? role.Before)!.Name}", "", "", What(role.Before, role.After), after.Roles.Index);
    }
}
