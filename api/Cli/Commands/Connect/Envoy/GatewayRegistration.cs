using System.Net;
using System.Net.Sockets;
using Praetor.Api.Cli.Commands.Connect.Proxy;
using Praetor.Api.Client;
using Praetor.Core;
using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.State.Catalog;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Cli.Commands.Connect.Envoy;

/// <summary>What <c>connect envoy -register</c> registers (mesh 7.2). Its check dials Envoy, since this process ends.</summary>
internal static class GatewayRegistration
{
    private const string TaggedBinds = """{"envoy_gateway_no_default_bind":true,"envoy_gateway_bind_tagged_addresses":true}""";

    /// <summary>Registers the gateway that the flags describe.</summary>
    /// <exception cref="FormatException">The message is for the user.</exception>
    public static async Task RegisterAsync(ConsulClient client, OwnRegistration described, CancellationToken cancellation)
    {
        ServiceRecord service = described.Service;
        if (service.Proxy is null && service.Address.Length > 0)
        {
            if (!CanBind(service.Address))
            {
                throw new FormatException($"The LAN address {GoQuote.Quote(service.Address)} is not an IP address of this host. "
                    + "Give another -address, or say with -bind-address where Envoy listens");
            }

            if (service.TaggedAddresses?.GetValueOrDefault("wan") is { } wan && CanBind(wan.Address))
                service = service with { Proxy = new ServiceProxy { ConfigJson = TaggedBinds } };
        }

        string dialed = Hosts.WithPort(Texts.FirstOf(service.Address, OwnAddresses.Loopback()), service.Port);
        // The ports of an API gateway are in its config entry, so nothing is known to listen at this one.
        OwnRegistration registration = described with { Service = service, Check = service.Kind == ServiceKinds.ApiGateway ? null : Check };
        if (await registration.RegisterAsync(client, cancellation).ConfigureAwait(false) is { } error)
            throw new FormatException($"Error registering service {GoQuote.Quote(service.Name)}: {error}");

        void Check(GoJsonWriter json)
        {
            json.Member("Name"u8, $"{service.Kind} listening");
            json.Member("TCP"u8, dialed);
            json.Member("Interval"u8, "10s");
        }
    }

    private static bool CanBind(string address)
    {
        if (!GoAddress.TryParse(address, out IPAddress? ip))
            return false;
        try
        {
            using var socket = new Socket(ip.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            BoundSocket.SetSource(socket, ip);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
