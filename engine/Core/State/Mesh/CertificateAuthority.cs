using Praetor.Core.Codec;
using Praetor.Core.Mesh.Identities;

namespace Praetor.Core.State.Mesh;

/// <summary>
/// The certificate authority of the mesh: its settings, its roots, and the key that signs (mesh 1). Every server has the key, so every server can sign. Immutable.
/// </summary>
[Record(Version = 1)]
public sealed partial record CertificateAuthority
{
    /// <summary>More than a cluster uses in a year.</summary>
    private const long SerialNumbersAfterArchive = 1L << 32;

    /// <summary>The state before a leader has set up the authority.</summary>
    public static readonly CertificateAuthority Empty = new();

    /// <summary>Id of the mesh, in lower case. It never changes. Empty until the authority is set up.</summary>
    [Field(1)] public string ClusterId { get; init; } = "";

    /// <summary>Trust domain of all identities; empty until the authority is set up.</summary>
    public string TrustDomain => ClusterId.Length == 0 ? "" : $"{ClusterId}.consul";

    /// <summary>The settings in force; null until the authority is set up.</summary>
    [Field(2)] public AuthorityConfiguration? Configuration { get; init; }

    /// <summary>All roots that clients must trust. At most one is active.</summary>
    [Field(3)] public IReadOnlyList<AuthorityRoot> Roots { get; init; } = [];

    /// <summary>The root in use; null until the authority is set up.</summary>
    public AuthorityRoot? ActiveRoot => Roots.FirstOrDefault(static root => root.IsActive);

    /// <summary>
    /// The private key that signs leaf certificates, as PKCS #8; empty if the provider keeps it elsewhere. Secret: it never leaves the servers, except in archives.
    /// </summary>
    [Field(4)] public ReadOnlyMemory<byte> SigningKey { get; init; }

    /// <summary>The first serial number that no server has taken.</summary>
    [Field(FieldStyle.Unstored)] public long NextSerialNumber { get; init; } = 1;

    /// <summary>Index of the last change, except of serial numbers; 0 if there was none.</summary>
    [Field(FieldStyle.Unstored)] public long Index { get; init; }

    /// <summary>Index of the last change of the roots.</summary>
    [Field(FieldStyle.Unstored)] public long RootsIndex { get; init; }

    /// <summary>Encodes everything except the serial numbers and indexes of the authority, which a command does not set.</summary>
    [Mapping]
    internal partial void WriteContent(FieldWriter to);

    /// <summary>Reads what <see cref="WriteContent"/> wrote.</summary>
    /// <exception cref="InvalidDataException">Malformed.</exception>
    [Mapping]
    internal static partial CertificateAuthority ReadContent(ref FieldReader from);

    private static AuthorityRoot[] RootsOfContent(ref FieldReader from) => from.List(AuthorityRoot.MinBytes, AuthorityRoot.Read) ?? [];

    /// <summary>The next state, with the indexes of this change. Serial numbers stay.</summary>
    /// <param name="wanted">The new content.</param>
    /// <param name="index">Index of the change.</param>
    /// <param name="mayMove">True if the cluster id can change: a datacenter has become part of another one's mesh.</param>
    internal CertificateAuthority ReplacedBy(CertificateAuthority wanted, long index, bool mayMove)
    {
        AuthorityRoot[] roots = [.. wanted.Roots.Select(root => Indexed(root, index))];
        return wanted with
        {
            ClusterId = ClusterId.Length > 0 && !mayMove ? ClusterId : wanted.ClusterId,
            Configuration = wanted.Configuration is { } configuration ? configuration with { CreateIndex = Configuration?.CreateIndex ?? index, ModifyIndex = index } : null,
            Roots = roots,
            NextSerialNumber = NextSerialNumber,
            Index = index,
            RootsIndex = roots.SequenceEqual(Roots) ? RootsIndex : index,
        };
    }

    /// <summary>
    /// The state after a restore of this one. An archive from before the mesh leaves the authority as it is, and serial numbers that were given out are never used again.
    /// </summary>
    internal CertificateAuthority RestoredOver(CertificateAuthority current)
    {
        if (Configuration is null)
            return current;
        // The cluster that made the archive has given out more numbers after it, with the same key.
        long next = ClusterId == current.ClusterId ? NextSerialNumber : NextSerialNumber + SerialNumbersAfterArchive;
        return this with { NextSerialNumber = Math.Max(next, current.NextSerialNumber) };
    }

    private AuthorityRoot Indexed(AuthorityRoot root, long index)
    {
        AuthorityRoot? before = Roots.FirstOrDefault(each => each.Id == root.Id);
        return before is not null && before.HasContentOf(root) ? before : root with { CreateIndex = before?.CreateIndex ?? index, ModifyIndex = index };
    }
}

/// <summary>The settings of the certificate authority, as a client wrote them. Immutable.</summary>
/// <param name="Provider">Name of the provider that holds the root's key.</param>
/// <param name="Settings">The provider's settings as compact JSON. They may contain secrets.</param>
/// <param name="ForceWithoutCrossSigning">True if a new root may replace one whose provider cannot cross-sign.</param>
/// <param name="CreateIndex">Index of the first write.</param>
/// <param name="ModifyIndex">Index of the last change.</param>
public sealed record AuthorityConfiguration(
    [Field(1)] string Provider, [Field(2)] ReadOnlyMemory<byte> Settings, [Field(3)] bool ForceWithoutCrossSigning = false,
    [Field(4, FieldStyle.Index)] long CreateIndex = 0, [Field(5, FieldStyle.Index)] long ModifyIndex = 0)
{
    private AuthoritySettings? _values;

    /// <summary>The meaning of the settings. They are read on first use.</summary>
    public AuthoritySettings Values => _values ??= AuthoritySettings.Read(Settings.Span, out _);
}
