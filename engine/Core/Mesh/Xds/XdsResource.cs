using System.Buffers.Binary;
using System.Security.Cryptography;

namespace Praetor.Core.Mesh.Xds;

/// <summary>One encoded resource. It never changes, so any number of streams may refer to it.</summary>
public sealed class XdsResource
{
    internal const int RulesLength = 8;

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
        Version = Convert.ToHexStringLower(hash);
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
        init => (field, Version) = (value, Type == XdsType.Route && value != 0 ? $"{value:x8}{Version[RulesLength..]}" : Version);
    }

    /// <summary>SHA-256 of the bytes, in lower-case hex. Routes begin it with their rules, so that a later stream can tell these.</summary>
    public string Version { get; private init; }

    /// <summary>A cache for the sender: its form in a response.</summary>
    public object? Wrapped { get; set; }

    /// <summary>The start of the hash, from which the version of a whole type is made.</summary>
    internal ulong Fingerprint { get; }
}
