using Praetor.Core.Codec;
using Praetor.Core.State.Catalog;

namespace Praetor.Tests.State;

/// <summary>Named ports are stored as a tagged address.</summary>
public sealed class NamedPortCodecTests
{
    private static readonly ServicePort[] s_ports = [new("b=,*", 8080, true), new("a", 9090, false)];

    [Fact]
    public void The_encoding_has_the_default_port_and_one_more_tagged_address() => Assert.Equal(
        Bytes(new ServiceRecord { Port = 8080, TaggedAddresses = Tagged("b%3D%2C%2A=8080*,a=9090") }),
        Bytes(new ServiceRecord { Ports = s_ports }));

    [Fact]
    public void All_ports_come_back_in_their_order()
    {
        var proxy = new ServiceProxy { LocalServicePorts = s_ports, Upstreams = [new(), new() { DestinationPort = "a" }] };

        ServiceRecord read = Read(Bytes(new ServiceRecord { Ports = s_ports, Proxy = proxy }));

        Assert.Equal([.. s_ports, .. s_ports], [.. read.Ports!, .. read.Proxy!.LocalServicePorts!]);
        Assert.Equal(proxy.Upstreams, read.Proxy.Upstreams);
        Assert.Equal((8080, 0, null), (read.Port, read.GivenPort, read.TaggedAddresses));
    }

    [Theory]
    [InlineData("")]
    [InlineData("10.0.0.1")]
    [InlineData("a=1")]
    [InlineData("a=70000*")]
    [InlineData("a=01*")]
    public void Any_other_text_stays_a_tagged_address(string text)
    {
        byte[] bytes = Bytes(new ServiceRecord { TaggedAddresses = Tagged(text) });

        Assert.Null(Read(bytes).Ports);
        Assert.Equal(bytes, Bytes(Read(bytes)));
    }

    private static Dictionary<string, ServiceAddress> Tagged(string text) => new() { ["consul-ports"] = new(text, 0) };

    private static byte[] Bytes(ServiceRecord service) => FieldWriter.ToBytes(to => CatalogCodec.Write(to, service, withIndexes: true));

    private static ServiceRecord Read(byte[] bytes)
    {
        var reader = new FieldReader(bytes);
        return CatalogCodec.ReadService(ref reader, withIndexes: true);
    }
}
