using Praetor.Core.Acl;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.Rows;

namespace Praetor.Api.Http.Ui.Live;

/// <summary>How much the lists of the UI show: imports count, and a sidecar is a part of its service.</summary>
/// <param name="Index">Index of the last change of a node, an instance or a peering.</param>
/// <param name="Rights">Rights of the reader; null for all.</param>
/// <param name="Services">Names of services.</param>
/// <param name="Instances">Their instances.</param>
/// <param name="Nodes">Nodes.</param>
internal sealed record CatalogCounts(long Index, Authorizer? Rights, int Services, int Instances, int Nodes)
{
    /// <summary>Counting visits every service, so older counts are kept while only checks and keys change.</summary>
    public static CatalogCounts Of(StateRoot root, CatalogCounts? before)
    {
        long index = root.Peerings.Index;
        foreach (string peer in AllCatalogs.Names(root))
            index = Math.Max(index, Math.Max(root.OfPeer(peer).Catalog.ServicesIndex, root.OfPeer(peer).Catalog.NodesIndex));
        if (before?.Index == index && ReferenceEquals(before.Rights, root.Viewer?.Rights))
            return before;
        int services = 0, instances = 0, nodes = 0;
        foreach (string peer in AllCatalogs.Names(root))
        {
            CatalogTables catalog = root.OfPeer(peer).Catalog;
            var sidecars = new HashSet<string>(StringComparer.OrdinalIgnoreCase);
            foreach (ServiceVariant service in catalog.Variants())
            {
                if (service.Kind == ServiceKinds.ConnectProxy)
                    sidecars.Add(service.Name);
                else
                    instances += service.Count;
            }

            services += catalog.ServiceNames().Count() - sidecars.Count;
            nodes += catalog.CountNodes();
        }

        return new CatalogCounts(index, root.Viewer?.Rights, services, instances, nodes);
    }
}
