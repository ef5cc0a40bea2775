namespace Praetor.Core.State.Uploads;

/// <summary>Sizes of large values and transactions (http-core 5.4). Applying the log depends on them, so a change needs a feature level.</summary>
public static class UploadLimits
{
    /// <summary>A longer value is large: it is written and read in pieces. This is Consul's default limit.</summary>
    public const int SmallValueBytes = 512 * 1024;

    /// <summary>Longest value, whatever the settings.</summary>
    public const int MaxValueBytes = 64 * 1024 * 1024;

    /// <summary>Longest upload: the longest value, and room for what surrounds it in a transaction or a restore.</summary>
    public const int MaxBytes = MaxValueBytes + (2 * 1024 * 1024);

    /// <summary>Longest piece. Four fit into a page of the record heap, and none is a large object for the garbage collector.</summary>
    public const int PieceBytes = 63 * 1024;

    /// <summary>Most pieces of one upload.</summary>
    public const int MaxPieces = (MaxBytes / PieceBytes) + 1;

    /// <summary>Most unfinished uploads in a datacenter. A small write may wait behind one piece of each.</summary>
    public const int MaxUploads = 64;

    /// <summary>Most bytes of all unfinished uploads together.</summary>
    public const int MaxTotalBytes = 4 * MaxBytes;

    /// <summary>Most operations of a transaction, whatever the settings. Other writes wait while it is applied.</summary>
    public const int MaxTxnOps = 100_000;

    /// <summary>Most bytes that one transaction may read. Without a limit, repeated gets of one value would exhaust the memory of every server.</summary>
    public const int MaxTxnReadBytes = 2 * MaxValueBytes;
}
