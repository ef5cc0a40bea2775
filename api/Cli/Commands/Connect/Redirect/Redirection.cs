using System.Globalization;
using System.Net;
using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Core;
using Praetor.Core.Codec;

namespace Praetor.Api.Cli.Commands.Connect.Redirect;

/// <summary>Which TCP connections are led to a transparent proxy (mesh 7.3).</summary>
internal sealed record Redirection
{
    public const int DefaultOutboundPort = 15001;

    /// <summary>The public listener of the proxy.</summary>
    public required string InboundPort { get; init; }

    /// <summary>The listener for the calls of the service.</summary>
    public required string OutboundPort { get; init; }

    /// <summary>Users whose connections are left alone, that of the proxy included.</summary>
    public required IReadOnlyList<string> Users { get; init; }

    /// <summary>Local ports, or ranges as <c>first:last</c>, that are left alone.</summary>
    public required IReadOnlyList<string> InboundPorts { get; init; }

    /// <summary>The same for remote ports.</summary>
    public required IReadOnlyList<string> OutboundPorts { get; init; }

    /// <summary>Remote addresses and networks that are left alone.</summary>
    public required IReadOnlyList<string> Networks { get; init; }

    /// <summary>Where DNS queries go; empty to leave them alone.</summary>
    public required string DnsAddress { get; init; }

    /// <summary>If not empty, only the queries for <see cref="DnsAddress"/> are redirected, to this port.</summary>
    public required string DnsPort { get; init; }

    /// <summary>True if connections over IPv6 are redirected, too.</summary>
    public bool CoversIPv6 { get; init; }

    /// <summary>Returns the rules with the addresses of one family.</summary>
    public Redirection Of(bool isIPv6) => this with
    {
        Networks = [.. Networks.Where(network => network.Contains(':', StringComparison.Ordinal) == isIPv6)],
        DnsAddress = Hosts.IsIPv6(DnsAddress) == isIPv6 ? DnsAddress : "",
    };

    /// <summary>Takes the ports from the registration of a sidecar. What the proxy offers without TLS is left alone.</summary>
    public Redirection For(JsonElement service, IEnumerable<JsonElement> checks)
    {
        JsonElement proxy = service.Field("Proxy"), config = proxy.Field("Config");
        IEnumerable<string> open = new[] { config.Text("envoy_prometheus_bind_addr"), config.Text("envoy_stats_bind_addr") }.Select(static address => address[(address.LastIndexOf(':') + 1)..])
            .Concat(proxy.Field("Expose").Field("Paths").Elements().Select(static path => path.Text("ListenerPort")))
            .Concat(checks.Where(check => check.Text("ServiceID") == proxy.Text("DestinationServiceID")).Select(static check => check.Text("ExposedPort")));
        return this with
        {
            InboundPort = config.Text("bind_port") is not ("" or "0") and var bound ? bound : service.Text("Port"),
            OutboundPort = proxy.Field("TransparentProxy").Text("OutboundListenerPort") is not ("" or "0") and var given ? given : OutboundPort,
            InboundPorts = [.. InboundPorts, .. open.Where(static port => port is not ("" or "0"))],
        };
    }

    /// <summary>Returns null or the first wrong value. The values become a script that runs as root, and some of them come from the catalog.</summary>
    public string? Problem() =>
        Wrong("port", DnsPort.Length > 0 ? [InboundPort, OutboundPort, DnsPort] : [InboundPort, OutboundPort], IsPort)
        ?? Wrong("port", InboundPorts.Concat(OutboundPorts), static range => range.Split(':', 2).All(IsPort))
        ?? Wrong("user", Users, static user => user.Length > 0 && user[0] != '-' && user.All(static c => char.IsAsciiLetterOrDigit(c) || c is '_' or '-'))
        ?? Wrong("network", Networks, static network => network.Split('/', 2) is var parts && IsAddress(parts[0])
            && (parts.Length == 1 || IsNumber(parts[1], 0, Hosts.IsIPv6(parts[0]) ? 128 : 32)))
        ?? Wrong("IP address", [DnsAddress], static address => address.Length == 0 || IsAddress(address))
        ?? (Hosts.IsIPv6(DnsAddress) && !CoversIPv6 ? "an IPv6 address in -consul-dns-ip needs -ipv6" : null);

    private static string? Wrong(string what, IEnumerable<string> values, Func<string, bool> isRight) =>
        values.FirstOrDefault(value => !isRight(value)) is { } wrong ? $"{GoQuote.Quote(wrong)} is not a valid {what}" : null;

    private static bool IsPort(string text) => IsNumber(text, 1, ushort.MaxValue);

    private static bool IsNumber(string text, int min, int max) =>
        int.TryParse(text, CultureInfo.InvariantCulture, out int number) && number >= min && number <= max && number.ToString(CultureInfo.InvariantCulture) == text;

    /// <summary>The parser also takes brackets, a port, and any text as a zone.</summary>
    private static bool IsAddress(string text) => Hosts.IsIPv6(text) ? text.All(static c => char.IsAsciiHexDigit(c) || c == ':')
        : !text.Contains(':', StringComparison.Ordinal) && GoAddress.TryParse(text, out IPAddress? address) && address.ToString() == text;
}
