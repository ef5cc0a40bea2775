using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Praetor.Core.Mesh.Identities;
using Praetor.Transport.Http1;
using static Praetor.Transport.Tls.MeshCertificates;

namespace Praetor.Api.Proxy.Security;

/// <summary>The other side of a connection, as its verified certificate names it. Immutable.</summary>
internal sealed class Caller
{
    public const string Header = "x-forwarded-client-cert";

    private Caller(SpiffeId id, string description) => (Id, Description) = (id, description);

    public SpiffeId Id { get; }

    /// <summary>Its element of <see cref="Header"/> (dataplane 12.2).</summary>
    public string Description { get; }

    /// <summary>Describes the first certificate of a verified chain, as seen by the proxy with the identity <paramref name="by"/>.</summary>
    public static Caller Of(SpiffeId id, X509Certificate2[] chain, SpiffeId? by)
    {
        X509Certificate2 leaf = chain[0];
        string[] pems = [.. chain.Select(static each => Uri.EscapeDataString(each.ExportCertificatePem() + "\n"))];
        string hash = Convert.ToHexStringLower(SHA256.HashData(leaf.RawDataMemory.Span));
        string names = string.Concat((NamesOf(leaf, DnsTag) ?? []).Select(static name => $";DNS={Escape(name)}"));
        return new(id, $"By={Escape($"{by}")};Hash={hash};Cert=\"{pems[0]}\";Chain=\"{string.Concat(pems[..^1])}\";Subject=\"{Escape(leaf.Subject)}\";URI={Escape(id.ToString())}{names}");
    }

    /// <summary>Returns the identity in a certificate; null unless there is exactly one.</summary>
    public static SpiffeId? IdentityOf(X509Certificate2 certificate) => Single(NamesOf(certificate, UriTag));

    /// <summary>Returns the identity in the first element of a <see cref="Header"/>; null unless there is exactly one.</summary>
    public static SpiffeId? IdentityOf(string header) =>
        Single([.. header.Split(',')[0].Split(';').Where(static part => part.StartsWith("URI=", StringComparison.Ordinal)).Select(static part => part["URI=".Length..])]);

    private static SpiffeId? Single(List<string>? uris) =>
        uris is [string only] && SpiffeId.TryParse(only, out SpiffeId? id, out _) ? id : null;

    /// <summary>A peer's authority chooses these texts. They must not be able to add a part, an element or a line.</summary>
    private static string Escape(string text) => HttpSyntax.AsAscii(HttpSyntax.BytesOf(text), ",;\"\\");
}
