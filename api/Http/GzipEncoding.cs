using System.Buffers;
using System.IO.Compression;
using Praetor.Core;

namespace Praetor.Api.Http;

/// <summary>The compressed form of bodies (http-core 1.5). No state.</summary>
internal static class GzipEncoding
{
    /// <summary>Bodies below this stay plain.</summary>
    public const int MinBodyBytes = 1400;

    /// <summary>True if an Accept-Encoding header names gzip with a weight above 0.</summary>
    public static bool IsAccepted(string? acceptEncoding)
    {
        if (acceptEncoding is null or "identity" or "gzip")
            return acceptEncoding == "gzip";
        ReadOnlySpan<char> header = acceptEncoding;
        foreach (Range range in header.Split(','))
        {
            ReadOnlySpan<char> coding = header[range];
            int semicolon = coding.IndexOf(';');
            ReadOnlySpan<char> name = semicolon < 0 ? coding : coding[..semicolon];
            if (name.Trim().Equals("gzip", StringComparison.OrdinalIgnoreCase))
                return semicolon < 0 || !IsZeroWeight(coding[(semicolon + 1)..].Trim());
        }
        return false;
    }

    /// <summary>Compresses a whole body.</summary>
    public static void Compress(ReadOnlySpan<byte> body, IBufferWriter<byte> target)
    {
        using GZipStream gzip = Over(target);
        gzip.Write(body);
    }

    /// <summary>A stream that compresses into a writer; disposing it writes the end mark.</summary>
    public static GZipStream Over(IBufferWriter<byte> target) => new(new WriterStream(target), CompressionLevel.Fastest);

    /// <summary>"q=0", "q=0.0", ...</summary>
    private static bool IsZeroWeight(ReadOnlySpan<char> parameter) =>
        parameter.StartsWith("q=", StringComparison.OrdinalIgnoreCase) && parameter[2..].Trim("0.").IsEmpty;

    /// <summary>The writing half of a stream over a buffer writer.</summary>
    private sealed class WriterStream(IBufferWriter<byte> target) : SequentialStream
    {
        public override bool CanWrite => true;

        public override void Write(ReadOnlySpan<byte> buffer) => target.Write(buffer);
    }
}
