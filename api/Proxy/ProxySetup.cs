using Praetor.Core.Mesh.Plans;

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
internal sealed record ProxySetup(ProxyPlan Plan, IReadOnlyList<string> Roots, IReadOnlyDictionary<string, ProxyCertificate> Certificates);
