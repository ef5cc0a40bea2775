using Praetor.Core.Acl;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Intentions;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.ConfigEntries;
using Praetor.Core.State.Coordinates;
using Praetor.Core.State.Gateways;
using Praetor.Core.State.PreparedQueries;
using Praetor.Core.State.Sessions;

namespace Praetor.Core.State;

/// <summary>
/// Decides which rows of the state a caller may read (acl 7). <see cref="StateRoot.VisibleTo"/> applies it to the tables, so that no endpoint can forget it. One object
/// per reader; not thread-safe.
/// </summary>
public sealed class Visibility(Authorizer rights)
{
    private string? _service;
    private bool _seesService;

    /// <summary>True if a row was left out. Reported as <c>X-Consul-Results-Filtered-By-ACLs</c>.</summary>
    public bool HasHidden { get; internal set; }

    /// <summary>What the caller may do.</summary>
    public Authorizer Rights { get; } = rights;

    /// <summary>True if the caller may read the whole catalog.</summary>
    internal bool SeesCatalog { get; } = rights.CatalogReadAll;

    /// <summary>Rules for local names say nothing about a peer's, so the caller sees all imports or none (datacenters 6.8).</summary>
    public bool SeesImports() => Note(SeesCatalog || Rights.Allows(new AclRight(AclResource.Service, AclLevel.Write, Scope: AclScope.Any)));

    internal bool Sees(NodeRecord node) => SeesNode(node.Name);

    internal bool SeesNode(string name) => Note(Rights.NodeRead(name));

    internal bool Sees(ServiceRecord service) => Note(Rights.NodeRead(service.Node) && SeesService(service.Name));

    internal bool Sees(ServiceInstance instance) => Sees(instance.Service);

    internal bool Sees(CheckRecord check) => Note(Rights.NodeRead(check.Node) && (check.ServiceId.Length == 0 || SeesService(check.ServiceName)));

    internal bool Sees(SessionRecord session) => Note(Rights.SessionRead(session.Node));

    internal bool Sees(NodeCoordinate coordinate) => Note(Rights.NodeRead(coordinate.Node));

    /// <summary>A query without a name needs <c>acl:write</c>. Hiding it is not reported.</summary>
    public bool Sees(PreparedQuery query) => query.IsUnnamed ? Rights.AclWrite : Note(Rights.QueryRead(query.Name));

    /// <summary>Only lists of entries ask this: what is computed from entries uses all of them.</summary>
    public bool Sees(EntryRecord entry) => Note(EntryAccess.MissingRead(Rights, entry.Kind, entry.Name) is null);

    /// <summary>An intention is visible with the right to one of its ends. A source that belongs to a peer does not count.</summary>
    public bool Sees(Intention intention) => Note(SeesIntentionsOf(intention.DestinationName) || (intention.SourcePeer.Length == 0 && SeesIntentionsOf(intention.SourceName)));

    /// <summary>A service that a gateway leads to. Its name is enough to see it.</summary>
    public bool Sees(GatewayService row) => SeesName(row.Service);

    /// <summary>The name of a service, without its instances.</summary>
    public bool SeesName(string service) => Note(SeesService(service));

    private bool SeesIntentionsOf(string service) => Rights.Allows(new AclRight(AclResource.Intention, AclLevel.Read, service));

    /// <summary>Keeps the last decision, because most instances of a service follow one another.</summary>
    private bool SeesService(string name)
    {
        if (name != _service)
            (_service, _seesService) = (name, Rights.ServiceRead(name));
        return _seesService;
    }

    private bool Note(bool sees)
    {
        HasHidden |= !sees;
        return sees;
    }
}
