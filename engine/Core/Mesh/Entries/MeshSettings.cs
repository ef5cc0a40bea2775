using Praetor.Core.Codec;
using Praetor.Core.State;

namespace Praetor.Core.Mesh.Entries;

/// <summary>
/// Holds the settings that apply to the whole service mesh, such as TLS versions and the normalization of requests. There is one such
/// entry. It is written without a <c>Name</c>, and read under the name <c>mesh</c> (mesh 4.9).
/// </summary>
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

    /// <summary>True if it chooses the curves of TLS in either direction.</summary>
    internal bool HasCurves => (Tls?.Incoming?.Curves ?? Tls?.Outgoing?.Curves) is not null;

    /// <summary>Settings for all sidecars in transparent mode.</summary>
    [Field(FieldStyle.Shown)] public MeshTransparentProxy? TransparentProxy { get; internal set; }

    /// <summary>
    /// Allows <c>service-defaults</c> and <c>proxy-defaults</c> to change <c>MutualTLSMode</c> to <c>permissive</c>. Turning it off again
    /// does not affect entries that are already permissive.
    /// </summary>
    [Field("AllowEnablingPermissiveMutualTLS")] public bool AllowEnablingPermissiveMutualTls { get; internal set; }

    /// <summary>
    /// Makes Envoy reject a set of routes that names a cluster it does not know. Otherwise it accepts the routes, and requests for that
    /// cluster get status 503. The built-in proxy ignores this.
    /// </summary>
    public bool ValidateClusters { get; internal set; }

    /// <summary>The TLS versions, cipher suites and curves that proxies use with each other.</summary>
    [Field("TLS")] public MeshTls? Tls { get; internal set; }

    /// <summary>How proxies treat the HTTP requests that they receive.</summary>
    [Field("HTTP")] public MeshHttp? Http { get; internal set; }

    /// <summary>How the servers of peered clusters reach each other.</summary>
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
    /// <summary>
    /// Lets services in transparent mode reach only destinations that the mesh knows, and closes connections to all other addresses.
    /// Otherwise those connections pass through unchanged.
    /// </summary>
    [Field(FieldStyle.Shown)] public bool MeshDestinationsOnly { get; internal set; }
}

/// <summary>TLS between sidecar proxies.</summary>
public sealed partial class MeshTls : IDocument
{
    /// <summary>Applies to the mesh connections that sidecars, terminating gateways and mesh gateways accept.</summary>
    public TlsSettings? Incoming { get; internal set; }

    /// <summary>Applies to the connections that proxies open to other proxies of the mesh.</summary>
    public TlsSettings? Outgoing { get; internal set; }
}

/// <summary>HTTP in the whole mesh.</summary>
public sealed partial class MeshHttp : IDocument
{
    /// <summary>
    /// Removes the header <c>x-forwarded-client-cert</c> from requests. Otherwise the sidecar of an <c>http</c> or <c>http2</c> service
    /// puts the caller's certificate and identity into it, which adds 2 to 4 KiB to each request.
    /// </summary>
    [Field(FieldStyle.Shown)] public bool SanitizeXForwardedClientCert { get; internal set; }

    /// <summary>Applies to the requests that a proxy receives for its service.</summary>
    public MeshIncomingHttp? Incoming { get; internal set; }
}

/// <summary>Requests that a proxy accepts.</summary>
public sealed partial class MeshIncomingHttp : IDocument
{
    /// <summary>
    /// How a proxy cleans up a request before it checks intentions, so that another spelling of a path or header cannot evade a rule.
    /// </summary>
    public RequestNormalization? RequestNormalization { get; internal set; }
}

/// <summary>What a proxy changes in a request before it checks intentions, so that one path has one spelling.</summary>
[Field(FieldStyle.Shown)]
public sealed partial class RequestNormalization : IDocument
{
    private static readonly string[] s_slashActions = ["IMPLEMENTATION_SPECIFIC_DEFAULT", "KEEP_UNCHANGED", "REJECT_REQUEST", "UNESCAPE_AND_REDIRECT", "UNESCAPE_AND_FORWARD"];
    private static readonly string[] s_underscoreActions = ["ALLOW", "REJECT_REQUEST", "DROP_HEADER"];

    /// <summary>
    /// Leaves paths as the caller wrote them. Normally a proxy resolves <c>.</c> and <c>..</c> and decodes needless percent escapes, so
    /// that intentions and the service see the same path.
    /// </summary>
    public bool InsecureDisablePathNormalization { get; internal set; }

    /// <summary>Replaces repeated slashes in a path with one, so <c>//admin</c> becomes <c>/admin</c>.</summary>
    public bool MergeSlashes { get; internal set; }

    /// <summary>
    /// What happens to a path with <c>%2F</c> or <c>%5C</c>. <c>KEEP_UNCHANGED</c> and <c>IMPLEMENTATION_SPECIFIC_DEFAULT</c> pass it on,
    /// and <c>REJECT_REQUEST</c> answers with status 400. <c>UNESCAPE_AND_FORWARD</c> passes on the decoded path, and
    /// <c>UNESCAPE_AND_REDIRECT</c> redirects to it with status 307.
    /// </summary>
    /// <value>KEEP_UNCHANGED</value>
    public string PathWithEscapedSlashesAction { get; internal set; } = "";

    /// <summary>
    /// What happens to a header with an underscore in its name, which some frameworks confuse with a hyphen. <c>ALLOW</c> passes it on,
    /// <c>DROP_HEADER</c> removes it, and <c>REJECT_REQUEST</c> answers with status 400.
    /// </summary>
    /// <value>ALLOW</value>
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
    /// <summary>
    /// Sends the traffic between the servers of peered clusters through mesh gateways, so that the servers need not be reachable from the
    /// other network.
    /// </summary>
    [Field(FieldStyle.Shown)] public bool PeerThroughMeshGateways { get; internal set; }
}
