using System.Globalization;
using Praetor.Core;
using Praetor.Core.Codec;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.Http.Mesh;

/// <summary>A sidecar that the flags of <c>connect proxy</c> describe (mesh 7.1). The command checks them, and a server plans from the same words.</summary>
internal static class UnregisteredProxy
{
    private const int MaxUpstreams = 1000;

    /// <summary>Returns the registration that the sidecar would have. Its port is 0 without a public listener.</summary>
    /// <exception cref="FormatException">A value is wrong; the message is for the user.</exception>
    public static ServiceRecord Parse(string id, string service, string listen, string serviceAddress, IReadOnlyList<string> upstreams)
    {
        if (listen.Length > 0 && serviceAddress.Length == 0)
            throw new FormatException("-service-addr must be specified with -listen so the proxy knows the backend service address.");
        if (upstreams.Count > MaxUpstreams)
            throw new FormatException($"a proxy can have {MaxUpstreams} upstreams at most");
        (ServiceAddress own, ServiceAddress app) = listen.Length > 0 ? (ParseAddress(listen), ParseAddress(serviceAddress)) : (new("", 0), new("", 0));
        return new ServiceRecord
        {
            Kind = ServiceKinds.ConnectProxy,
            Id = id,
            Name = $"{service}-proxy",
            Address = own.Address,
            Port = own.Port,
            Proxy = new ServiceProxy { DestinationServiceName = service, LocalServiceAddress = app.Address, LocalServicePort = app.Port, Upstreams = [.. upstreams.Select(ParseUpstream)] },
        };
    }

    /// <summary>Reads <c>[host:]port</c>.</summary>
    /// <exception cref="FormatException">It has no port.</exception>
    public static ServiceAddress ParseAddress(string text)
    {
        int colon = text.LastIndexOf(':');
        return ushort.TryParse(text.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out ushort port) && port > 0
            ? new ServiceAddress(text[..Math.Max(0, colon)].Trim('[', ']'), port)
            : throw new FormatException($"address {GoQuote.Quote(text)} has no valid port");
    }

    /// <summary>Reads <c>name[.service|.query]:[host:]port</c>.</summary>
    /// <exception cref="FormatException">It has another form.</exception>
    public static ServiceUpstream ParseUpstream(string text)
    {
        if (text.Split(':', 2) is not [{ Length: > 0 } target, string address] || target[0] == '.')
            throw new FormatException($"Upstream value should be name:addr in {GoQuote.Quote(text)}");
        string[] name = target.Split('.', 2);
        string type = Texts.FirstOf(name.ElementAtOrDefault(1), "service");
        if (type is not ("service" or "query"))
            throw new FormatException($"Upstream type must be blank, 'service', or 'query'. Got: {GoQuote.Quote(type)}");
        ServiceAddress local = ParseAddress(address);
        return new ServiceUpstream { DestinationType = type == "query" ? "prepared_query" : type, DestinationName = name[0], LocalBindAddress = local.Address, LocalBindPort = local.Port };
    }
}
