using System.Net;
using Praetor.Api.Hosting.Gossip;
using Praetor.Core.Codec;

namespace Praetor.Api.Cli.Commands.Init.Rotation;

/// <summary>Keeps the new tokens of an eviction from the evicted host.</summary>
internal static class AskedAgent
{
    /// <summary>Refuses an address of the API that leads to that host. Any address of a name may get a request.</summary>
    /// <param name="change">The eviction.</param>
    /// <param name="node">The evicted host.</param>
    /// <param name="addresses">Its addresses; null for an unknown one.</param>
    /// <param name="hasAsked">True if it took requests with the token to learn them.</param>
    public static async Task RefuseEvictedAsync(Change change, string node, string?[] addresses, bool hasAsked)
    {
        if (Array.TrueForAll(addresses, string.IsNullOrEmpty))
            return;
        if (change.Api.Given?.Address is not { } given || given.StartsWith("unix:", StringComparison.Ordinal)
            || !Uri.TryCreate($"http://{given.Split("://")[^1]}", UriKind.Absolute, out Uri? url))
            return;
        if (!(await AddressesOfAsync(url.IdnHost, change.Cancellation)).Any(each => addresses.Contains(each.ToString())))
            return;
        string flag = change.Folder is ClusterDirectory ? "init -adopt -http-addr" : "-http-addr";
        string leak = hasAsked ? " It may have got the present one, so run rotate tokens -all after the eviction." : "";
        throw new IOException($"{given} leads to {node}, which must not get the token. Name another agent with {flag}.{leak}");
    }

    /// <summary>None for a name that only an HTTP proxy knows.</summary>
    private static async Task<IReadOnlyList<IPAddress>> AddressesOfAsync(string host, CancellationToken cancellation)
    {
        try
        {
            return GoAddress.TryParse(host, out IPAddress? address) ? [address] : await GossipPools.ResolveAsync(host, cancellation);
        }
        catch (IOException)
        {
            return [];
        }
    }
}
