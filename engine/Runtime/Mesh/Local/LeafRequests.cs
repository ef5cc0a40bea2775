using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Praetor.Core;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Identities;
using Praetor.Runtime.Datacenters;

namespace Praetor.Runtime.Mesh.Local;

/// <summary>Asks for the <see cref="IssuedCertificate"/> of a signing request in DER.</summary>
public sealed record WantedCertificate(byte[] Csr) : TypedRequest("PUT", LeafRequests.Target)
{
    /// <inheritdoc/>
    public override ReadOnlyMemory<byte> Body => PemEncoding.WriteUtf8("CERTIFICATE REQUEST"u8, Csr);
}

/// <summary>Makes keys, and has the datacenter sign certificates for them (mesh 1.5). Thread-safe.</summary>
/// <param name="ask">Asks the datacenter.</param>
public sealed class LeafRequests(DatacenterCall ask)
{
    /// <summary>The endpoint that signs.</summary>
    public const string Target = "/v1/internal/connect/sign";

    /// <summary>Makes a new key and gets a certificate for it. Failures are results.</summary>
    /// <param name="identity">A service or a mesh gateway.</param>
    /// <param name="hosts">DNS names that a gateway serves.</param>
    /// <param name="token">A token with the right to the service.</param>
    /// <param name="previousIndex">Index of the certificate that it replaces; 0 for none.</param>
    /// <param name="cancellation">Cancels the request.</param>
    public async Task<DatacenterAnswer<LeafCertificate>> SignAsync(
        SpiffeId identity, IReadOnlyList<string> hosts, string token, long previousIndex, CancellationToken cancellation)
    {
        try
        {
            using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
            CertificateRequest csr = CertificateForm.RequestFor(key, identity, hosts);
            var request = new WantedCertificate(csr.CreateSigningRequest()) { Token = token };
            DatacenterAnswer answer = await ask(request, cancellation).ConfigureAwait(false);
            return answer.ValueOf(body => Read(body, identity)) is { } issued
                ? new(LeafOf(issued, key, previousIndex))
                : new(answer.Failure!);
        }
#pragma warning disable CA1031 // Readers wait for the result: every failure must reach them.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            return new(new DatacenterFailure(failure.Message));
        }
    }

    private static IssuedCertificate Read(ReadOnlyMemory<byte> answer, SpiffeId identity)
    {
        using JsonDocument json = JsonDocument.Parse(answer);
        return new(identity, Text(json, "SerialNumber"), Text(json, "CertPEM"), Time(json, "ValidAfter"), Time(json, "ValidBefore"),
            json.RootElement.GetProperty("ModifyIndex").GetInt64());
    }

    private static LeafCertificate LeafOf(IssuedCertificate issued, ECDsa key, long previousIndex)
    {
        using X509Certificate2 certificate = X509Certificate2.CreateFromPem(issued.Chain);
        return new LeafCertificate
        {
            Service = issued.Identity.Name,
            Uri = issued.Identity.ToString(),
            SerialNumber = issued.SerialNumber,
            Chain = issued.Chain,
            PrivateKey = key.ExportECPrivateKeyPem() + "\n",
            ValidAfter = issued.ValidAfter,
            ValidBefore = issued.ValidBefore,
            SigningKeyId = CertificateForm.SigningKeyId(certificate),
            // Two certificates can be signed at the same index of the state, but blocking reads need a higher one.
            Index = Math.Max(previousIndex + 1, issued.Index),
        };
    }

    private static string Text(JsonDocument json, string name) => json.RootElement.TryGetProperty(name, out JsonElement text) ? text.GetString() ?? "" : "";

    private static DateTimeOffset Time(JsonDocument json, string name) =>
        GoTime.TryParse(Text(json, name), out DateTimeOffset time) ? time : throw new InvalidDataException($"{name} is not a time");
}
