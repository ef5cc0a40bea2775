using System.Net.Sockets;
using Praetor.Api.Config;
using Praetor.Api.Dns;
using Praetor.Api.Dns.Names;
using Praetor.Api.Dns.Recursion;
using Praetor.Core;

namespace Praetor.Api.Hosting;

/// <summary>The DNS interface on its listeners.</summary>
internal static class DnsApi
{
    /// <summary>Starts to answer, at the configured addresses unless the caller has them. Returns null if none is configured.</summary>
    /// <exception cref="AgentStartException">An address cannot be bound, or a setting is invalid.</exception>
    public static IDnsListener? Start(AgentContext context, IDatacenter datacenter, bool binds = true)
    {
        AgentConfig config = context.Config;
        if (config.Addresses.Dns.Count == 0)
            return null;
        if (Refusal(config) is { } refusal)
            throw new AgentStartException(refusal);
        var options = new DnsServerOptions
        {
            Addresses = binds ? [.. config.Addresses.Dns.Select(static listener => listener.EndPoint!)] : [],
            Domain = config.Dns.Domain,
            AltDomain = config.Dns.AltDomain,
            Datacenter = config.Datacenter,
            Agent = config.NodeName,
            Meters = new DnsMeters(context.Meter, config.NodeName),
            Token = () => context.Tokens.OfDns,
            Options = OptionsOf(context),
        };
        try
        {
            IDnsListener listener = context.Keep(datacenter.ListenDns(options));
            context.OnReload(_ => listener.Reload(OptionsOf(context)));
            context.DeadRecursors = () => listener.DeadRecursors;
            return listener;
        }
        catch (SocketException cause)
        {
            throw new AgentStartException($"error starting DNS server: {BindErrors.Explain(cause, config.Addresses.Dns)}", cause);
        }
    }

    /// <summary>Returns the setting with which DNS cannot start, or null.</summary>
    public static string? Refusal(AgentConfig config)
    {
        if (config.Addresses.Dns.Count == 0)
            return null;
        try
        {
            foreach (string recursor in config.Addresses.Recursors)
                _ = Recursors.Parse(recursor);
            _ = new DnsZone(config.Dns.Domain, config.Dns.AltDomain, config.Datacenter);
            return null;
        }
        catch (FormatException cause)
        {
            return $"Invalid recursor address: {cause.Message}";
        }
        catch (ArgumentException cause)
        {
            return $"error starting DNS server: {cause.Message}";
        }
    }

    /// <summary>Returns the present settings. Replies from a copy are not kept, or they would stand in for Consul's newer ones.</summary>
    public static DnsOptions OptionsOf(AgentContext context) => context.Setup.Move is { IsSwitched: false }
        ? OptionsOf(context.Current) with { LastKnownMaxAge = TimeSpan.Zero }
        : OptionsOf(context.Current);

    private static DnsOptions OptionsOf(AgentConfig config) => new()
    {
        AllowStale = config.Dns.AllowStale,
        MaxStale = config.Dns.MaxStale,
        LastKnownMaxAge = config.Dns.LastKnownMaxAge,
        LastKnownTtl = config.Dns.LastKnownTtl,
        NodeTtl = config.Dns.NodeTtl,
        ServiceTtl = config.Dns.ServiceTtl,
        EnableTruncate = config.Dns.EnableTruncate,
        OnlyPassing = config.Dns.OnlyPassing,
        FailoverNearest = config.Dns.FailoverNearest,
        FailoverDatacenters = config.Dns.FailoverDatacenters,
        WanAddressesOutside = config.TranslateWanAddresses ? config.Datacenter : "",
        HasIPv6 = Hosts.IsIPv6(config.Addresses.Advertise.ToString()),
        Recursors = config.Addresses.Recursors,
        Recurses = config.Addresses.Recursors.Count > 0,
        RecursorStrategy = config.Dns.RecursorStrategy,
        RecursorTimeout = config.Dns.RecursorTimeout,
        DisableCompression = config.Dns.DisableCompression,
        UdpAnswerLimit = config.Dns.UdpAnswerLimit,
        ARecordLimit = config.Dns.ARecordLimit,
        EnableAdditionalNodeMetaTxt = config.Dns.NodeMetaTxt,
        Soa = new SoaOptions { RefreshS = config.Dns.Soa.Refresh, RetryS = config.Dns.Soa.Retry, ExpireS = config.Dns.Soa.Expire, MinTtlS = config.Dns.Soa.MinTtl },
    };
}
