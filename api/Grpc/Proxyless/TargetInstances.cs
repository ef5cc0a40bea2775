using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Praetor.Api.Grpc.Xds;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Plans;

namespace Praetor.Api.Grpc.Proxyless;

/// <summary>The instances of one target that a client can call: the healthy ones with an IP address and a port. Immutable.</summary>
internal sealed class TargetInstances
{
    public static readonly TargetInstances None = new([]);

    public TargetInstances(IReadOnlyList<PlanEndpoint> all)
    {
        List<PlanEndpoint> usable = [];
        var text = new StringBuilder();
        foreach (PlanEndpoint endpoint in all)
        {
            // A client refuses all endpoints of a cluster for one host name.
            if (Addresses.Ip(endpoint.Address) is not { } ip || endpoint.Port is < 1 or > ushort.MaxValue)
            {
                Problem ??= $"instances without an IP address and a port are left out, such as {GoQuote.Quote(endpoint.Address)}";
            }
            else if (endpoint.IsHealthy)
            {
                usable.Add(endpoint with { Address = ip });
                text.Append(CultureInfo.InvariantCulture, $"{ip} {endpoint.Port} {endpoint.Weight},");
            }
        }

        if (all.Count == 0)
            Problem = "there is no instance, or the token lacks service:read or node:read for them";
        (Usable, Hash) = (usable, Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(text.ToString()))));
    }

    public IReadOnlyList<PlanEndpoint> Usable { get; }

    /// <summary>Equal for equal <see cref="Usable"/>.</summary>
    public string Hash { get; }

    public string? Problem { get; }
}
