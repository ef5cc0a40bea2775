using System.Security.Cryptography.X509Certificates;
using Praetor.Core.Acl;
using Praetor.Core.Json;
using Praetor.Runtime.Mesh;

namespace Praetor.Api.Http.Mesh.Troubles;

/// <summary>The Envoys whose bootstrap has a root of the mesh, because their agent's port has a certificate of it (mesh 14).</summary>
/// <param name="reports">All reports, whatever the caller may see.</param>
internal sealed class PinnedEnvoys(VisibleReports reports)
{
    /// <summary>Returns those that have connected under another root than the active one.</summary>
    public List<ProxyReport> Outdated()
    {
        List<ProxyReport> pinned = Envoys(IsPinned);
        if (pinned.Count == 0 || reports.Root.CertificateAuthority.ActiveRoot is not { } root)
            return [];
        using var certificate = X509Certificate2.CreateFromPem(root.Certificate);
        string[] active = [root.SigningKeyId, CertificateForm.Hex(CertificateForm.KeyId(certificate))];
        return pinned.FindAll(envoy => !envoy.Facts.MeshSigners.Split(' ').Intersect(active).Any());
    }

    /// <summary>Writes those that a caller may know. It counts the others.</summary>
    public void Write(GoJsonWriter json, Authorizer rights)
    {
        List<ProxyReport> pinned = Envoys(IsPinned);
        List<ProxyReport> shown = pinned.FindAll(envoy => rights.ServiceRead(envoy.Service) && rights.NodeRead(envoy.Node));
        json.BeginObject();
        json.Name("Envoys"u8);
        json.ObjectList(shown, envoy =>
        {
            json.Member("Node"u8, envoy.Node);
            json.Member("ID"u8, envoy.Id);
        });
        json.Member("Hidden"u8, pinned.Count - shown.Count);
        // The command line of 0.6.0 reads it.
        json.Member("Unknown"u8, 0);
        json.EndObject();
    }

    private static bool IsPinned(ProxyReport report) => report is { IsOfEnvoy: true, Facts.MeshSigners.Length: > 0 };

    /// <summary>Returns those that pass a test and may run, also without a stream.</summary>
    private List<ProxyReport> Envoys(Func<ProxyReport, bool> test) =>
    [
        .. from service in reports.ServicesWith(all => all.Any(test)).Order(StringComparer.Ordinal)
           from report in reports.Of(service).Concat(reports.Disconnected(service).Select(static each => each.Proxy))
           where test(report)
           select report,
    ];
}
