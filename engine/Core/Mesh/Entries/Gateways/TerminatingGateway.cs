using Praetor.Core.Codec;

namespace Praetor.Core.Mesh.Entries.Gateways;

/// <summary>Services outside the mesh that the mesh reaches through a gateway (mesh 4.7).</summary>
public sealed partial class TerminatingGateway() : ConfigEntry(Description), IDocument
{
    /// <summary>The kind.</summary>
    public static readonly EntryKind<TerminatingGateway> Description = new("terminating-gateway", EntryRights.Gateway, Fields);

    /// <summary>The services; null if there are none.</summary>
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
    /// <summary>The service, or <c>*</c> for all.</summary>
    public string Name { get; internal set; } = "";

    /// <summary>File with the authorities that the service is verified with; empty for a connection without TLS.</summary>
    [Field("CAFile")] public string CaFile { get; internal set; } = "";

    /// <summary>File with the client certificate. Optional.</summary>
    public string CertFile { get; internal set; } = "";

    /// <summary>File with its key. Optional.</summary>
    public string KeyFile { get; internal set; } = "";

    /// <summary>Name for TLS. Optional.</summary>
    [Field("SNI")] public string Sni { get; internal set; } = "";

    /// <summary>True if requests keep their host.</summary>
    [Field(FieldStyle.OneWord)] public bool DisableAutoHostRewrite { get; internal set; }

    /// <summary>True if only a part of what a client certificate needs was given.</summary>
    internal bool IsIncomplete => (CertFile.Length > 0 || KeyFile.Length > 0) && (CertFile.Length == 0 || KeyFile.Length == 0 || CaFile.Length == 0);
}
