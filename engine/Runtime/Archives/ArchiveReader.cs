using System.Buffers.Binary;
using System.Formats.Tar;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;
using Praetor.Core.Import;
using Praetor.Core.State.Restore;

namespace Praetor.Runtime.Archives;

/// <summary>
/// Reads an archive from a file. <see cref="Check(Stream, CancellationToken)"/> reads all of it before anything is touched; then <see cref="OpenState"/> gives the state. Waits for its stream: not for a thread of the
/// pool.
/// </summary>
public static class ArchiveReader
{
    private const int MaxMetaBytes = 1024 * 1024;
    private const int GzipHeaderBytes = 10;

    /// <summary>Checks form, sums and every record of the state, except Consul's, which <see cref="ArchiveState"/> checks. Returns what the archive says of itself. The stream can seek.</summary>
    /// <exception cref="ArchiveException">It cannot be restored.</exception>
    public static ArchiveSummary Check(Stream archive, CancellationToken cancellation = default) => Check(archive, checksRecords: true, cancellation);

    /// <summary>Without the records, the summary has no level, and <paramref name="state"/> receives them.</summary>
    internal static ArchiveSummary Check(
        Stream archive, bool checksRecords, CancellationToken cancellation, Pace? pace = null, Stream? state = null)
    {
        ArchiveSummary? meta = null;
        string? stateRefusal = null;
        int level = 0;
        long stateBytes = -1;
        var sums = new Dictionary<string, byte[]>(StringComparer.Ordinal);
        string? sumsText = null;
        using PassingStream content = Open(archive, cancellation);
        content.Pace = pace;
        using var tar = new TarReader(content);
        try
        {
            while (NextEntry(tar, content) is { } entry)
            {
                using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
                using var body = new PassingStream(entry.DataStream ?? Stream.Null, hash);
                switch (entry.Name)
                {
                    case SnapshotArchive.MetaName:
                        meta = ArchiveMeta.Read(ReadSmall(body, entry.Name));
                        break;
                    case SnapshotArchive.StateName:
                        stateRefusal = checksRecords ? StateRefusal(body, out level) : null;
                        body.CopyTo(state ?? Stream.Null);
                        stateBytes = body.Passed;
                        break;
                    case SnapshotArchive.SumsName:
                        sumsText = Encoding.ASCII.GetString(ReadSmall(body, entry.Name));
                        continue;
                    default:
                        throw ArchiveException.Unreadable($"unexpected file \"{entry.Name}\" in snapshot");
                }

                if (!sums.TryAdd(entry.Name, hash.GetCurrentHash()))
                    throw ArchiveException.Unreadable($"{entry.Name} occurs twice in snapshot");
            }

            CheckLength(archive, content);
        }
        catch (Exception broken) when (IsMalformed(broken))
        {
            throw ArchiveException.Unreadable($"failed reading snapshot: {(broken is EndOfStreamException ? "unexpected EOF" : broken.Message)}");
        }

        CheckSums(sumsText ?? "", sums);
        if (meta is not { Version: ArchiveMeta.Version } summary)
            throw ArchiveException.Unreadable($"unsupported snapshot version {meta?.Version}");
        bool isOfConsul = ConsulImport.Recognizes(OpenState(archive));
        if (stateRefusal is not null && !isOfConsul)
            throw ArchiveException.Unreadable($"state.bin is neither of this program nor of Consul: {stateRefusal}");
        if (summary.Size != stateBytes)
            throw ArchiveException.Unreadable($"state.bin has {stateBytes} bytes, expected {summary.Size}");
        return summary with { Level = level, IsOfConsul = isOfConsul };
    }

    /// <summary>What an archive says of itself in its first file, and whether Consul wrote it. Nothing else is checked.</summary>
    /// <exception cref="ArchiveException">It does not begin as an archive.</exception>
    public static ArchiveSummary ReadMeta(Stream archive)
    {
        using PassingStream content = Open(archive);
        using var tar = new TarReader(content);
        try
        {
            ArchiveSummary meta = NextEntry(tar, content) is { Name: SnapshotArchive.MetaName, DataStream: { } body }
                ? ArchiveMeta.Read(ReadSmall(body, SnapshotArchive.MetaName))
                : throw ArchiveException.Unreadable($"it does not begin with {SnapshotArchive.MetaName}");
            return meta with { IsOfConsul = NextEntry(tar, content)?.DataStream is { } state && ConsulImport.Recognizes(state) };
        }
        catch (Exception broken) when (IsMalformed(broken))
        {
            throw ArchiveException.Unreadable(broken.Message);
        }
    }

