using System.Net;
using Praetor.Api.Config;
using Praetor.Api.Config.Sources;
using Praetor.Api.Hosting.Doctor;
using Praetor.Core.Doctor;
using Praetor.Transport.Sockets;

namespace Praetor.Tests.Doctor;

public sealed class StartAddressesTests
{
    private readonly Dictionary<string, bool?> _isLocal = new() { ["10.0.0.1"] = true, ["10.0.0.2"] = true };

    [Theory]
    [InlineData("bind_addr = \"10.0.0.1\"", SymptomKind.LostAddress)]
    [InlineData("bind_addr = \"0.0.0.0\" advertise_addr = \"10.0.0.1\"", SymptomKind.LostAddress)]
    [InlineData("bind_addr = \"10.0.0.1\" advertise_addr = \"192.0.2.1\"", SymptomKind.LostAddress)]
    [InlineData("bind_addr = \"10.0.0.2\" serf_lan = \"10.0.0.1\"", SymptomKind.LostAddress)]
    [InlineData("bind_addr = \"10.0.0.2\" advertise_addr_wan = \"10.0.0.1\"", SymptomKind.LostWanAddress)]
    public void An_address_is_one_symptom_while_it_is_gone(string settings, SymptomKind kind)
    {
        StartAddresses addresses = Start(settings);

        _isLocal["10.0.0.1"] = false;
        Assert.Equal([new Symptom(kind, "n1", "10.0.0.1")], addresses.Lost("n1"));
        _isLocal["10.0.0.1"] = true;
        Assert.Empty(addresses.Lost("n1"));
    }

    [Fact]
    public void An_address_that_never_was_local_is_not_lost() =>
        Assert.Empty(Start("bind_addr = \"0.0.0.0\" advertise_addr = \"192.0.2.1\"").Lost("n1"));

    [Fact]
    public void An_address_is_not_lost_if_the_kernel_cannot_be_asked()
    {
        StartAddresses addresses = Start("bind_addr = \"10.0.0.1\"");
        _isLocal["10.0.0.1"] = null;

        Assert.Empty(addresses.Lost("n1"));
    }

    [Fact]
    public void A_caller_that_may_not_know_the_node_does_not_learn_the_address()
    {
        StartAddresses addresses = Start("bind_addr = \"10.0.0.1\"");
        _isLocal["10.0.0.1"] = false;

        Assert.DoesNotContain("10.0", Assert.Single(addresses.Lost("")).Detail, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("127.0.0.1", true)]
    [InlineData("127.8.9.10", true)]
    [InlineData("203.0.113.201", false)]
    public void The_kernel_tells_which_addresses_the_machine_has(string address, bool expected) =>
        Assert.Equal(expected, OwnAddresses.Has(IPAddress.Parse(address)));

    private StartAddresses Start(string settings)
    {
        ConfigLoad load = ConfigLoader.Load(new ConfigInput { DevMode = true, Fragments = [settings] }, new HostFacts("h", () => []));
        Assert.Null(load.Error);
        return new StartAddresses(load.Config!, address => _isLocal.GetValueOrDefault(address.ToString(), false));
    }
}
