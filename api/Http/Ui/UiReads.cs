using Praetor.Api.Http.Reads;
using Praetor.Core.Acl;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Exports;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.Http.Ui;

/// <summary>What the reads for the web UI have in common: they look at the whole catalog.</summary>
internal abstract class UiRead : CatalogList
{
    public override WatchTopic Topic => WatchTopic.Table(WatchTable.Services);

    public override IReadOnlyList<WatchTopic> FurtherTopics(StateRoot root) => AllCatalogs.FurtherWatches;

    public override bool EffectiveConsistencyHeader => false;

    public override long IndexOf(StateRoot root) => AllCatalogs.IndexOf(root);

    /// <summary>The peer whose catalog is read. If it is empty, lists have the local catalog and those of all peers.</summary>
    public string Peer { get; init; } = "";

    protected IEnumerable<StateRoot> Catalogs(StateRoot root) => (Peer.Length > 0 ? [Peer] : AllCatalogs.Names(root)).Select(root.OfPeer);
}

/// <summary>What the reads have in common that look at config entries, too.</summary>
internal abstract class UiMeshRead : UiRead
{
    public override IReadOnlyList<WatchTopic> FurtherTopics(StateRoot root) => [.. base.FurtherTopics(root), WatchTopic.Table(WatchTable.ConfigEntries)];

    public override long IndexOf(StateRoot root) => Math.Max(base.IndexOf(root), root.ConfigEntries.Index);
}

/// <summary>internal/ui/exported-services: the names that a peer gets. <c>mesh:write</c> shows all of them (acl 7).</summary>
internal sealed class UiExportedQuery(string datacenter) : UiMeshRead
{
    public override ValueTask<StateRoot> VisibleAsync(StateRoot root, ApiRequest request) =>
        request.Caller.Authorizer.Allows(new AclRight(AclResource.Mesh, AclLevel.Write)) ? new(root) : new(root.VisibleTo(request.Caller.Authorizer) with { Catalog = root.Catalog });

    public override ReadOutcome Render(StateRoot root, GoJsonWriter json)
    {
        json.BeginArray();
        foreach (string name in root.Peerings.Find(Peer) is { HasEnded: false } peering ? PeerExports.NamesFor(root, peering.Name) : [])
        {
            if (root.Viewer?.SeesName(name) != false)
                new ServiceSummary(CatalogTables.Empty, name) { Datacenter = datacenter }.Write(json);
        }

        json.EndArray();
        return ReadOutcome.Found;
    }
}
