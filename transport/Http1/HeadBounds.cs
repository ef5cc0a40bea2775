using System.Numerics;
using System.Runtime.Intrinsics;

namespace Praetor.Transport.Http1;

/// <summary>Finds where a head begins and ends, and holds it to its size. A head that arrives in drops costs linear time.</summary>
internal static class HeadBounds
{
    /// <summary>Each call may look again at this much: the empty lines before a head, and its first line.</summary>
    private const int Lookback = 4096;

    /// <summary>Returns false if the head is not complete.</summary>
    /// <exception cref="BadMessageException">It is too large, or no HTTP.</exception>
    public static bool TryFind(ReadOnlySpan<byte> bytes, Http1Policy policy, MessageHead head, ref int searched, out int start, out int end)
    {
        end = 0;
        start = bytes is [>= (byte)'A' and <= (byte)'Z', ..] ? 0 : Start(bytes, policy.IsLenient);
        if (start == bytes.Length)
            return false;
        int from = Math.Max(start, searched);
        end = policy.IsLenient ? LenientEnd(bytes, from) : StrictEnd(bytes[..Math.Min(bytes.Length, policy.MaxHeadBytes)], from);
        if (!policy.IsLenient && end == 0 && bytes.Length >= policy.MaxHeadBytes)
            throw TooLarge();
        if (policy.IsLenient && (end == 0 || end - start >= policy.MaxHeadBytes) && head is RequestHead request)
            CheckFirstLine(bytes[start..], from - start, policy.MaxHeadBytes, request);
        if (policy.IsLenient && (end > 0 ? end : bytes.Length) - start >= policy.MaxHeadBytes)
            CheckSizes(end > 0 ? bytes[start..end] : bytes[start..], from - start, end > 0, policy.MaxHeadBytes);
        searched = end > 0 ? 0 : bytes.Length;
        return end > 0;
    }

    /// <summary>Some clients send an empty line after a body. TLS and the like are refused at once: they would wait in vain.</summary>
    private static int Start(ReadOnlySpan<byte> bytes, bool isLenient)
    {
        if (!isLenient)
        {
            int length = bytes.StartsWith("\r\n"u8) ? 2 : bytes is [(byte)'\r'] ? 1 : 0;
            return bytes[length..] is [(byte)'\r' or (byte)'\n', ..] ? throw NotHttp() : length;
        }

        int start = bytes.IndexOfAnyExcept((byte)'\r', (byte)'\n') is >= 0 and int found ? found : bytes.Length;
        return start > Lookback || (start < bytes.Length && !HttpSyntax.IsLenientInMethod(bytes[start])) ? throw NotHttp() : start;
    }

    private static int StrictEnd(ReadOnlySpan<byte> bytes, int at)
    {
        while (bytes[at..].IndexOfAny((byte)'\n', (byte)0) is >= 0 and int next)
        {
            at += next;
            if (bytes[at] == 0 || bytes[at - 1] != '\r')
                throw NotHttp();
            if (bytes[at++ - 2] == '\n')
                return at;
        }

        return 0;
    }

    /// <summary>Finds the line feed that ends an empty line. It looks at 16 bytes at a time, with the two before them.</summary>
    private static int LenientEnd(ReadOnlySpan<byte> bytes, int at)
    {
        const int Step = 16;
        Vector128<byte> feed = Vector128.Create((byte)'\n'), back = Vector128.Create((byte)'\r');
        at = Math.Max(at, 2);
        for (bool isLong = at <= bytes.Length - Step; isLong && at < bytes.Length; at += Step)
        {
            at = Math.Min(at, bytes.Length - Step);
            ReadOnlySpan<byte> part = bytes.Slice(at - 2, Step + 2);
            Vector128<byte> before = Vector128.Create(part[1..]);
            Vector128<byte> followsLine = Vector128.Equals(before, feed)
                | (Vector128.Equals(before, back) & Vector128.Equals(Vector128.Create(part), feed));
            if ((followsLine & Vector128.Equals(Vector128.Create(part[2..]), feed)).ExtractMostSignificantBits() is not 0 and uint ends)
                return at + BitOperations.TrailingZeroCount(ends) + 1;
        }

        for (; at < bytes.Length; at++)
        {
            if (bytes[at] == '\n' && (bytes[at - 1] == '\n' || (bytes[at - 1] == '\r' && bytes[at - 2] == '\n')))
                return at + 1;
        }

        return 0;
    }

    /// <summary>Reads the first line if it has just ended. A client of another protocol sends one line, and waits for an answer.</summary>
    private static void CheckFirstLine(ReadOnlySpan<byte> head, int searched, int limit, RequestHead request)
    {
        int end = searched + head[searched..].IndexOf((byte)'\n');
        if (end >= searched && end < limit && head[..searched].LastIndexOf((byte)'\n') < 0)
            StartLine.ReadLeniently(HeadParser.WithoutCarriageReturn(head[..end]), request);
    }

    /// <summary>The first line and the headers each have the limit, the latter without their empty line.</summary>
    private static void CheckSizes(ReadOnlySpan<byte> head, int searched, bool isComplete, int limit)
    {
        // A long first line is measured when the limit is reached and at the end. Between those it counts as the longest allowed.
        if (searched < limit && !head[..limit].Contains((byte)'\n'))
            throw new BadMessageException("the request line is too long", 414);
        int line = (isComplete ? head : head[..Math.Min(head.Length, Lookback)]).IndexOf((byte)'\n') + 1;
        if (head.Length - (line > 0 ? line : limit) - (isComplete ? 2 : 1) > limit)
            throw TooLarge();
    }

    private static BadMessageException TooLarge() => new("the head is too large", 431);

    private static BadMessageException NotHttp() => new("this is not HTTP");
}
