using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Praetor.Core.Codec;
using Praetor.Core.Import;
using Praetor.Core.Mesh.Identities;
using Praetor.Core.State.Mesh;
using Praetor.Runtime.Mesh;

namespace Praetor.Runtime.Archives;

/// <summary>Makes an imported certificate authority able to sign (consul-snapshot 4.14).</summary>
internal static class ImportedAuthority
{
    /// <summary>Returns the authority with the key of its signing certificate. Without that key it gets a new root in the same trust domain.</summary>
    /// <exception cref="InvalidDataException">A certificate or key is damaged.</exception>
    public static CertificateAuthority Of(ConsulImport import, DateTimeOffset now)
    {
        CertificateAuthority authority = import.Tables.CertificateAuthority;
        if (authority is not { Configuration.Provider: var provider, ActiveRoot: { } active })
            return authority;
        try
        {
            foreach (string pem in authority.Roots.SelectMany(static root => root.Intermediates.Append(root.Certificate)))
                X509Certificate2.CreateFromPem(pem).Dispose();
            if (provider == "vault")
            {
                import.Report.Attention.Add("CA providers that the new servers must reach with the imported settings", provider);
                return authority;
            }

            if (provider == BuiltInAuthority.Name && KeyOf(active, import.AuthorityKeys) is { } key)
                return authority with { SigningKey = key };
        }
        catch (Exception damaged) when (damaged is CryptographicException or AuthorityRefusedException)
        {
            throw new InvalidDataException("a certificate or private key of the certificate authority is damaged", damaged);
        }

        import.Report.Changed.Add("CA providers without a usable key: a new built-in root signs, and the old roots stay trusted until proxies have new certificates", provider);
        return WithNewRoot(authority, now);
    }

    private static byte[]? KeyOf(AuthorityRoot root, IReadOnlyList<string> keys)
    {
        using X509Certificate2 signer = Signer.CertificateOf(root.Certificate, root.Intermediates);
        foreach (string pem in keys.Where(static pem => pem.Length > 0))
        {
            using var key = SigningKey.FromPem(pem);
            if (key.PublicKey.ExportSubjectPublicKeyInfo().AsSpan().SequenceEqual(signer.PublicKey.ExportSubjectPublicKeyInfo()))
                return key.Export();
        }

        return null;
    }

    private static CertificateAuthority WithNewRoot(CertificateAuthority old, DateTimeOffset now)
    {
        var configuration = new AuthorityConfiguration(BuiltInAuthority.Name, AuthoritySettings.FromFile(null));
        using var key = SigningKey.Create(configuration.Values.KeyType, configuration.Values.KeyBits);
        using X509Certificate2 root = Signer.NewRoot(key, old.ClusterId, old.NextSerialNumber, now, GoDuration.ToTimeSpan(configuration.Values.RootTtlNs));
        var keys = new AuthorityKeys(CertificateForm.Pem(root), [], key.Export());
        return AuthorityRotation.Next(old with { NextSerialNumber = old.NextSerialNumber + 1 }, configuration, "Consul", keys, crossSigned: null, now);
    }
}
