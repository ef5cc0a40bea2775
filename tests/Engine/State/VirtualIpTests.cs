using System.Net;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Identities;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.ConfigEntries;
using Praetor.Storage.Heap;
using Praetor.Tests.Mesh;

namespace Praetor.Tests.State;

/// <summary>Virtual addresses of services in the mesh (mesh, virtual IPs).</summary>
public sealed class VirtualIpTests
{
    private readonly StateHarness _state = new();

    [Fact]
    public void A_service_gets_the_next_address_with_its_first_instance_in_the_mesh()
    {
        Register("n1", StateHarness.Service("plain"));
        Register("n1", Proxy("web"));
        Register("n1", StateHarness.Service("db", port: 5432) with { ConnectNative = true });

        Assert.Null(Address("n1", "plain"));
        Assert.Equal(new ServiceAddress("240.0.0.1", 21000), Address("n1", "web-proxy"));
        Assert.Equal(new ServiceAddress("240.0.0.2", 5432), Address("n1", "db"));
    }

    [Fact]
    public void All_instances_of_a_service_show_the_same_address()
    {
        Register("n1", Proxy("web"));
        Register("n2", Proxy("Web"));

        Assert.Equal("240.0.0.1", Address("n2", "Web-proxy")?.Address);
        Assert.Equal(2, _state.Catalog.VirtualIps.Find("web")?.Uses);
    }

    [Fact]
    public void The_address_of_a_service_without_instances_is_assigned_again()
    {
        Register("n1", Proxy("web"));
        Register("n2", Proxy("web"));
        Register("n1", Proxy("db"));
        _state.Deregister("n1", service: "web-proxy");
        Assert.NotNull(_state.Catalog.VirtualIps.Find("web"));
        _state.Deregister("n2");
        Assert.Null(_state.Catalog.VirtualIps.Find("web"));

        Register("n1", Proxy("cache"));
        Assert.Equal("240.0.0.1", Address("n1", "cache-proxy")?.Address);
    }

    [Fact]
    public void A_proxy_that_moves_to_another_service_gets_the_address_of_that_service()
    {
        Register("n1", Proxy("web"));
        Register("n1", Proxy("web") with { Proxy = new ServiceProxy { DestinationServiceName = "db" } });

        Assert.Equal("240.0.0.1", Address("n1", "web-proxy")?.Address);
        Assert.Null(_state.Catalog.VirtualIps.Find("web"));
        Assert.Equal(1, _state.Catalog.VirtualIps.Find("db")?.Uses);
    }

    [Fact]
    public void A_registration_without_the_address_changes_nothing()
    {
        Register("n1", Proxy("web"));
        long index = _state.Catalog.ServicesIndex;

        Register("n1", Proxy("web"));
        Assert.Equal(index, _state.Catalog.ServicesIndex);
        Assert.True(_state.Catalog.IsUnchangedBy(StateHarness.Node("n1") with { Service = Proxy("web") }));
    }

    [Fact]
    public void A_service_outside_the_mesh_has_no_virtual_address_even_if_registered_with_one()
    {
        Register("n1", StateHarness.Service("web") with { ConnectNative = true });
        Register("n1", StateHarness.Service("web") with { TaggedAddresses = _state.Catalog.FindService("n1", "web")!.TaggedAddresses });

        Assert.Null(Address("n1", "web"));
        Assert.Null(_state.Catalog.VirtualIps.Find("web"));
    }

    [Fact]
    public void A_manual_address_is_taken_from_its_previous_service()
    {
        Register("n1", Proxy("web"));
        Register("n1", Proxy("db"));

        Assert.Equal([], Set("web", "1.1.1.1", "2.2.2.2"));
        Assert.Equal(["web"], Set("db", "2.2.2.2"));
        Assert.Equal(["1.1.1.1"], _state.Catalog.VirtualIps.Find("web")?.Manual);
        Assert.Equal(["2.2.2.2"], _state.Catalog.VirtualIps.Find("db")?.Manual);
    }

    [Fact]
    public void New_manual_addresses_replace_the_old_ones()
    {
        Register("n1", Proxy("web"));
        Register("n1", Proxy("db"));
        Set("web", "1.1.1.1");
        Set("web", "2.2.2.2");

        Assert.Equal(["2.2.2.2"], _state.Catalog.VirtualIps.Find("web")?.Manual);
        Assert.Equal([], Set("db", "1.1.1.1"));
    }

    [Fact]
    public void A_service_outside_the_mesh_is_not_found() => Assert.Equal(CommandOutcome.NotApplied, _state.Apply(new SetVirtualIps("none", ["1.1.1.1"]).Encode()).Outcome);

