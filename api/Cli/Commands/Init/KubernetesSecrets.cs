using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Praetor.Api.Cli.Commands.Tls;
using Praetor.Runtime.Mesh;
using static Praetor.Api.Cli.Commands.Init.ClusterFiles;

namespace Praetor.Api.Cli.Commands.Init;

/// <summary>The Secrets of a release of the chart, as manifests (kubernetes 5).</summary>
internal sealed record KubernetesSecrets(string Namespace, string Release)
{
    public const string TlsManifest = $"{Manifests}/tls.yaml";

    private const string Manifests = "manifests";

    /// <summary>A label of each pod has the name of the release, <c>-server-</c> and a hash, in 63 characters.</summary>
    private const int MaxRelease = 45;

    /// <summary>Reads NAMESPACE/RELEASE.</summary>
    /// <exception cref="FormatException">Kubernetes would refuse the names.</exception>
    public static KubernetesSecrets Parse(string text) =>
        text.Split('/') is [var space, [>= 'a' and <= 'z', ..] and { Length: <= MaxRelease } release]
        && ServerList.IsLabel(space) && ServerList.IsLabel(release) && !text.Any(char.IsAsciiLetterUpper)
            ? new(space, release)
            : throw new FormatException("-kubernetes takes NAMESPACE/RELEASE, such as praetor/praetor, in lowercase letters, digits and -. "
                + $"The release begins with a letter, and has at most {MaxRelease} characters.");

    /// <summary>Writes the manifest of the certificate that all servers share. Its folder is named NAMESPACE.RELEASE.</summary>
    public static string WriteTls(string directory, string folder)
    {
        string pair = File.ReadAllText(Path.Join(folder, KeyPair));
        KubernetesSecrets of = Parse(Path.GetFileName(folder).Replace('.', '/'));
        Write(Path.Join(directory, TlsManifest), of.Manifest("tls", "kubernetes.io/tls", new()
        {
            ["ca.crt"] = File.ReadAllText(Path.Join(directory, Authority)),
            ["tls.crt"] = Pem.Write(Pem.Read(pair)),
            ["tls.key"] = Pem.KeyIn(pair),
        }));
        return TlsManifest;
    }

    /// <summary>Writes all but the files of the CA, whose certificate has its private key here.</summary>
    public void WriteAll(string directory, X509Certificate2 signer, string datacenter, TimeProvider time)
    {
        string commonName = $"server.{datacenter}.consul", folder = Path.Join(directory, Servers, $"{Namespace}.{Release}");
        string[] endings = ["", $".{Namespace}", $".{Namespace}.svc", $".{Namespace}.svc.cluster.local"];
        X509Extension names = CertificateForm.Names(
            [commonName, $"*.{commonName}", "localhost", .. endings.SelectMany(each => (string[])[Release + each, $"{Release}-ui{each}"])],
            [IPAddress.Loopback]);
        Write(Path.Join(folder, KeyPair), NewKeyPair(signer, commonName, names, time));
        WriteTls(directory, folder);
        Dictionary<string, string> secrets = new() { ["gossip-key"] = NewCluster.NewGossipKey() };
        foreach (string token in (string[])["management", "server", "client", "dns", "sync", "metrics"])
            secrets[$"{token}-token"] = NewCluster.NewSecret();
        Write(Path.Join(directory, ManagementToken), secrets["management-token"] + "\n");
        Write(Path.Join(directory, Manifests, "secrets.yaml"), Manifest("secrets", "Opaque", secrets));
    }

    public string Instructions(string directory, string datacenter, string program) => $"""
        Create the Secrets, and install the chart:
          kubectl create namespace {Namespace}
          kubectl apply -f {directory}/{Manifests}
          helm install {Release} CHART -n {Namespace} --set-string datacenter={datacenter},image.repository=IMAGE

        Keep {directory} in a safe place, and out of version control: it has the tokens and the key of the CA.
        The certificate of the servers ends in {AgentAuthority.DefaultAgentDays} days: {program} tls cert renew -dir={directory}
        """;

    private string Manifest(string kind, string type, Dictionary<string, string> data) => $"""
        apiVersion: v1
        kind: Secret
        metadata:
          name: {Release}-{kind}
          namespace: "{Namespace}"
        type: {type}
        data:
        {string.Join('\n', data.Keys.Select(key => $"  {key}: {Convert.ToBase64String(Encoding.UTF8.GetBytes(data[key]))}"))}

        """;
}
