using Praetor.Core.Codec;

namespace Praetor.Core.State.Mesh;

/// <summary>The certificate authority in snapshots. Without one there is no such record.</summary>
internal sealed class AuthoritySnapshot : ISnapshotTable
{
    public string Name => "certificate-authority";

    public IReadOnlyList<SnapshotRecord> Records { get; } = [new(SnapshotTag.CertificateAuthority, Restore, "ConnectCA")];

    public void Write(StateRoot root, SnapshotWriter to)
    {
        CertificateAuthority authority = root.CertificateAuthority;
        if (authority == CertificateAuthority.Empty)
            return;
        FieldWriter record = to.Begin(SnapshotTag.CertificateAuthority);
        record.Int(authority.NextSerialNumber);
        record.Int(authority.Index);
        record.Int(authority.RootsIndex);
        authority.WriteContent(record);
    }

    private static void Restore(ref FieldReader from, StateBatch state)
    {
        long next = from.Int();
        long index = from.Index();
        long rootsIndex = from.Index();
        CertificateAuthority content = CertificateAuthority.ReadContent(ref from);
        state.Root = state.Root with { CertificateAuthority = content with { NextSerialNumber = Math.Max(next, 1), Index = index, RootsIndex = rootsIndex } };
    }
}
