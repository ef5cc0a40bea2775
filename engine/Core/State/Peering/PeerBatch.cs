using System.Globalization;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.State.Peering;

/// <summary>The changes of one apply batch to the catalog of one peer (datacenters 6.5). Outside it, only virtual addresses are taken and given back.</summary>
internal sealed class PeerBatch
{
    private readonly StateBatch _state;
    private readonly ChangeSet _changes = new();

    public PeerBatch(Peer peer, StateBatch state)
    {
        (Record, SizeBytes, _state) = (peer.Record, peer.SizeBytes, state);
        Catalog = new CatalogBatch(peer.Catalog, _changes);
    }

    public PeeringRecord Record { get; private set; }

    public CatalogBatch Catalog { get; }

    public long SizeBytes { get; set; }

    public Peer Commit() => new(Record, Catalog.Commit(), SizeBytes);

    public void Replace(long index, PeeringRecord record)
    {
        bool hasOtherContact = record.LostAt != Record.LostAt || record.IsExpired != Record.IsExpired;
        Record = record;
        if (!hasOtherContact)
            return;
        foreach (NodeRecord node in Catalog.AllNodes())
            MarkContact(index, node);
        WakeWatches();
    }

    public void Import(long index, IReadOnlyList<ServiceUpdate> updates)
    {
        foreach (ServiceUpdate update in updates)
        {
            // A message that was on its way must not undo the removal of all imports.
            foreach (SharedInstance instance in Record.HasEnded ? [] : update.Changed)
                Put(index, instance);
            if (update.Kept?.ToHashSet(StringComparer.Ordinal) is not { } kept)
                continue;
            foreach (ServiceRecord service in Catalog.InstancesOf(update.Name))
            {
                if (!kept.Contains(SharedInstance.KeyOf(service.Node, service.Id)))
                    Remove(index, service);
            }
        }

        WakeWatches();
    }

    public void RewriteVirtual(long index)
    {
        Catalog.RewriteVirtual(index, old =>
        {
            ServiceRecord service = AddressNameOf(old) is { } name ? _state.Catalog.VirtualIps.Lend(index, name, old) : old;
            GiveBack(index, old);
            SizeBytes += SharedInstance.SizeOf(service);
            return service;
        });
        WakeWatches();
    }

    private void Put(long index, SharedInstance instance)
    {
        NodeRecord node = instance.Node with { PeerName = Record.Name };
        NodeRecord? oldNode = Catalog.FindNode(node.Name);
        ServiceRecord? old = Catalog.FindService(node.Name, instance.Service.Id);
        ServiceRecord service = instance.Service with { Node = node.Name, PeerName = Record.Name };
        if (AddressNameOf(service) is { } name)
            service = _state.Catalog.VirtualIps.Lend(index, name, service);
        GiveBack(index, old);
        (int nodeBytes, int oldNodeBytes) = (SharedInstance.SizeOf(node), SharedInstance.SizeOf(oldNode));
        SizeBytes += SharedInstance.SizeOf(service) + nodeBytes - oldNodeBytes + (old is null ? SharedInstance.RepeatedOf(nodeBytes) : 0);
        if (nodeBytes != oldNodeBytes)
            SizeBytes += (SharedInstance.RepeatedOf(nodeBytes) - SharedInstance.RepeatedOf(oldNodeBytes)) * Catalog.CountServicesOn(node.Name);
        Catalog.Register(index, new RegisterRequest { Node = node, Service = service });
        SetCheck(index, node, SharedInstance.CheckIdOf(service.Id), instance.Check);
        if (oldNode is null)
            MarkContact(index, node);
    }

    private void Remove(long index, ServiceRecord service)
    {
        GiveBack(index, service);
        Catalog.Deregister(index, new DeregisterRequest(service.Node, "", SharedInstance.CheckIdOf(service.Id)));
        Catalog.RemoveUnchecked(index, service);
        int nodeBytes = SharedInstance.SizeOf(Catalog.FindNode(service.Node));
        SizeBytes -= SharedInstance.RepeatedOf(nodeBytes);
        if (Catalog.HasServicesOn(service.Node))
            return;
        SizeBytes -= nodeBytes;
        Catalog.Deregister(index, new DeregisterRequest(service.Node, "", ""));
    }

    private void GiveBack(long index, ServiceRecord? service)
    {
        SizeBytes -= SharedInstance.SizeOf(service);
        if (AddressNameOf(service) is { } name)
            _state.Catalog.VirtualIps.Release(index, name);
    }

    private string? AddressNameOf(ServiceRecord? service) => service?.MeshDestination is { } destination ? PeeringTable.Qualified(Record.Name, destination) : null;

    /// <summary>A check of the node reaches every reader of its instances, and leaves their own checks as the peer sent them.</summary>
    private void MarkContact(long index, NodeRecord node) => SetCheck(index, node, SharedInstance.ContactCheck, Record.LostAt is not { } lost ? null : new CheckRecord
    {
        CheckId = SharedInstance.ContactCheck,
        Name = "Peer Contact Lost",
        Status = Record.IsExpired ? CheckStatus.Critical : CheckStatus.Passing,
        Output = string.Create(CultureInfo.InvariantCulture, $"last contact with peer {Record.Name}: {lost.UtcDateTime:s}Z"),
    });

    private void SetCheck(long index, NodeRecord node, string id, CheckRecord? check) => _ = check is null
        ? Catalog.Deregister(index, new DeregisterRequest(node.Name, "", id))
        : Catalog.Register(index, new RegisterRequest { Node = node, SkipNodeUpdate = true, Checks = [check with { PeerName = Record.Name }] });

    /// <summary>Wakes the topics of <see cref="WatchTopic.OfPeer"/>, and none of the local catalog.</summary>
    private void WakeWatches()
    {
        foreach ((WatchKind kind, string name) in _changes.Names)
            _state.Changes.NameChanged(kind, PeeringTable.Qualified(Record.Name, name));
        if (_changes.Tables.Count > 0)
            _state.Changes.TableChanged(WatchTable.Imports);
        _changes.Clear();
        Catalog.ForgetLosses();
    }
}
