using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Praetor.Api.Grpc.Xds.Accepted;
using Praetor.Api.Proxy;
using Praetor.Core;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Plans;
using static Praetor.Api.Grpc.Xds.Messages;

namespace Praetor.Api.Grpc.Xds;

/// <summary>
/// Makes secrets of certificates and roots, so that their change touches no listener and no cluster (dataplane 5.1).
/// Each method adds a secret and returns the reference to it; null if it is missing.
/// </summary>
internal sealed class SecretResources(Translation work)
{
    private const string Roots = "roots";

    /// <summary>A leaf is in many translations, and reading its key takes longer than one of them.</summary>
    private static readonly ConditionalWeakTable<ProxyCertificate, StrongBox<string?>> s_faults = [];

    public JsonObject? Certificate(string name)
    {
        if (name.Split('/', 3) is ["sds", { Length: > 0 } cluster, { Length: > 0 } resource])
        {
            JsonObject service = Message(("envoyGrpc", Message(("clusterName", cluster))), ("timeout", "5s"));
            JsonObject source = Message(("apiType", "GRPC"), ("transportApiVersion", "V3"), ("grpcServices", Repeated(service)));
            return Message(("name", resource), ("sdsConfig", Message(("apiConfigSource", source), ("resourceApiVersion", "V3"))));
        }

        // A secret gets another name with each source. Envoy would await one whose source has changed, and never ask for it.
        string entry = name.Split('/', 2)[^1];
        if (work.Envoy.CertificateFiles.FirstOrDefault(each => each.Name == name) is { CertificateFile: not "", KeyFile: not "" } files)
            return Add($"files/{entry}", "tlsCertificate", () => Files(files.CertificateFile, files.KeyFile));
        ProxyCertificate? found = work.Setup.Certificates.GetValueOrDefault(name);
        string? fault = found is null ? "is missing" : s_faults.GetValue(found, static each => new(FaultOf(each))).Value;
        if (found is null || fault is not null)
        {
            work.Report($"the certificate {GoQuote.Quote(name)} {fault}");
            return null;
        }

        string secret = name == $"leaf/{work.Plan.Service}" ? "leaf" : name == $"inline-certificate/{entry}" ? $"inline/{entry}" : name;
        return Add(secret, "tlsCertificate", () =>
            Message(("certificateChain", Pem([found.ChainPem])), ("privateKey", Pem([found.KeyPem]))));
    }

    /// <summary>The roots of a peer, or for an empty name the local ones. Without a CA Envoy would accept any certificate.</summary>
    public JsonObject? RootsOf(string peer)
    {
        IReadOnlyList<string>? roots = peer.Length == 0 ? work.Setup.Roots
            : work.Plan.Peers.FirstOrDefault(each => each.Name == peer)?.Roots;
        return !HasCa(roots) ? null
            : Add(peer.Length == 0 ? Roots : $"{Roots}/peer/{peer}", "validationContext", () => Message(("trustedCa", Pem(roots!))));
    }

    /// <summary>The local roots and those of peers, each for its own trust domain.</summary>
    public JsonObject? RootsWith(PlanPeer[] peers)
    {
        if (peers.Length == 0 || !HasCa(work.Setup.Roots))
            return RootsOf("");
        string names = string.Join('/', peers.Select(static peer => peer.Name).Order(StringComparer.Ordinal));
        return Add($"{Roots}/with/{names}", "validationContext", () =>
        {
            IEnumerable<JsonObject> domains = peers.Append(new PlanPeer("", work.Plan.TrustDomain, work.Setup.Roots))
                .OrderBy(static peer => peer.TrustDomain, StringComparer.Ordinal)
                .Select(static peer => Message(("name", peer.TrustDomain), ("trustBundle", Pem(peer.Roots))));
            JsonObject validator = Typed("transport_sockets.tls.v3.SPIFFECertValidatorConfig", ("trustDomains", Repeated(domains)));
            return Message(("customValidatorConfig", Named("envoy.tls.cert_validator.spiffe", validator)));
        });
    }

    public static bool HasCa(IReadOnlyList<string>? roots) => roots?.Any(static root => !string.IsNullOrWhiteSpace(root)) == true;

    /// <summary>Envoy reads them again after a rename in their folders. A <c>watchedDirectory</c> could abort Envoy 1.36.</summary>
    public static JsonObject Files(string certificate, string key) =>
        Message(("certificateChain", Message(("filename", certificate))), ("privateKey", Message(("filename", key))));

    private JsonObject Add(string name, string kind, Func<JsonObject> content)
    {
        if (!work.Resources.Secrets.Exists(secret => (string?)secret["name"] == name))
            work.Resources.Secrets.Add(Message(("name", name), (kind, content())));
        return Message(("name", name), ("sdsConfig", OwnStream()));
    }

    /// <summary>After a leaf with a wrong key, Envoy refuses each changed listener that names it, also one with a new deny.</summary>
    private static string? FaultOf(ProxyCertificate given)
    {
        if (ServedCertificates.FaultOf(given) is { } reason)
            return $"is left out: {reason}";
        try
        {
            // Envoy takes Ed25519 keys, which cannot be read here.
            if (KeyPair.RefusalOf(given.KeyPem) is null)
                X509Certificate2.CreateFromPem(given.ChainPem, given.KeyPem).Dispose();
            return null;
        }
        catch (Exception error) when (error is CryptographicException or ArgumentException)
        {
            return "does not fit its key";
        }
    }

    private static JsonObject Pem(IEnumerable<string> parts) =>
        Message(("inlineString", string.Concat(parts.Select(static part => part.TrimEnd('\n') + "\n"))));
}
