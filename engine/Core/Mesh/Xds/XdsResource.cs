using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace Praetor.Core.Mesh.Xds;

/// <summary>One encoded resource. It never changes, so any number of streams may refer to it.</summary>
public sealed class XdsResource
{
    /// <summary>Of a version without a mark.</summary>
    internal const int PlainLength = 64;

    private const int RulesLength = 8;

    /// <summary>Follows the rules in a version. It tells that version from a plain hash, as Consul and older releases make them.</summary>
    private const string RulesMark = "00000000";

    /// <summary>Of the tag that ends the version of an override: <see cref="RulesMark"/>, and a hash of a name.</summary>
    private const int TagLength = 24;

    /// <summary>The shared resource behind a marked one. Others find it only while something refers to it.</summary>
    private XdsResource? _unmarked;
    private string _version;

    /// <summary>Takes the bytes without a copy.</summary>
    /// <param name="type">Its type.</param>
    /// <param name="name">The name by which a proxy subscribes to it.</param>
    /// <param name="bytes">The message in protobuf. Equal content must give equal bytes.</param>
    /// <param name="children">The endpoints that a cluster gets from this server, or the routes that a listener does.</param>
    public XdsResource(XdsType type, string name, ReadOnlyMemory<byte> bytes, params IReadOnlyList<string> children)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        if (children.Count > 0 && !type.IsParent())
            throw new ArgumentException("only clusters and listeners have children", nameof(children));
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(bytes.Span, hash);
        Type = type;
        Name = name;
        Bytes = bytes;
        Children = children;
        _version = Convert.ToHexStringLower(hash);
        Fingerprint = BinaryPrimitives.ReadUInt64BigEndian(hash);
    }

    public XdsType Type { get; }

    public string Name { get; }

    public ReadOnlyMemory<byte> Bytes { get; }

    public IReadOnlyList<string> Children { get; }

    /// <summary>The clusters that an aggregate cluster consists of. The bytes must determine them.</summary>
    public IReadOnlyList<string> Members { get; init; } = [];

    /// <summary>The clusters that routes lead to. The bytes must determine them.</summary>
    public IReadOnlyList<string> Clusters { get; init; } = [];

    /// <summary>A hash of the access rules in a listener or in routes, or 0 if there are none. The bytes must determine it.</summary>
    public int Rules
    {
        get;
        init
        {
            field = value;
            if (Type == XdsType.Listener || value != 0)
                Version = $"{value:x8}{RulesMark}{Version[(RulesLength + RulesMark.Length)..]}";
        }
    }

    /// <summary>
    /// SHA-256 of the bytes, in lower-case hex. Listeners and routes begin it with their rules, so that a later stream can tell these.
    /// Routes that stand in for others may have the version of those. A mark precedes all that, and an override ends it with a tag.
    /// </summary>
    public string Version
    {
        get => _version;
        init => _version = value;
    }

    /// <summary>True if its version begins with the mark of its intentions.</summary>
    public bool IsMarked => _unmarked is not null;

    /// <summary>The routes as UTF-8 JSON, from which stand-in routes are made. Optional.</summary>
    public byte[]? Json { get; init; }

    /// <summary>True for routes whose listener has filters that may call any cluster. None is removed while a proxy names them.</summary>
    public bool KeepsClusters { get; init; }

    /// <summary>A secret with the same meaning in other bytes. Envoy accepts refused bytes that come again, without loading them.</summary>
    public XdsResource? Respelled { get; init; }

    /// <summary>A cache for the sender: its form in a response.</summary>
    public object? Wrapped { get; set; }

    /// <summary>The start of the hash, from which the version of a whole type is made.</summary>
    internal ulong Fingerprint { get; }

    private string PlainVersion => (_unmarked ?? this).Version;

    /// <summary>Returns the same resource for one proxy, with a text before its version. Envoy drains nothing for a new version.</summary>
    public XdsResource Marked(string mark)
    {
        var marked = (XdsResource)MemberwiseClone();
        marked._unmarked = _unmarked ?? this;
        marked._version = mark + PlainVersion;
        marked.Wrapped = null;
        return marked;
    }

    /// <summary>Returns the same override with the tag of the resource that it replaces. A later stream finds it by that.</summary>
    public XdsResource Replacing(string generated)
    {
        var tagged = (XdsResource)MemberwiseClone();
        tagged._version = Version[..^TagLength] + TagOf(generated);
        tagged.Wrapped = null;
        return tagged;
    }

    /// <summary>Returns the tag for the overrides of a resource.</summary>
    public static string TagOf(string generated) =>
        (RulesMark + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(generated))))[..TagLength];

    /// <summary>Returns the tag in the version of an override; null for any other version.</summary>
    public static string? TagIn(string version) =>
        version.Length >= PlainLength && version.AsSpan(^TagLength).StartsWith(RulesMark) ? version[^TagLength..] : null;

    /// <summary>True for a version that this class has given to a listener, or to routes with rules.</summary>
    public static bool TellsRules(string? version) => version?.Length > RulesLength && version.AsSpan(RulesLength).StartsWith(RulesMark);

    /// <summary>True if a version, perhaps from an older release, is of the same bytes as this resource.</summary>
    public bool HasBytesOf(string? version) =>
        version?.EndsWith(PlainVersion[(RulesLength + RulesMark.Length)..], StringComparison.Ordinal) == true;

    /// <summary>True if a version of routes, perhaps from an earlier stream, has the same rules as these.</summary>
    public bool HasRulesOf(string? version) => version is not null && version.AsSpan().StartsWith(PlainVersion.AsSpan(0, RulesLength));
}

/// <summary>A name of routes that has left the configuration, and that a listener of the proxy may still follow.</summary>
/// <param name="Name">The name.</param>
/// <param name="Last">What it has last stood for on this stream. Null if only an earlier stream knew it.</param>
/// <param name="KeptVersion">The version that the proxy has from an earlier stream, without its mark. Optional.</param>
public sealed record OlderRoutes(string Name, XdsResource? Last = null, string? KeptVersion = null);
