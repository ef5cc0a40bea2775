using System.Net;
using Praetor.Api.Proxy.Listeners;
using Praetor.Api.Proxy.Routing;
using Praetor.Transport.Http1;

namespace Praetor.Api.Proxy.Requests;

/// <summary>The headers in which a gateway names its visitor to a service (dataplane 12.2). Immutable.</summary>
/// <param name="trusted">The networks of the proxies in front of the gateway. Null if all clients are trusted.</param>
internal sealed class ForwardedHeaders(IReadOnlyList<string>? trusted)
{
    private const string For = "x-forwarded-for";

    private readonly IPNetwork?[]? _trusted = trusted is null ? null : Array.ConvertAll([.. trusted], Entrance.NetworkOf);

    /// <summary>Adds the client's address, in one line with the earlier ones: many services read only one. A filter for it wins.</summary>
    public static void Append(HeaderList headers, IPEndPoint? client, HeaderRules filters)
    {
        if (client is null || filters.Changes(For))
            return;
        string address = client.Address.ToString();
        headers.Set(For, headers.Find(For, ", ") is { Length: > 0 } earlier ? $"{earlier}, {address}" : address);
    }

    /// <summary>Removes what a client says about earlier hops, unless it is a trusted proxy.</summary>
    public void DropForged(HeaderList headers, IPEndPoint? client)
    {
        if (_trusted is null || Entrance.IsIn(_trusted, client))
            return;
        for (int at = headers.All.Length - 1; at >= 0; at--)
        {
            // CGI, and frameworks that follow it, read an underscore as a hyphen.
            string name = headers.All[at].Name.Replace('_', '-');
            if (name.StartsWith("x-forwarded-", StringComparison.OrdinalIgnoreCase)
                || name.Equals("forwarded", StringComparison.OrdinalIgnoreCase)
                || name.Equals("x-real-ip", StringComparison.OrdinalIgnoreCase))
            {
                headers.RemoveAt(at);
            }
        }
    }
}
