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
        List<ProxyReport> all = All();
        HashSet<string> signers = all.Count > 0 ? ActiveSigners() : [];
        return all.FindAll(envoy => !signers.Contains(envoy.Facts.MeshSigner));
    }

    /// <summary>Writes those that a caller may know, and the number of the others.</summary>
    public void Write(GoJsonWriter json, Authorizer rights, bool onlyOutdated)
    {
        List<ProxyReport> all = onlyOutdated ? Outdated() : All();
        List<ProxyReport> shown = all.FindAll(envoy => rights.ServiceRead(envoy.Service) && rights.NodeRead(envoy.Node));
        json.BeginObject();
        json.Name("Envoys"u8);
        json.ObjectList(shown, envoy =>
        {
            json.Member("Node"u8, envoy.Node);
            json.Member("ID"u8, envoy.Id);
        });
        json.Member("Hidden"u8, all.Count - shown.Count);
        json.EndObject();
    }

    private static bool IsPinned(ProxyReport report) => report.Facts.MeshSigner.Length > 0;

    private List<ProxyReport> All() =>
    [
        .. from service in reports.ServicesWith(static all => all.Any(IsPinned)).Order(StringComparer.Ordinal)
           from report in reports.Of(service).Concat(reports.Disconnected(service).Select(static each => each.Proxy))
           where IsPinned(report)
           select report,
    ];

    /// <summary>A renewed intermediate leaves the root as it is, so the former ones count, too.</summary>
    private HashSet<string> ActiveSigners() =>
        reports.Root.CertificateAuthority.ActiveRoot is { } root ? [root.SigningKeyId, .. root.Intermediates.Select(KeyIdOf)] : [];

    private static string KeyIdOf(string pem)
    {
        using var certificate = X509Certificate2.CreateFromPem(pem);
        return CertificateForm.Hex(CertificateForm.KeyId(certificate));
    }
}
