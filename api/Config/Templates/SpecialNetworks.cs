using System.Net;
using Praetor.Api.Config.Schema;
using Praetor.Core.Codec;

namespace Praetor.Api.Config.Templates;

/// <summary>Networks that RFCs set aside, by number of the RFC. Immutable.</summary>
internal static class SpecialNetworks
{
    /// <summary>go-sockaddr lists the networks that routers do not forward under this number.</summary>
    private const long NotForwardable = uint.MaxValue;

    private static readonly Dictionary<long, string> s_networks = new()
    {
        [919] = "255.255.255.255/32",
        [1112] = "224.0.0.0/4",
        [1122] = "0.0.0.0/8 127.0.0.0/8",
        [1918] = "10.0.0.0/8 172.16.0.0/12 192.168.0.0/16",
        [2544] = "198.18.0.0/15",
        [2765] = "::ffff:0:0/96",
        [2928] = "2001::/23",
        [3056] = "2002::/16",
        [3068] = "192.88.99.0/24 2002:c058:6301::/120",
        [3171] = "224.0.0.0/4",
        [3330] = "0.0.0.0/8 10.0.0.0/8 127.0.0.0/8 169.254.0.0/16 172.16.0.0/12 192.0.2.0/24 192.88.99.0/24 192.168.0.0/16 198.18.0.0/15 224.0.0.0/4 240.0.0.0/4",
        [3849] = "2001:db8::/32",
        [3927] = "169.254.0.0/16",
        [4038] = "::ffff:0:0/96",
        [4193] = "fc00::/7",
        [4291] = "::/128 ::1/128 ::/96 ::ffff:0:0/96 fe80::/10 fec0::/10 ff00::/8",
        [4380] = "2001::/32",
        [4773] = "2001::/23",
        [4843] = "2001:10::/28",
        [5180] = "2001:2::/48",
        [5735] = "192.0.2.0/24 198.51.100.0/24 203.0.113.0/24 198.18.0.0/15",
        [5737] = "192.0.2.0/24 198.51.100.0/24 203.0.113.0/24",
        [6052] = "64:ff9b::/96",
        [6333] = "192.0.0.0/29",
        [6598] = "100.64.0.0/10",
        [6666] = "100::/64",
        [6890] = "0.0.0.0/8 10.0.0.0/8 100.64.0.0/10 127.0.0.0/8 169.254.0.0/16 172.16.0.0/12 192.0.0.0/24 192.0.2.0/24 192.88.99.0/24 192.168.0.0/16 198.18.0.0/15 198.51.100.0/24 "
            + "203.0.113.0/24 240.0.0.0/4 ::1/128 ::/128 64:ff9b::/96 ::ffff:0:0/96 100::/64 2001::/23 2001:db8::/32 2002::/16 fc00::/7 fe80::/10",
        [7335] = "192.0.0.0/29",
    };

    /// <summary>Whether an address is in a network of an RFC; null if the RFC is not known.</summary>
    public static bool? Contain(long rfc, IPAddress address)
    {
        if (rfc == NotForwardable)
            return !AddressKinds.IsForwardable(address);
        if (!s_networks.TryGetValue(rfc, out string? networks))
            return null;
        foreach (Range each in networks.AsSpan().Split(' '))
        {
            if (GoAddress.ParseNetwork(networks[each]).Contains(address))
                return true;
        }

        return false;
    }
}
