using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Runtime.Mesh;

namespace Praetor.Api.Integrations.Vault;

/// <summary>A PKI engine of Vault. Every failure is an <see cref="AuthorityRefusedException"/>.</summary>
/// <param name="vault">The session.</param>
/// <param name="space">Namespace; empty for that of the session.</param>
/// <param name="path">Where it is mounted.</param>
internal sealed class PkiEngine(VaultSession vault, string space, string path)
{
    /// <summary>Where it is mounted.</summary>
    public string Path => path;

    /// <summary>The certificates in a text, each in PEM as the state has them.</summary>
    private static List<string> CertificatesOf(string pem)
    {
        var certificates = new X509Certificate2Collection();
        try
        {
            certificates.ImportFromPem(pem);
            return [.. certificates.Select(CertificateForm.Pem)];
        }
        catch (CryptographicException)
        {
            throw new AuthorityRefusedException("Vault gave a damaged certificate");
        }
    }

    /// <summary>Returns the certificate of the engine in PEM; null if it has none, or does not exist.</summary>
    public async Task<string?> CertificateAsync(CancellationToken cancellation) =>
        (await ReadAsync("ca/pem", cancellation).ConfigureAwait(false))?.FirstOrDefault();

    /// <summary>Creates the engine if it is missing. Returns its certificate in PEM; null if it has none.</summary>
    public async Task<string?> MountAsync(long maxTtlNs, CancellationToken cancellation)
    {
        if (await ReadAsync("ca/pem", cancellation).ConfigureAwait(false) is { } found)
            return found.FirstOrDefault();
        void Write(GoJsonWriter json)
        {
            json.Member("type"u8, "pki");
            json.Member("description"u8, "certificates of the service mesh");
            json.Name("config"u8);
            json.BeginObject();
            json.Member("max_lease_ttl"u8, GoDuration.Format(maxTtlNs));
            json.EndObject();
        }

        await vault.SendAsync(new VaultRequest(HttpMethod.Post, $"sys/mounts/{path}", Write, space), cancellation).ConfigureAwait(false);
        return null;
    }

    /// <summary>Deletes the engine with its keys.</summary>
    public Task UnmountAsync(CancellationToken cancellation) =>
        vault.SendAsync(new VaultRequest(HttpMethod.Delete, $"sys/mounts/{path}", null, space), cancellation);

    /// <summary>Returns the engine's certificate and then those above it, in PEM. Old versions of Vault omit the former.</summary>
    public async Task<string> ChainAsync(string certificate, CancellationToken cancellation) =>
        string.Concat((await ReadAsync("ca_chain", cancellation).ConfigureAwait(false) ?? []).Prepend(certificate).Distinct());

    /// <summary>Makes the engine sign with a certificate whose key it has.</summary>
    public async Task UseAsync(string certificate, CancellationToken cancellation)
    {
        VaultAnswer stored = await WriteAsync("intermediate/set-signed", json => json.Member("certificate"u8, certificate), cancellation)
            .ConfigureAwait(false);
        // Since version 1.11, Vault keeps several issuers, and the old one stays the default.
        foreach (string issuer in stored.NamesWithText("data", "mapping"))
            await WriteAsync("config/issuers", json => json.Member("default"u8, issuer), cancellation).ConfigureAwait(false);
    }

    /// <summary>Posts to a path of the engine, which must exist.</summary>
    public async Task<VaultAnswer> WriteAsync(string below, Action<GoJsonWriter> write, CancellationToken cancellation) =>
        await vault.SendAsync(new VaultRequest(HttpMethod.Post, $"{path}/{below}", write, space), cancellation).ConfigureAwait(false)
        ?? throw new AuthorityRefusedException($"Vault has no {path}/{below}");

    /// <summary>Posts to a path that answers with a certificate, and returns that in PEM.</summary>
    public async Task<string> IssueAsync(string below, Action<GoJsonWriter> write, CancellationToken cancellation) =>
        CertificatesOf((await WriteAsync(below, write, cancellation).ConfigureAwait(false)).Text("data", "certificate")).FirstOrDefault()
        ?? throw new AuthorityRefusedException("Vault gave no certificate");

    private async Task<List<string>?> ReadAsync(string below, CancellationToken cancellation) =>
        await vault.SendAsync(new VaultRequest(HttpMethod.Get, $"{path}/{below}", null, space), cancellation).ConfigureAwait(false)
            is { } found ? CertificatesOf(found.Body) : null;
}
