using Praetor.Core.Codec;
using Praetor.Core.Mesh.Exports;
using Praetor.Core.Mesh.Identities;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Peering;
using static Praetor.Tests.State.StateHarness;

namespace Praetor.Tests.State.Peering;

/// <summary>What one cluster exports arrives in the other's catalog for that peer (datacenters 6.4, 6.5).</summary>
public sealed class ExportTests
{
    private readonly PeeredStates _both = new();

    public static TheoryData<int> Seeds() => [.. Enumerable.Range(1, 40)];

    [Slow]
    [Theory]
    [MemberData(nameof(Seeds))]
    public void Imports_equal_the_exports_after_any_changes_cuts_and_restarts(int seed)
    {
        var random = new Random(seed);
        string Any(params string[] choices) => choices[random.Next(choices.Length)];
        string exported = "*";
        for (int step = 0; step < 300; step++)
        {
            switch (random.Next(12))
            {
                case < 5: _both.Register(Any("n1", "N1", "n2", "n3"), Service(Any("web", "WEB", "db"), Any("a", "A", "b")), Any("passing", "critical"), Any("10.0.0.1", "10.0.0.2")); break;
                case 5: _both.East.Deregister(Any("n1", "n2", "n3"), Any("", "a", "b")); break;
                case 6: _both.Export(exported = Any("*", "*", "web")); break;
                case 7 or 8: _both.Send(limit: random.Next(3)); break;
                case 9: _both.RestartWest(); break;
                default:
                    _both.Send();
                    Assert.Equal(Rows(_both.East.Catalog, exported == "*" ? ["db", "web"] : ["web"]), Rows(_both.Imported, _both.Imported.ServiceNames()));
                    break;
            }
        }

        _both.Export("*", peer: "north");
        _both.Send();
        Assert.Equal((0, 0, 0L), (_both.Imported.NodeCount, _both.Imported.Checks().Count(), _both.West.Root.Peerings.PeerOf("east")!.SizeBytes));
    }

    [Fact]
    public void A_stream_sends_changed_instances_and_a_new_one_only_changed_services()
    {
        for (int i = 0; i < 2000; i++)
            _both.Register($"n{i / 10}", Service($"s{i % 100}"));
        Assert.Equal(2000, _both.Send());

        _both.Register("n0", Service("s0"), "critical");
        Assert.Equal(1, _both.Send());
        _both.West.Apply(new SetPeering(_both.Peering with { LostAt = DateTimeOffset.UnixEpoch, IsExpired = true }).Encode());
        _both.RestartWest();
        _both.Register("n0", Service("s1"), "critical");
        Assert.Equal(20, _both.Send());
    }

    [Slow]
    [Theory]
    [InlineData(1, 1, 1, 7_000_000)]
    [InlineData(32, 1, 200_000, 1)]
    [InlineData(32, 200_000, 1, 1)]
    public void Oversized_registrations_cause_no_message_that_ends_the_stream(int count, int nameLength, int idLength, int tagLength)
    {
        _both.Register("gone", Service("w"));
        _both.Send();
        for (int i = 0; i < count; i++)
            _both.East.Register(Node("n1") with { Service = Service(nameLength > 1 ? $"{i}".PadRight(nameLength, 'w') : "w", $"{i}".PadRight(idLength, 'x')) with { Tags = [new string('x', tagLength)] } });
        _both.East.Deregister("gone");
        var stream = new ExportDifference("west", "dc1", ExportDifference.DigestsOf(_both.Imported));

        Assert.InRange(stream.MessagesFor(_both.East.Root).Max(static message => FieldWriter.ToBytes(to => ServiceUpdate.WriteAll(to, message)).Length), 1, ImportRules.MaxMessageBytes);
        Assert.InRange(stream.Names.Sum(static name => name.Length), 0, ImportRules.MaxMessageBytes);
    }

