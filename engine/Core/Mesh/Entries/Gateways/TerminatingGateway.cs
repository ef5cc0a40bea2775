using Praetor.Core.Codec;

namespace Praetor.Core.Mesh.Entries.Gateways;

/// <summary>
/// Lets services in the mesh call services that have no sidecar, such as a managed database. The gateway ends the mesh's mutual TLS,
/// enforces intentions, and connects to the instances that the catalog has for the service. The entry has the name under which the gateway
/// is registered as a service (mesh 4.7).
/// </summary>
public sealed partial class TerminatingGateway() : ConfigEntry(Description), IDocument
{
    /// <summary>The kind.</summary>
    public static readonly EntryKind<TerminatingGateway> Description = new("terminating-gateway", EntryRights.Gateway, Fields);

    /// <summary>
    /// The services that the gateway stands in for, each listed once. With ACLs, the gateway's token needs <c>service:write</c> on all of
    /// them.
    /// </summary>
    [Field(FieldStyle.Shown)] public IReadOnlyList<LinkedService>? Services { get; internal set; }

    internal override void Validate(EntryProblems problems)
    {
        problems.AddIf(Name.Length == 0, "Name is required");
        var seen = new HashSet<string>(StringComparer.OrdinalIgnoreCase);
        foreach (LinkedService service in Services ?? [])
        {
            problems.AddIf(service.Name.Length == 0, "Service name cannot be blank.");
            problems.AddIf(!seen.Add(service.Name), $"Service {GoQuote.Quote(service.Name)} was specified more than once within a namespace");
            problems.AddIf(service.IsIncomplete,
                $"Service {GoQuote.Quote(service.Name)} must have a CertFile, CAFile, and KeyFile specified for TLS origination");
        }
    }
}

/// <summary>A service outside the mesh, and how the gateway connects to it.</summary>
public sealed partial class LinkedService : IDocument
{
    /// <summary>
    /// The service, which is required: one in the catalog, or a <c>service-defaults</c> entry with a <c>Destination</c>. <c>*</c> stands
    /// for all services outside the mesh that are not listed by name.
    /// </summary>
    public string Name { get; internal set; } = "";

    /// <summary>
    /// The path of a PEM file, on the gateway's machine, with the authorities that the service's certificate is verified with. Setting it
    /// turns TLS on; without it, the gateway connects in plain text.
    /// </summary>
    [Field("CAFile")] public string CaFile { get; internal set; } = "";

    /// <summary>
    /// The path of a PEM file with a client certificate that the gateway presents to the service. It requires <c>KeyFile</c> and
    /// <c>CAFile</c>.
    /// </summary>
    public string CertFile { get; internal set; } = "";

    /// <summary>
    /// The path of a PEM file with the private key of the client certificate. It requires <c>CertFile</c> and <c>CAFile</c>.
    /// </summary>
    public string KeyFile { get; internal set; } = "";

    /// <summary>
    /// The server name that the gateway sends, and that the service's certificate must have. Without it, any certificate from the
    /// authorities in <c>CAFile</c> is accepted, whatever its name. It has no effect without <c>CAFile</c>.
    /// </summary>
    [Field("SNI")] public string Sni { get; internal set; } = "";

    /// <summary>
    /// Keeps the <c>Host</c> header that the caller sent. Otherwise the gateway replaces it with the instance's host name, if the instance
    /// is registered with one.
    /// </summary>
    [Field(FieldStyle.OneWord)] public bool DisableAutoHostRewrite { get; internal set; }

    /// <summary>True if only a part of what a client certificate needs was given.</summary>
    internal bool IsIncomplete => (CertFile.Length > 0 || KeyFile.Length > 0) && (CertFile.Length == 0 || KeyFile.Length == 0 || CaFile.Length == 0);
}
