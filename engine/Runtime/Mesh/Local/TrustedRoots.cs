using System.Text.Json;
using Praetor.Core.State.Mesh;
using Praetor.Core.Views;
using Praetor.Runtime.Datacenters;

namespace Praetor.Runtime.Mesh.Local;

/// <summary>What an agent needs from the list of roots (mesh 1.3). Immutable.</summary>
/// <param name="TrustDomain">Trust domain of all identities.</param>
/// <param name="SigningKeyId">Key id of the certificate that signs leaf certificates in this datacenter.</param>
public sealed record TrustedRoots(string TrustDomain, string SigningKeyId)
{
    /// <summary>Path of the list.</summary>
    public const string Path = "/v1/connect/ca/roots";

    /// <summary>Asks for the list.</summary>
    public static readonly WatchedQuestion Question = new(Path, new(ViewKind.Roots, ""), static (root, _) =>
        root.CertificateAuthority is { ActiveRoot: { } active } all
            ? new(200, all.RootsIndex, default) { Value = new TrustedRoots(all.TrustDomain, active.SigningKeyId) { Authority = all } }
            : null);

    /// <summary>Has the whole list; null if that came as JSON.</summary>
    public CertificateAuthority? Authority { get; private init; }

    /// <summary>Reads the list.</summary>
    public static TrustedRoots Read(ReadOnlyMemory<byte> answer)
    {
        using JsonDocument json = JsonDocument.Parse(answer);
        JsonElement active = json.RootElement.GetProperty("Roots").EnumerateArray().First(static root => root.GetProperty("Active").GetBoolean());
        return new TrustedRoots(json.RootElement.GetProperty(nameof(TrustDomain)).GetString()!, active.GetProperty("SigningKeyID").GetString()!);
    }
}
