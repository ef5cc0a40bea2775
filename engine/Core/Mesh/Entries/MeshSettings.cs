using Praetor.Core.Codec;
using Praetor.Core.State;

namespace Praetor.Core.Mesh.Entries;

/// <summary>Settings of the whole mesh (mesh 4.9). The only entry is <c>mesh</c>; its document has no name.</summary>
public sealed partial class MeshSettings() : ConfigEntry(Description), IDocument
{
    /// <summary>The name of the entry.</summary>
    public const string Mesh = "mesh";

    /// <summary>The kind.</summary>
    public static readonly EntryKind<MeshSettings> Description = new("mesh", EntryRights.PublicMesh, Fields)
    {
        OnlyName = Mesh,
        IsNameless = true,
    };

    /// <inheritdoc/>
    public override int Level => HasCurves ? FeatureLevel.Consul2 : 0;

    /// <summary>True if it chooses the curves of TLS in either direction.</summary>
    internal bool HasCurves => (Tls?.Incoming?.Curves ?? Tls?.Outgoing?.Curves) is not null;

    /// <summary>Transparent proxying. Optional.</summary>
    [Field(FieldStyle.Shown)] public MeshTransparentProxy? TransparentProxy { get; internal set; }

    /// <summary>True if services may accept connections without TLS.</summary>
    [Field("AllowEnablingPermissiveMutualTLS")] public bool AllowEnablingPermissiveMutualTls { get; internal set; }

    /// <summary>True if Envoy checks that the clusters of its routes exist.</summary>
    public bool ValidateClusters { get; internal set; }

    /// <summary>TLS of sidecar proxies. Optional.</summary>
    [Field("TLS")] public MeshTls? Tls { get; internal set; }

    /// <summary>HTTP connections. Optional.</summary>
    [Field("HTTP")] public MeshHttp? Http { get; internal set; }

    /// <summary>Cluster peering. Optional.</summary>
    public MeshPeering? Peering { get; internal set; }

    internal override void Validate(EntryProblems problems)
    {
        Tls?.Incoming?.Validate("error in incoming TLS configuration: ", problems);
        Tls?.Outgoing?.Validate("error in outgoing TLS configuration: ", problems);
        Http?.Incoming?.RequestNormalization?.Validate(problems);
    }
}

/// <summary>Transparent proxying in the whole mesh.</summary>
public sealed partial class MeshTransparentProxy : IDocument
{
    /// <summary>True if services cannot call addresses outside the mesh.</summary>
    [Field(FieldStyle.Shown)] public bool MeshDestinationsOnly { get; internal set; }
}

/// <summary>TLS between sidecar proxies.</summary>
public sealed partial class MeshTls : IDocument
{
    /// <summary>Connections that a proxy accepts. Optional.</summary>
    public TlsSettings? Incoming { get; internal set; }

    /// <summary>Connections that a proxy opens. Optional.</summary>
    public TlsSettings? Outgoing { get; internal set; }
}

/// <summary>HTTP in the whole mesh.</summary>
public sealed partial class MeshHttp : IDocument
{
    /// <summary>True if proxies remove the header <c>x-forwarded-client-cert</c>.</summary>
    [Field(FieldStyle.Shown)] public bool SanitizeXForwardedClientCert { get; internal set; }

    /// <summary>Requests that a proxy accepts. Optional.</summary>
    public MeshIncomingHttp? Incoming { get; internal set; }
}

/// <summary>Requests that a proxy accepts.</summary>
public sealed partial class MeshIncomingHttp : IDocument
{
    /// <summary>What is changed in a request before intentions are checked. Optional.</summary>
    public RequestNormalization? RequestNormalization { get; internal set; }
}

/// <summary>What a proxy changes in a request before it checks intentions, so that one path has one spelling.</summary>
[Field(FieldStyle.Shown)]
public sealed partial class RequestNormalization : IDocument
{
    private static readonly string[] s_slashActions = ["IMPLEMENTATION_SPECIFIC_DEFAULT", "KEEP_UNCHANGED", "REJECT_REQUEST", "UNESCAPE_AND_REDIRECT", "UNESCAPE_AND_FORWARD"];
    private static readonly string[] s_underscoreActions = ["ALLOW", "REJECT_REQUEST", "DROP_HEADER"];

    /// <summary>True if dot segments and escapes of a path stay.</summary>
    public bool InsecureDisablePathNormalization { get; internal set; }

    /// <summary>True if several slashes become one.</summary>
    public bool MergeSlashes { get; internal set; }

    /// <summary>What happens to a path with an escaped slash; empty for the default.</summary>
    public string PathWithEscapedSlashesAction { get; internal set; } = "";

    /// <summary>What happens to a header with an underscore in its name; empty for the default.</summary>
    public string HeadersWithUnderscoresAction { get; internal set; } = "";

    internal void Validate(EntryProblems problems)
    {
        ValidateAction("PathWithEscapedSlashesAction", PathWithEscapedSlashesAction, s_slashActions, problems);
        ValidateAction("HeadersWithUnderscoresAction", HeadersWithUnderscoresAction, s_underscoreActions, problems);
    }

    private static void ValidateAction(string field, string action, string[] known, EntryProblems problems) =>
        problems.AddIf(action.Length > 0 && !known.Contains(action),
            $"error in HTTP incoming request normalization configuration: no matching {field} value found for {action}, please specify one of [{string.Join(", ", known)}]");
}

/// <summary>How clusters reach their peers.</summary>
public sealed partial class MeshPeering : IDocument
{
    /// <summary>True if servers of peers are reached through mesh gateways.</summary>
    [Field(FieldStyle.Shown)] public bool PeerThroughMeshGateways { get; internal set; }
}