    /// <summary>The state.bin of an archive that was checked.</summary>
    public static Stream OpenState(Stream archive)
    {
        var tar = new TarReader(Open(archive));
        while (tar.GetNextEntry() is { } entry)
        {
            if (entry.Name == SnapshotArchive.StateName)
                return entry.DataStream ?? Stream.Null;
        }

        throw ArchiveException.Unreadable("the state is gone");
    }

    /// <summary>Reads a whole snapshot of this program, and returns the feature level that it needs.</summary>
    /// <exception cref="InvalidDataException">It cannot be restored.</exception>
    internal static int CheckState(Stream state)
    {
        using var pieces = new SnapshotPieces(state, pieceBytes: 256 * 1024);
        pieces.Check();
        return pieces.Level;
    }

    private static bool IsMalformed(Exception broken) => broken is InvalidDataException or EndOfStreamException or FormatException
        or OverflowException or InvalidOperationException or NotSupportedException or ArgumentException;

    /// <summary>Tar reads extended headers into memory, and limits only the length of each.</summary>
    private static TarEntry? NextEntry(TarReader tar, PassingStream content)
    {
        content.Limit = content.Passed + MaxMetaBytes;
        TarEntry? entry = tar.GetNextEntry();
        content.Limit = long.MaxValue;
        return entry;
    }

    /// <summary>The decompressor says little about what is no archive at all, so its first bytes are looked at here.</summary>
    private static PassingStream Open(Stream archive, CancellationToken cancellation = default)
    {
        archive.Position = 0;
        Span<byte> head = stackalloc byte[GzipHeaderBytes];
        int read = archive.ReadAtLeast(head, head.Length, throwOnEndOfStream: false);
        if (read == 0)
            throw ArchiveException.NotGzip("EOF");
        if (read < head.Length)
            throw ArchiveException.NotGzip("unexpected EOF");
        if (head is not [0x1f, 0x8b, 8, ..])
            throw ArchiveException.NotGzip("gzip: invalid header");
        archive.Position = 0;
        return new PassingStream(new GZipStream(archive, CompressionMode.Decompress, leaveOpen: true), hash: null, cancellation);
    }

    /// <summary>The decompressor takes a cut file for a short one; the length of the content stands at a whole file's end (RFC 1952 2.3.1).</summary>
    private static void CheckLength(Stream archive, PassingStream content)
    {
        content.CopyTo(Stream.Null);
        Span<byte> length = stackalloc byte[4];
        archive.Position = archive.Length - length.Length;
        archive.ReadExactly(length);
        if (BinaryPrimitives.ReadUInt32LittleEndian(length) != (uint)content.Passed)
            throw new EndOfStreamException();
    }

    private static string? StateRefusal(Stream body, out int level)
    {
        level = 0;
        try
        {
            level = CheckState(body);
            return null;
        }
        catch (InvalidDataException malformed)
        {
            return malformed.Message;
        }
    }

    private static void CheckSums(string listed, Dictionary<string, byte[]> found)
    {
        var expected = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (string line in listed.Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            if (line.Split("  ", 2) is not [var sum, var name])
                throw ArchiveException.Unreadable($"failed checking integrity of snapshot: bad line in {SnapshotArchive.SumsName}");
            expected[name] = sum;
        }

        foreach (string name in (ReadOnlySpan<string>)[SnapshotArchive.MetaName, SnapshotArchive.StateName])
        {
            if (!expected.TryGetValue(name, out string? sum))
                throw ArchiveException.Unreadable($"failed checking integrity of snapshot: list missing hash for \"{name}\"");
            if (!found.TryGetValue(name, out byte[]? actual) || !Convert.ToHexStringLower(actual).Equals(sum, StringComparison.OrdinalIgnoreCase))
                throw ArchiveException.Unreadable($"failed checking integrity of snapshot: hash check failed for \"{name}\"");
        }
    }

    private static byte[] ReadSmall(Stream body, string name)
    {
        using var bytes = new MemoryStream();
        byte[] buffer = new byte[4096];
        for (int read; (read = body.Read(buffer)) > 0;)
        {
            bytes.Write(buffer.AsSpan(0, read));
            if (bytes.Length > MaxMetaBytes)
                throw ArchiveException.Unreadable($"{name} is too long");
        }

        return bytes.ToArray();
    }
}
