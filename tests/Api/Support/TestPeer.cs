using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Peering;

namespace Praetor.Tests.Support;

/// <summary>The commands that a stream from the peer east would write. Its only node is called n1.</summary>
internal static class TestPeer
{
    /// <summary>Tokens for the rule about imports (datacenters 6.8).</summary>
    public static RuledCallers Callers() => new(new Dictionary<string, string>
    {
        ["all"] = """node_prefix "" { policy = "read" } service_prefix "" { policy = "read" }""",
        ["proxy"] = """service "other" { policy = "write" }""",
        ["named"] = """node_prefix "" { policy = "read" } service_prefix "web" { policy = "read" }""",
    });

    public static CommandBuffer Create() => new SetPeering(new PeeringRecord
    {
        Id = "1",
        Name = "east",
        PeerId = "2",
        Remote = new PeerFacts { Datacenter = "dc9", TrustDomain = "td2.consul", Roots = ["root of east"], Addresses = ["[2001:db8::1]:8503"] },
    }).Encode();

    public static CommandBuffer Import(ServiceRecord service, SharedHealth health = SharedHealth.Passing)
    {
        var node = new NodeRecord { Name = "n1", Address = "10.9.0.1", Datacenter = "dc9", TaggedAddresses = new SortedList<string, string> { ["wan"] = "198.51.100.1" } };
        return new ImportServices("east", "1", [new ServiceUpdate(service.Name, [new SharedInstance(node, service, health)], null)]).Encode();
    }

    public static CommandBuffer Remove(string service) => new ImportServices("east", "1", [new ServiceUpdate(service, [], [])]).Encode();

    /// <summary>The instance that stands for a mesh gateway of the peer.</summary>
    public static ServiceRecord Proxy(string service, string protocol = "tcp", string? sni = null, string? identity = null) => new()
    {
        Id = $"{service}-sidecar-proxy-instance-0",
        Name = $"{service}-sidecar-proxy",
        Address = "198.51.100.2",
        Port = 443,
        Proxy = new ServiceProxy
        {
            DestinationServiceName = service,
            PeerMeta = new PeerMeta(sni ?? $"{service}.default.default.west.external.td2.consul", [identity ?? $"spiffe://td2.consul/ns/default/dc/dc9/svc/{service}"], protocol),
        },
    };

    public static async Task ApplyAsync(this TestServer server, params CommandBuffer[] commands)
    {
        foreach (CommandBuffer command in commands)
            Assert.True((await server.Runtime.ProposeAsync(command, TestContext.Current.CancellationToken)).IsApplied);
    }
}
