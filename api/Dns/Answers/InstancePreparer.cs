using Praetor.Api.Dns.Names;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.Rosters;

namespace Praetor.Api.Dns.Answers;

/// <summary>Prepares instances of one service. Those that follow each other on a node share its data. Not thread-safe.</summary>
internal sealed class InstancePreparer(DnsZone zone)
{
    private DnsZone? _zone;
    private NodeAnswers? _node;
    private RosterEntry _last;

    /// <summary>Decodes the service and the node of an entry, but no check.</summary>
    public InstanceAnswers Prepare(ServiceView view, RosterEntry entry, bool keep = false)
    {
        if (_node is null || !entry.HasSameNode(_last))
            _node = Prepare(view.NodeOf(entry, keep));
        _last = entry;
        return new InstanceAnswers(view.ServiceOf(entry, keep), InstanceHealth.Of(view, entry), _node, _zone!);
    }

    public InstanceAnswers Prepare(ServiceInstance instance) =>
        new(instance.Service, InstanceHealth.Of(instance), Prepare(instance.Node), _zone!);

    private NodeAnswers Prepare(NodeRecord node) => new(node, _zone ??= node.PeerName is { Length: > 0 } peer ? zone.OfPeer(peer) : zone);
}
