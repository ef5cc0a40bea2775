using Praetor.Core.Mesh.Exports;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Mesh;
using Praetor.Core.State.Peering;
using Praetor.Storage.Heap;
using Praetor.Tests.Mesh;

namespace Praetor.Tests.State.Peering;

/// <summary>Two states and a stream between them, without time or a network: east exports, and west imports.</summary>
internal sealed class PeeredStates
{
    private ExportDifference? _stream;

    public PeeredStates()
    {
        West.Apply(new SetPeering(new PeeringRecord { Id = "id", Name = "east" }).Encode());
        Export("*");
    }

    public StateHarness East { get; } = new();

    public StateHarness West { get; private set; } = new();

    public PeeringRecord Peering => West.Root.Peerings.Find("east")!;

    public CatalogTables Imported => West.Root.OfPeer("east").Catalog;

    public void Export(string name, string peer = "west") =>
        East.Write($$"""{"Kind": "exported-services", "Name": "default", "Services": [{"Name": "{{name}}", "Consumers": [{"Peer": "{{peer}}"}]}]}""");

    public void Register(string node, ServiceRecord service, string status = "passing", string address = "10.0.0.1") =>
        East.Register(StateHarness.Node(node, address) with { Service = service, Checks = [StateHarness.Check($"of-{service.Id}", status, service.Id)] });

    /// <summary>Delivers what west lacks, and returns the number of instances. With a limit, the stream breaks after that many changes.</summary>
    public int Send(int? limit = null)
    {
        _stream ??= new ExportDifference("west", "dc1", ExportDifference.DigestsOf(Imported));
        StateRoot root = East.Root with { CertificateAuthority = new CertificateAuthority { ClusterId = "td" } };
        int sent = 0;
        foreach (IReadOnlyList<ServiceUpdate> message in _stream.MessagesFor(root))
        {
            Assert.Null(Import([.. message.Take(limit ?? int.MaxValue)]));
            sent += message.Sum(static update => update.Changed.Count);
        }

        if (limit is not null)
            Cut();
        return sent;
    }

    /// <summary>Imports one message, and returns what was left out.</summary>
    public string? Import(params ServiceUpdate[] updates)
    {
        West.Apply(new ImportServices("east", "id", ImportRules.Admit(West.Root, "east", updates, out string? problem)).Encode());
        return problem;
    }

    public void Cut() => _stream = null;

    public void RestartWest()
    {
        West = StateHarness.Restored(new MemoryStream(West.Snapshot()), new MemoryRecordHeap());
        Cut();
    }
}