    [Theory]
    [InlineData("x", "\"x\" is not a valid IPv4 address")]
    [InlineData("::1", "\"::1\" is not a valid IPv4 address")]
    [InlineData("1.2.3", "\"1.2.3\" is not a valid IPv4 address")]
    [InlineData("010.0.0.1", "\"010.0.0.1\" is not a valid IPv4 address")]
    public void A_malformed_virtual_address_is_refused(string address, string text) => Assert.Equal(text, _state.Apply(new SetVirtualIps("web", [address]).Encode()).Refusal);

    [Theory]
    [InlineData("""{"Kind":"service-defaults","Name":"web"}""", true)]
    [InlineData("""{"Kind":"service-router","Name":"web"}""", true)]
    [InlineData("""{"Kind":"service-splitter","Name":"web"}""", true)]
    [InlineData("""{"Kind":"service-resolver","Name":"web"}""", true)]
    [InlineData("""{"Kind":"service-intentions","Name":"web"}""", true)]
    [InlineData("""{"Kind":"service-intentions","Name":"*"}""", false)]
    [InlineData("""{"Kind":"terminating-gateway","Name":"web"}""", false)]
    public void A_service_with_a_config_entry_has_an_address_also_without_instances(string entry, bool hasAddress)
    {
        Assert.True(_state.Write(entry).IsApplied);
        Assert.True(_state.Write(entry).IsApplied);
        EntryRecord written = _state.Root.ConfigEntries.All().Single();
        Assert.Equal(hasAddress, _state.Catalog.VirtualIps.Find(written.Name) is not null);

        Assert.True(_state.Apply(new DeleteEntry(written.Kind, written.Name, _state.Root.ConfigEntries.Index).Encode()).IsApplied);
        Assert.Null(_state.Catalog.VirtualIps.Find(written.Name));
    }

    [Fact]
    public void A_service_keeps_its_address_while_an_instance_or_an_entry_needs_it()
    {
        _state.Write("""{"Kind":"service-defaults","Name":"web"}""");
        Register("n1", Proxy("web"));
        _state.Apply(new DeleteEntry("service-defaults", "web", _state.Root.ConfigEntries.Index).Encode());
        Assert.Equal("240.0.0.1", Address("n1", "web-proxy")?.Address);
        _state.Write("""{"Kind":"service-resolver","Name":"web"}""");
        _state.Deregister("n1", service: "web-proxy");
        Assert.Equal("240.0.0.1", _state.Catalog.VirtualIps.Find("web")?.Address);
    }

    [Fact]
    public void A_service_that_only_a_terminating_gateway_links_has_an_address()
    {
        _state.Write("""{"Kind":"terminating-gateway","Name":"out","Services":[{"Name":"db"},{"Name":"*"},{"Name":"Mail"}]}""");
        Assert.Equal(("240.0.0.1", "240.0.0.2"), (_state.Catalog.VirtualIps.Find("db")?.Address, _state.Catalog.VirtualIps.Find("mail")?.Address));
        Assert.Null(_state.Catalog.VirtualIps.Find("*"));

        _state.Write("""{"Kind":"terminating-gateway","Name":"out","Services":[{"Name":"cache"},{"Name":"mail"}]}""");
        Assert.Equal((null, "240.0.0.2", "240.0.0.3"), (_state.Catalog.VirtualIps.Find("db")?.Address, _state.Catalog.VirtualIps.Find("mail")?.Address, _state.Catalog.VirtualIps.Find("cache")?.Address));

        _state.Apply(new DeleteEntry("terminating-gateway", "out", _state.Root.ConfigEntries.Index).Encode());
        Assert.Empty(_state.Catalog.VirtualIps.All());
    }

