using Praetor.Tests.Host.Proxies;
using static Praetor.Tests.Host.Proxies.MeshSteps;

namespace Praetor.Tests.Host.NamedPorts;

/// <summary>Registrations with named ports in the mesh.</summary>
internal static class PortSteps
{
    /// <summary>Registers a service with the ports main and Admin, and returns the port of its sidecar.</summary>
    public static async Task<int> PortsAsync(this HostedAgent agent, string name, NamedApp main, NamedApp admin, string sidecar = Passing)
    {
        int port = NextPort();
        await agent.RegisterAsync(name,
            $"'Ports':[{{'Name':'main','Port':{main.Port},'Default':true}},{{'Name':'Admin','Port':{admin.Port}}}],"
            + $"'Connect':{{'SidecarService':{{'Address':'{agent.Address}','Port':{port},{sidecar} }} }}");
        return port;
    }

    /// <summary>Registers <c>to-DESTINATION</c>, and returns the ports of its upstreams to the default port and to admin.</summary>
    public static async Task<(int ToDefault, int ToAdmin)> CallsBothAsync(this HostedAgent agent, string destination, string more = "")
    {
        (int toDefault, int toAdmin) = (NextPort(), NextPort());
        string upstream = $"{more}'DestinationName':'{destination}','LocalBindAddress':'{agent.Address}','LocalBindPort':";
        await agent.SidecarAsync($"to-{destination}", 1,
            $"'Upstreams':[{{{upstream}{toDefault}}},{{{upstream}{toAdmin},'DestinationPort':'admin'}}]");
        return (toDefault, toAdmin);
    }
}
