using Praetor.Tests.Support;
using static Praetor.Tests.Executable.Transparent.TwoMachines;
using static Praetor.Tests.Host.Gateways.GatewaySteps;

namespace Praetor.Tests.Executable.Transparent;

/// <summary>connect redirect-traffic and a transparent sidecar, with the real kernel (dataplane 12.12). A call that has passed the sidecar of a service comes from 127.0.0.1.</summary>
public sealed class TransparentModeTests(TwoMachines machines) : IClassFixture<TwoMachines>
{
    private const string Direct = "node from 10.9.0.2";
    private const string MeshOnly = "{'Kind':'mesh','TransparentProxy':{'MeshDestinationsOnly':true}}";

    [Theory]
    [InlineData("nft")]
    [InlineData("iptables")]
    public async Task Virtual_addresses_lead_into_the_mesh_and_others_pass_unless_only_the_mesh_is_allowed_57(string tool)
    {
        await BeginAsync("{'Kind':'mesh'}", tool, "-consul-dns-ip=10.9.0.1 -consul-dns-port=8600");
        string address = await machines.Pod.RunAsync("dig +short @10.9.0.1 pay.virtual.consul");
        Assert.StartsWith("240.", address, StringComparison.Ordinal);

        await UntilAsync("node from 127.0.0.1", () => CallAsync(machines.Pod, $"{address}:1234"));
        await UntilAsync(Direct, () => CallAsync(machines.Pod, "10.9.0.1"));
        await machines.WriteAsync(MeshOnly);
        await UntilAsync(Closed, () => CallAsync(machines.Pod, "10.9.0.1"));
    }

    [Theory]
    [InlineData("nft")]
    [InlineData("iptables")]
    public async Task What_is_excluded_bypasses_the_proxy_and_new_rules_replace_the_old(string tool)
    {
        await BeginAsync(MeshOnly, tool, "-exclude-outbound-port=79:81 -exclude-inbound-port=80");
        Assert.Equal((Direct, "pod from 10.9.0.1"), (await CallAsync(machines.Pod, "10.9.0.1"), await CallAsync(machines.Node, "10.9.0.2")));

        await machines.RedirectAsync(tool, "-proxy-inbound-port=21000 -proxy-outbound-port=15002 -exclude-uid=77 -exclude-outbound-cidr=192.0.2.0/24");

        await UntilAsync(Closed, () => CallAsync(machines.Pod, "10.9.0.1"));
        Assert.NotEqual("pod from 10.9.0.1", await CallAsync(machines.Node, "10.9.0.2"));
        Assert.Equal((Direct, Direct), (await CallAsync(machines.Pod, "10.9.0.1", user: 77), await CallAsync(machines.Pod, "192.0.2.7")));
    }

    [Fact]
    public async Task Plain_calls_reach_exposed_paths_and_the_service_only_if_it_is_permissive_58()
    {
        await BeginAsync("{'Kind':'mesh','AllowEnablingPermissiveMutualTLS':true}", "nft", "-node-name=node");
        Assert.Equal((Closed, "pod from 127.0.0.1"), (await CallAsync(machines.Node, "10.9.0.2"), await CallAsync(machines.Node, "10.9.0.2:21500/health")));

        await machines.WriteAsync("{'Kind':'service-defaults','Name':'web','MutualTLSMode':'permissive'}");

        await UntilAsync("pod from 127.0.0.1", () => CallAsync(machines.Node, "10.9.0.2"));
        Assert.Equal((Closed, "pod from 127.0.0.1"), (await CallAsync(machines.Node, "10.9.0.2:81"), await CallAsync(machines.Node, "127.0.0.1:9000")));
    }

    [Theory]
    [InlineData("tcp")]
    [InlineData("http")]
    public async Task A_destination_is_reached_through_its_terminating_gateway(string protocol)
    {
        await BeginAsync(MeshOnly, "nft");
        await machines.WriteAsync("{'Kind':'terminating-gateway','Name':'out','Services':[{'Name':'*'}]}");
        await machines.WriteAsync($"{{'Kind':'service-defaults','Name':'bank','Protocol':'{protocol}','Destination':{{'Addresses':['192.0.2.7'],'Port':80}}}}");

        await UntilAsync("node from 192.0.2.7", () => CallAsync(machines.Pod, "192.0.2.7"));
        await machines.WriteAsync("{'Kind':'service-defaults','Name':'bank'}");
        await UntilAsync(Closed, () => CallAsync(machines.Pod, "192.0.2.7"));
    }

    [Fact]
    public async Task A_call_to_the_outbound_listener_itself_is_closed_and_does_not_loop()
    {
        await BeginAsync("{'Kind':'mesh'}", "nft");
        await UntilAsync(Direct, () => CallAsync(machines.Pod, "10.9.0.1"));

        Assert.Equal(Closed, await CallAsync(machines.Pod, "127.0.0.1:15002"));
        Assert.InRange((await machines.Pod.RunAsync("ss -Htan dport = 15002")).Split('\n').Length, 0, 2);
    }

    /// <summary>In a new namespace, where the kernel has not tracked connections so far.</summary>
    [Fact]
    public async Task A_connection_from_before_the_rules_lives_on()
    {
        using NetworkNamespace fresh = OrSkip(await NetworkNamespace.TryMakeAsync());

        Assert.Equal($"{Applied}\nb'x'", await fresh.RunAsync($"""
            python3 -c 'import os, socket
            server = socket.create_server(("127.0.0.2", 80)); client = socket.create_connection(("127.0.0.2", 80)); accepted = server.accept()[0]
            os.system("{Repository.Program} connect redirect-traffic -proxy-uid=77 -proxy-inbound-port=1")
            client.send(b"x"); accepted.settimeout(20); print(accepted.recv(1))'
            """));
    }

    private async Task BeginAsync(string mesh, string tool, string flags = "")
    {
        await machines.WriteAsync(mesh);
        await machines.ClearAsync();
        await machines.RedirectAsync(tool, $"-proxy-id=web-proxy {flags}");
    }
}
