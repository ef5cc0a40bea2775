using System.Net;
using Praetor.Api.Client;
using Praetor.Api.Config;

namespace Praetor.Api.Hosting;

/// <summary>Access of the agent's parts to its own HTTP API.</summary>
internal static class OwnHttpClient
{
    /// <summary>True if there is a listener that <see cref="SettingsOf"/> can name.</summary>
    public static bool CanReach(AgentConfig config) => ListenerOf(config) is not null;

    /// <summary>The certificate of HTTPS is not verified: this process holds the port, and need not be named by that address.</summary>
    public static ClientSettings SettingsOf(AgentContext context) => new()
    {
        Address = AddressOf(ListenerOf(context.Config)!),
        UseTls = context.Config.Addresses.Http.Count == 0,
        SkipVerify = true,
        ClientCertificate = context.Current.Tls.Https is { VerifyIncoming: true, CertFile: [_, ..] file } ? file : null,
        ClientKey = context.Current.Tls.Https.KeyFile,
    };

    private static ListenAddress? ListenerOf(AgentConfig config) =>
        config.Addresses.Http.Concat(config.Addresses.Https.Where(static each => each.SocketPath is null)).FirstOrDefault();

    /// <summary>Returns the loopback address for a listener on all addresses.</summary>
    private static string AddressOf(ListenAddress address)
    {
        if (address.SocketPath is { } path)
            return $"unix://{path}";
        IPEndPoint endPoint = address.EndPoint!;
        IPAddress reached = endPoint.Address;
        if (reached.Equals(IPAddress.Any))
            reached = IPAddress.Loopback;
        else if (reached.Equals(IPAddress.IPv6Any))
            reached = IPAddress.IPv6Loopback;
        return new IPEndPoint(reached, endPoint.Port).ToString();
    }
}