    [Fact]
    public void A_terminating_gateway_shows_the_address_of_each_linked_service()
    {
        ServiceRecord gateway = StateHarness.Service("out", port: 8443) with { Kind = ServiceKinds.TerminatingGateway };
        Register("n1", gateway);
        Register("n1", StateHarness.Service("out", id: "namesake"));
        long before = _state.Catalog.Service("out").IndexWithoutChecks;
        _state.Write("""{"Kind":"terminating-gateway","Name":"out","Services":[{"Name":"db"},{"Name":"mail"}]}""");
        Assert.Equal(["consul-virtual:db 240.0.0.1:8443", "consul-virtual:mail 240.0.0.2:8443"], Addresses(_state, "n1"));
        Assert.True(_state.Catalog.Service("out").IndexWithoutChecks > before);
        Assert.Null(_state.Catalog.FindService("n1", "namesake")?.TaggedAddresses);

        Register("n2", gateway);
        Assert.Equal(Addresses(_state, "n1"), Addresses(_state, "n2"));
        Assert.True(_state.Catalog.IsUnchangedBy(StateHarness.Node("n2") with { Service = gateway }));

        StateHarness restored = StateHarness.Restored(new MemoryStream(_state.Snapshot()), new MemoryRecordHeap());
        restored.Register(StateHarness.Node("n3") with { Service = gateway });
        Assert.Equal(Addresses(_state, "n1"), Addresses(restored, "n3"));

        _state.Write("""{"Kind":"terminating-gateway","Name":"out","Services":[{"Name":"mail"}]}""");
        Assert.Equal(["consul-virtual:mail 240.0.0.2:8443"], Addresses(_state, "n1"));
        _state.Apply(new DeleteEntry("terminating-gateway", "out", _state.Root.ConfigEntries.Index).Encode());
        Assert.Empty(Addresses(_state, "n1"));
    }

    [Theory]
    [InlineData("2000::/3", 1u, "2000::ffff:0:1")]
    [InlineData("fd77::/64", 70_000u, "fd77::ffff:1:1170")]
    [InlineData("fd77::1:0/112", 2u, "fd77::1:2")]
    [InlineData("fd77::/126", 3u, "2000::ffff:0:3")]
    [InlineData("100.64.9.9/10", 258u, "100.64.1.2")]
    [InlineData("10.0.0.0/30", 2u, "10.0.0.2")]
    [InlineData("10.0.0.0/30", 3u, "240.0.0.3")]
    [InlineData("240.0.1.0/24", 257u, "240.0.2.1")]
    public void A_number_has_one_address_in_its_range_or_else_in_the_default(string network, uint number, string address)
    {
        var range = VirtualRange.Parse(network, network.Contains(':', StringComparison.Ordinal));

        Assert.Equal(address, range.AddressOf(number));
        Assert.True(range.Reserves(IPAddress.Parse(address)));
    }

    [Fact]
    public void Other_ranges_move_all_addresses_and_outlast_a_snapshot()
    {
        Register("n1", Proxy("web"));
        Register("n1", StateHarness.Service("out", port: 8443) with { Kind = ServiceKinds.TerminatingGateway });
        _state.Write("""{"Kind":"terminating-gateway","Name":"out","Services":[{"Name":"db"}]}""");
        _state.Apply(new SetFeatureLevel(FeatureLevel.Floor).Encode());

        _state.Apply(new SetVirtualRanges(new(VirtualRange.Parse("100.64.0.0/10", false), VirtualRange.Parse("fd77::/64", true))).Encode());

        Assert.Equal(("100.64.0.1", 1), (Address("n1", "web-proxy")?.Address, _state.Catalog.VirtualIps.Find("web")?.Uses));
        Assert.Equal(["consul-virtual:db 100.64.0.2:8443"], Addresses(_state, "n1"));
        StateHarness restored = StateHarness.Restored(new MemoryStream(_state.Snapshot()), new MemoryRecordHeap());
        restored.Register(StateHarness.Node("n1") with { Service = Proxy("zoo") });
        Assert.Equal(
            ["100.64.0.2 fd77::ffff:0:2", "100.64.0.1 fd77::ffff:0:1", "100.64.0.3 fd77::ffff:0:3"],
            restored.Catalog.VirtualIps.All().Select(static ip => $"{ip.Address} {ip.Address6}"));
    }

    private static string[] Addresses(StateHarness state, string node) =>
        [.. (state.Catalog.FindService(node, "out")!.TaggedAddresses ?? new SortedList<string, ServiceAddress>()).Select(static tagged => $"{tagged.Key} {tagged.Value.Address}:{tagged.Value.Port}")];

    private void Register(string node, ServiceRecord service) => Assert.True(_state.Register(StateHarness.Node(node) with { Service = service }).IsApplied);

    private static ServiceRecord Proxy(string destination) =>
        StateHarness.Service($"{destination}-proxy", port: 21000) with { Kind = ServiceKinds.ConnectProxy, Proxy = new ServiceProxy { DestinationServiceName = destination } };

    private ServiceAddress? Address(string node, string id) => _state.Catalog.FindService(node, id)?.TaggedAddresses?.GetValueOrDefault(VirtualIps.Tag);

    private string[] Set(string service, params string[] addresses)
    {
        CommandResult result = _state.Apply(new SetVirtualIps(service, addresses).Encode());
        Assert.True(result.IsApplied, result.Refusal);
        var reader = new FieldReader(result.Payload);
        return reader.TextList() ?? [];
    }
}
