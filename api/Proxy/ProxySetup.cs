using System.Net;
using Praetor.Api.Proxy.Requests;
using Praetor.Core.Mesh.Plans;
using Praetor.Transport.Http1;

namespace Praetor.Api.Proxy;

/// <summary>A certificate with its intermediates and its private key.</summary>
internal sealed record ProxyCertificate(string ChainPem, string KeyPem)
{
    // The text that a record prints by default would put the key into logs.
    public override string ToString() => nameof(ProxyCertificate);
}

/// <summary>All that a <see cref="MeshProxy"/> needs. The plan is complete: the proxy asks no agent anything.</summary>
/// <param name="Plan">What to do.</param>
/// <param name="Roots">The roots of the local trust domain, as PEM.</param>
/// <param name="Certificates">By the names in the plan.</param>
internal sealed record ProxySetup(ProxyPlan Plan, IReadOnlyList<string> Roots, IReadOnlyDictionary<string, ProxyCertificate> Certificates)
{
    /// <summary>A setup that carries no traffic, and only has these listeners.</summary>
    public static ProxySetup OfPages(IReadOnlyList<PageListener> pages)
    {
        var plan = new ProxyPlan
        {
            Node = "",
            Id = "",
            Kind = "",
            Service = "",
            Datacenter = "",
            TrustDomain = "",
            Identity = "",
            Roots = [],
            Listeners = [],
            Clusters = [],
        };
        return new ProxySetup(plan, [], new Dictionary<string, ProxyCertificate>()) { Pages = pages };
    }

    /// <summary>For an Envoy: <c>connect.tcp_idle_timeout</c> of its agent; 0 for Envoy's own hour, negative for no limit.</summary>
    public long TcpIdleTimeoutNs { get; init; }

    /// <summary>Listeners besides those of the plan.</summary>
    public IReadOnlyList<PageListener> Pages { get; private init; } = [];
}

/// <summary>A listener for plain HTTP on which <paramref name="Page"/> answers every request.</summary>
internal sealed record PageListener(string Name, IPEndPoint Address, Func<RequestHead, ValueTask<Answer?>> Page)
{
    /// <summary>For a page that need not wait.</summary>
    public PageListener(string name, IPEndPoint address, Func<RequestHead, Answer> page)
        : this(name, address, request => new ValueTask<Answer?>(page(request)))
    {
    }
}
