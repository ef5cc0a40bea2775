using System.Text.Json;
using Praetor.Core;
using Praetor.Core.State.Mesh;
using Praetor.Core.Subscriptions;
using Praetor.Core.Views;
using Praetor.Runtime.Subscriptions;

namespace Praetor.Runtime.Mesh.Local;

/// <summary>What an agent needs from the list of roots (mesh 1.3). Immutable.</summary>
/// <param name="TrustDomain">Trust domain of all identities.</param>
/// <param name="SigningKeyId">Key id of the certificate that signs leaf certificates in this datacenter.</param>
/// <param name="Pems">All roots.</param>
public sealed record TrustedRoots(string TrustDomain, string SigningKeyId, IReadOnlyList<string> Pems)
{
    /// <summary>Path of the list.</summary>
    public const string Path = "/v1/connect/ca/roots";

    /// <summary>Why there is no list yet.</summary>
    public const string NotReady = "CA has not finished initializing";

    /// <summary>The list is public. A subscription outlasts its last proxy, so that one which returns in an outage gets it.</summary>
    public static readonly Topic<TrustedRoots> Topic = new(Path, SubscriptionPolicy.LastGood)
    {
        View = new(ViewKind.Roots, ""),
        FromState = static root =>
            root.CertificateAuthority is { ActiveRoot: not null } all ? new(Of(all), all.RootsIndex) : new(new DatacenterFailure(NotReady)),
        FromBody = Read,
        Sharing = Sharing.Public,
        Lingers = true,
    };

    /// <summary>Has the whole list; null if that came as <see cref="Json"/>.</summary>
    public CertificateAuthority? Authority { get; private init; }

    /// <summary>The whole list as a server has sent it; otherwise empty.</summary>
    public ReadOnlyMemory<byte> Json { get; private init; }

    private static TrustedRoots Read(ReadOnlyMemory<byte> answer)
    {
        using JsonDocument json = JsonDocument.Parse(answer);
        JsonElement.ArrayEnumerator roots = json.RootElement.GetProperty("Roots").EnumerateArray();
        JsonElement active = roots.First(static root => root.GetProperty("Active").GetBoolean());
        return new(json.RootElement.GetProperty(nameof(TrustDomain)).GetString()!, active.GetProperty("SigningKeyID").GetString()!,
            [.. roots.Select(static root => root.TryGetProperty("RootCert", out JsonElement pem) ? pem.GetString()! : "")])
        {
            Json = answer,
        };
    }

    private static TrustedRoots Of(CertificateAuthority all) =>
        new(all.TrustDomain, all.ActiveRoot!.SigningKeyId, [.. all.Roots.Select(static root => root.Certificate)]) { Authority = all };
}
