using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Praetor.Api.Cli.Commands.Tls;
using Praetor.Api.Cli.Flags;
using Praetor.Storage;

namespace Praetor.Api.Cli.Commands.Init;

/// <summary>The directory that init writes, and that later commands change.</summary>
internal static class ClusterFiles
{
    public const string Authority = "consul-agent-ca.pem";
    public const string AuthorityKey = "consul-agent-ca-key.pem";
    public const string NextAuthority = "next-ca.pem";
    public const string ManagementToken = "management.token";
    public const string MetricsToken = "metrics.token";
    public const string Servers = "servers";
    public const string Clients = "clients";
    public const string Nodes = "nodes";
    public const string Removed = "removed";
    public const string RetiredTokens = "retired.tokens";
    public const string RetiredAuthorities = "retired-ca.pem";
    public const string Serial = "serial";
    public const string Unfinished = "unfinished";

    /// <summary>Each line has a replaced token, and its successor.</summary>
    public const string Successors = "successors.tokens";

    /// <summary>The file of <see cref="KeptRights"/>.</summary>
    public const string Rights = "rights.json";

    /// <summary>The file of <see cref="TokenFates"/>. Each line has the mark of a token, and its fate.</summary>
    public const string Fates = "token-fates";

    /// <summary>Has HOST.pem with the certificate and key of a server, where the operator's own CA has issued them.</summary>
    public const string OwnCertificates = "certificates";

    /// <summary>The rotations that have ended, with their ids.</summary>
    public const string Done = "done";

    /// <summary>Exists if init has not made the cluster. It has the address of the API, and then the name in its certificate.</summary>
    public const string Adopted = "adopted";

    /// <summary>Where the directory of an agent goes.</summary>
    public const string Installed = "/etc/consul.d";

    /// <summary>In the directory of an agent. It replaces the file of the package.</summary>
    public const string Configuration = "consul.hcl";

    /// <summary>The same under a name that leaves the package's file alone. Agents read it right after that.</summary>
    public const string BesidePackage = "consul.init.hcl";

    /// <summary>In the directory of an agent. Agents warn of other files beside their configuration.</summary>
    public const string Trusted = "tls/ca.pem";

    /// <summary>In the directory of a server. Certificate and key share a file, so that one is never replaced without the other.</summary>
    public const string KeyPair = "tls/server.pem";

    /// <summary>The flag that names the directory.</summary>
    public static StringFlag Flag(string help) => new("dir", help, unset: "cluster");

    /// <summary>Returns the content of <see cref="KeyPair"/> with a new key. The root has its private key, and ends no sooner.</summary>
    /// <exception cref="CryptographicException">Peers would refuse the certificate.</exception>
    public static string NewKeyPair(X509Certificate2 root, string commonName, X509Extension names, TimeProvider time) =>
        NewKeyPair(root, commonName, names, TlsFiles.ValidFrom(time), AgentAuthority.DefaultAgentDays);

    private static string NewKeyPair(X509Certificate2 root, string commonName, X509Extension names, DateTimeOffset from, long days)
    {
        using ECDsa key = ECDsa.Create(ECCurve.NamedCurves.nistP256),
            rootKey = root.GetECDsaPrivateKey() ?? throw new CryptographicException("the key of the CA is no ECDSA key");
        var authority = new AgentAuthority(root, rootKey);
        if (authority.End <= from)
            throw new CryptographicException("the CA has expired");
        DateTimeOffset until = days > (authority.End - from).TotalDays ? authority.End : from.AddDays(days);
        using X509Certificate2 certificate = authority.Issue("server", commonName, names, key, from, until);
        return authority.Refusal(certificate) is { } refusal
            ? throw new CryptographicException(refusal)
            : $"{certificate.ExportCertificatePem()}\n{key.ExportECPrivateKeyPem()}\n";
    }

    /// <summary>The same with the names of another certificate.</summary>
    public static string Renewed(X509Certificate2 root, X509Certificate2 old, TimeProvider time) =>
        Renewed(root, old, TlsFiles.ValidFrom(time), AgentAuthority.DefaultAgentDays);

    /// <summary>The same for a given period, so that the certificates of one renewal end together.</summary>
    public static string Renewed(X509Certificate2 root, X509Certificate2 old, DateTimeOffset from, long days)
    {
        X509Extension names = old.Extensions.OfType<X509SubjectAlternativeNameExtension>().FirstOrDefault()
            ?? throw new IOException($"The certificate of {old.Subject} has no alternative names. Replace it by hand.");
        return NewKeyPair(root, old.GetNameInfo(X509NameType.SimpleName, forIssuer: false), names, from, days);
    }

    public static X509Certificate2 CertificateIn(string path)
    {
        try
        {
            return GoFile.TryReadText(path, out string pem) is { } error
                ? throw new IOException(error)
                : X509Certificate2.CreateFromPem(pem);
        }
        catch (CryptographicException broken)
        {
            throw new IOException($"{path} holds no certificate. Fetch a copy from a server.", broken);
        }
    }

    /// <summary>Writes a file as a whole, for its owner alone.</summary>
    public static void Write(string path, string text) => DurableFile.Replace(path, Encoding.UTF8.GetBytes(text));

    /// <summary>Returns a path as one word of a shell, for commands that people paste.</summary>
    public static string Word(string path) => path.All(static c => char.IsAsciiLetterOrDigit(c) || c is '/' or '.' or '_' or '-')
        ? path
        : $"'{path.Replace("'", @"'\''", StringComparison.Ordinal)}'";
}