    [Fact]
    public void Imports_neither_change_nor_wake_local_records_of_the_same_names()
    {
        _both.West.Register(Node("n1", "192.0.2.1") with { Service = Service("web") });
        CatalogTables local = _both.West.Catalog;
        _both.Register("n1", Service("web"));
        _both.West.Changes.Clear();
        _both.Send();

        Assert.Same(local, _both.West.Catalog);
        Assert.Equal([WatchTable.Imports], _both.West.Changes.Tables);
        Assert.DoesNotContain((WatchKind.Service, "web"), _both.West.Changes.Names);
    }

    [Fact]
    public void Servers_proxies_and_gateways_are_not_exported_but_each_gateway_stands_for_a_mesh_service()
    {
        RegisterMesh();
        _both.Send();

        Assert.Equal(["plain", "web", "web-sidecar-proxy"], _both.Imported.ServiceNames());
        ServiceRecord proxy = Assert.Single(_both.Imported.EndpointsOf("web").Instances).Service;
        Assert.Equal(("web-sidecar-proxy-instance-0", "198.51.100.1", 443), (proxy.Id, proxy.Address, proxy.Port));
        Assert.Equal(new PeerMeta("web.default.default.west.external.td.consul", ["spiffe://td.consul/ns/default/dc/dc1/svc/web", "spiffe://td.consul/gateway/mesh/dc/dc1"], "tcp"), proxy.Proxy!.PeerMeta);
        _both.RestartWest();
        Assert.Equal(0, _both.Send());
    }

    [Fact]
    public void An_imported_service_moves_with_the_range_of_virtual_addresses()
    {
        RegisterMesh();
        _both.Send();

        _both.West.Apply(new SetVirtualRanges(new(VirtualRange.Parse("100.64.0.0/10", isIPv6: false), VirtualRange.Default6)).Encode());

        Assert.Equal("100.64.0.1", _both.Imported.EndpointsOf("web").Instances.First().Service.TaggedAddresses![VirtualIps.Tag].Address);
        Assert.Equal(1, _both.West.Catalog.VirtualIps.Find(PeeringTable.Qualified("east", "web"))?.Uses);
    }

    [Fact]
    public void An_imported_mesh_service_has_a_virtual_address_of_its_own_while_it_is_there()
    {
        _both.West.Register(Node("n1") with { Service = Service("web") with { ConnectNative = true } });
        RegisterMesh();
        _both.Send();
        Assert.Equal("240.0.0.2", _both.Imported.EndpointsOf("web").Instances.First().Service.TaggedAddresses![VirtualIps.Tag].Address);

        _both.East.Deregister("edge");
        _both.Send();
        Assert.Null(_both.West.Catalog.VirtualIps.Find(PeeringTable.Qualified("east", "web")));
    }

    [Fact]
    public void A_deleted_peering_takes_no_more_instances_and_stays_until_its_imports_are_gone()
    {
        _both.Register("n1", Service("web"));
        _both.Send();
        _both.West.Apply(new SetPeering(_both.Peering.Ended(PeeringState.Deleting)).Encode());
        _both.Register("n1", Service("db"));
        _both.Send();

        Assert.False(_both.West.Apply(new RemovePeering("east").Encode()).IsApplied);
        _both.Import(new ServiceUpdate("web", [], []));
        Assert.True(_both.West.Apply(new RemovePeering("east").Encode()).IsApplied);
        Assert.Equal(_both.West.Index, _both.Imported.Service("web").Index);
    }

    private static string[] Rows(CatalogTables catalog, IEnumerable<string> names) =>
        [.. names.SelectMany(name => catalog.Service(name).Instances).Select(static each => $"{each.Node.Name} {each.Node.Address} {each.Service.Id} {each.Service.Name} {each.AllPassing}")];

    private void RegisterMesh()
    {
        foreach (string name in new[] { "consul", "plain", "web" })
            _both.Register("n1", Service(name));
        _both.Register("n1", Service("web-sidecar-proxy") with { Kind = ServiceKinds.ConnectProxy, Proxy = new ServiceProxy { DestinationServiceName = "web" } });
        _both.Register("edge", Service("gateway") with { Kind = ServiceKinds.MeshGateway, TaggedAddresses = new SortedList<string, ServiceAddress> { ["wan"] = new("198.51.100.1", 443) } });
    }
}
