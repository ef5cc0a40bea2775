using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Text;
using Praetor.Core.Codec;

namespace Praetor.Core.Mesh.Identities;

/// <summary>What a certificate of the mesh identifies (mesh 1.1).</summary>
public enum IdentityKind
{
    /// <summary>The certificate authority itself: roots and intermediates.</summary>
    Authority,

    /// <summary>A service.</summary>
    Service,

    /// <summary>The agent of a node.</summary>
    Agent,

    /// <summary>The servers of a datacenter.</summary>
    Server,

    /// <summary>The mesh gateways of a datacenter.</summary>
    MeshGateway,
}

/// <summary>The identity in a certificate of the mesh, which is a URI with the scheme <c>spiffe</c> (mesh 1.1). Immutable.</summary>
public sealed record SpiffeId
{
    /// <summary>The only partition and the only namespace of this edition.</summary>
    public const string Default = "default";

    /// <summary>Characters of a path segment that need no escape.</summary>
    private static readonly SearchValues<char> s_plain = SearchValues.Create("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.~$&+,:;=@");

    private SpiffeId(IdentityKind kind, string trustDomain)
    {
        Kind = kind;
        TrustDomain = trustDomain.ToLowerInvariant();
    }

    /// <summary>What it identifies.</summary>
    public IdentityKind Kind { get; }

    /// <summary>Trust domain, in lower case.</summary>
    public string TrustDomain { get; init; }

    /// <summary>Datacenter; empty for the authority.</summary>
    public string Datacenter { get; private init; } = "";

    /// <summary>Name of the service or node; empty for the other kinds.</summary>
    public string Name { get; private init; } = "";

    /// <summary>Partition, which only an enterprise peer can have.</summary>
    public string Partition { get; private init; } = Default;

    /// <summary>Namespace of a service, which only an enterprise peer can have.</summary>
    public string Namespace { get; private init; } = Default;

    /// <summary>The identity of the certificate authority.</summary>
    public static SpiffeId OfAuthority(string trustDomain) => new(IdentityKind.Authority, trustDomain);

    /// <summary>The identity of a service.</summary>
    public static SpiffeId OfService(string trustDomain, string datacenter, string service) => new(IdentityKind.Service, trustDomain) { Datacenter = datacenter, Name = service };

    /// <summary>The identity of an agent.</summary>
    public static SpiffeId OfAgent(string trustDomain, string datacenter, string node) => new(IdentityKind.Agent, trustDomain) { Datacenter = datacenter, Name = node };

    /// <summary>The identity of the servers of a datacenter.</summary>
    public static SpiffeId OfServer(string trustDomain, string datacenter) => new(IdentityKind.Server, trustDomain) { Datacenter = datacenter };

    /// <summary>The identity of the mesh gateways of a datacenter.</summary>
    public static SpiffeId OfMeshGateway(string trustDomain, string datacenter) => new(IdentityKind.MeshGateway, trustDomain) { Datacenter = datacenter };

    /// <summary>Parses the URI of a certificate. False with a text for the client if it has another form.</summary>
    public static bool TryParse(string uri, [NotNullWhen(true)] out SpiffeId? id, out string error)
    {
        id = null;
        if (!GoUrl.TryParse(uri, out GoUrl? url, out error))
            return false;
        if (url.Scheme != "spiffe")
        {
            error = "SPIFFE ID must have 'spiffe' scheme";
            return false;
        }

        // A user, a port, a query or a fragment would be a second spelling of the same identity.
        bool isPlain = url.Host.Length > 0 && !url.Host.Contains(':', StringComparison.Ordinal) && uri.AsSpan().IndexOfAny("?#@") < 0;
        id = isPlain ? Parse(url.Host, url.Path) : null;
        error = id is null ? $"SPIFFE ID is not in the expected format: {uri}" : "";
        return id is not null;
    }

    /// <summary>Returns the URI.</summary>
    public override string ToString()
    {
        string partition = Partition == Default ? "" : $"/ap/{Escape(Partition)}";
        return Kind switch
        {
            IdentityKind.Authority => $"spiffe://{TrustDomain}",
            IdentityKind.Service => $"spiffe://{TrustDomain}{partition}/ns/{Escape(Namespace)}/dc/{Escape(Datacenter)}/svc/{Escape(Name)}",
            IdentityKind.Agent => $"spiffe://{TrustDomain}{partition}/agent/client/dc/{Escape(Datacenter)}/id/{Escape(Name)}",
            IdentityKind.Server => $"spiffe://{TrustDomain}/agent/server/dc/{Escape(Datacenter)}",
            _ => $"spiffe://{TrustDomain}{partition}/gateway/mesh/dc/{Escape(Datacenter)}",
        };
    }

    private static SpiffeId? Parse(string trustDomain, string path)
    {
        if (path.Length == 0)
            return trustDomain.Contains('.', StringComparison.Ordinal) ? OfAuthority(trustDomain) : null;
        string[] parts = [.. path.Split('/').Skip(1).Select(Uri.UnescapeDataString)];
        if (parts.Contains(""))
            return null;
        string partition = Default;
        if (parts is ["ap", string given, .. string[] rest])
            (partition, parts) = (given, rest);
        return parts switch
        {
            ["ns", string space, "dc", string dc, "svc", string name] => OfService(trustDomain, dc, name) with { Namespace = space, Partition = partition },
            ["agent", "client", "dc", string dc, "id", string node] => OfAgent(trustDomain, dc, node) with { Partition = partition },
            ["agent", "server", "dc", string dc] when path.StartsWith("/agent", StringComparison.Ordinal) => OfServer(trustDomain, dc),
            ["gateway", "mesh", "dc", string dc] => OfMeshGateway(trustDomain, dc) with { Partition = partition },
            _ => null,
        };
    }

    private static string Escape(string segment) =>
        segment.AsSpan().ContainsAnyExcept(s_plain) ? GoUrl.Encode(Encoding.UTF8.GetBytes(segment), s_plain.Contains) : segment;
}
