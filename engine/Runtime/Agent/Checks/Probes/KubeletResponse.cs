using System.Globalization;
using System.Text;

namespace Praetor.Runtime.Agent.Checks.Probes;

/// <summary>Reads as much of a response as the kubelet does. A broken one is an <see cref="IOException"/>. Not thread-safe.</summary>
internal sealed class KubeletResponse(Stream connection)
{
    private const int MaxBodyBytes = 10 * 1024;

    /// <summary>The rest of a longer line is dropped.</summary>
    private const int MaxLineBytes = 16 * 1024;

    private readonly byte[] _buffer = new byte[1024];
    private ReadOnlyMemory<byte> _unread;
    private string? _location;
    private long? _length;
    private bool _isChunked;

    public int Status { get; private set; }

    /// <summary>Where it sends the client; null if it is no redirect.</summary>
    public string? Redirect => Status is 301 or 302 or 303 or 307 or 308 && _location is [_, ..] ? _location : null;

    /// <summary>Reads the final head, past those that only inform.</summary>
    public async Task ReadHeadAsync(CancellationToken deadline)
    {
        do
        {
            Status = StatusIn(await ReadLineAsync(deadline).ConfigureAwait(false));
            _location = null;
            _length = null;
            _isChunked = false;
            while (await ReadLineAsync(deadline).ConfigureAwait(false) is [_, ..] line)
                TakeHeader(line);
        }
        while (Status is 100 or (> 101 and < 200));
    }

    /// <summary>Reads the body up to its end or the limit, and keeps nothing.</summary>
    public async Task SkipBodyAsync(CancellationToken deadline)
    {
        if (Status is < 200 or 204 or 304)
            return;
        long wanted = Math.Min(_length ?? MaxBodyBytes, MaxBodyBytes);
        if (_isChunked)
            await SkipChunksAsync(deadline).ConfigureAwait(false);
        else if (!await TrySkipAsync(wanted, deadline).ConfigureAwait(false) && _length is not null)
            throw BrokenOff();
    }

    private static IOException BrokenOff() => new("the program has closed the connection before the end of its answer");

    private static IOException Malformed(string part) => new($"the program's answer has a malformed {part}");

    private static int StatusIn(string line) =>
        line.Split(' ', 3, StringSplitOptions.RemoveEmptyEntries) is [var version, { Length: 3 } code, ..]
        && version.StartsWith("HTTP/", StringComparison.Ordinal)
        && int.TryParse(code, NumberStyles.None, CultureInfo.InvariantCulture, out int status)
            ? status
            : throw Malformed("status line");

    private static long SizeIn(string text, NumberStyles style) =>
        long.TryParse(text, style, CultureInfo.InvariantCulture, out long size) && size >= 0 ? size : throw Malformed("length");

    private void TakeHeader(string line)
    {
        // It continues the header before it.
        if (line[0] is ' ' or '\t')
            return;
        if (line.Split(':', 2, StringSplitOptions.TrimEntries) is not [var name, var value])
            throw Malformed("header");
        if (name.Equals("Location", StringComparison.OrdinalIgnoreCase))
            _location ??= value;
        else if (name.Equals("Content-Length", StringComparison.OrdinalIgnoreCase))
            _length = SizeIn(value, NumberStyles.None);
        else if (name.Equals("Transfer-Encoding", StringComparison.OrdinalIgnoreCase))
            _isChunked = value.Equals("chunked", StringComparison.OrdinalIgnoreCase);
    }

    private async Task SkipChunksAsync(CancellationToken deadline)
    {
        for (long left = MaxBodyBytes; ;)
        {
            long size = SizeIn((await ReadLineAsync(deadline).ConfigureAwait(false)).Split(';')[0], NumberStyles.HexNumber);
            if (!await TrySkipAsync(Math.Min(size, left), deadline).ConfigureAwait(false))
                throw BrokenOff();
            left -= size;
            if (size == 0 || left <= 0)
                return;
            await ReadLineAsync(deadline).ConfigureAwait(false);
        }
    }

    /// <summary>Returns false if the connection ends first.</summary>
    private async Task<bool> TrySkipAsync(long count, CancellationToken deadline)
    {
        while (count > 0 && await HasMoreAsync(deadline).ConfigureAwait(false))
        {
            int taken = (int)Math.Min(count, _unread.Length);
            _unread = _unread[taken..];
            count -= taken;
        }

        return count == 0;
    }

    private async Task<string> ReadLineAsync(CancellationToken deadline)
    {
        List<byte> line = [];
        while (await HasMoreAsync(deadline).ConfigureAwait(false))
        {
            int end = _unread.Span.IndexOf((byte)'\n');
            if (line.Count < MaxLineBytes)
                line.AddRange(end < 0 ? _unread.Span : _unread.Span[..end]);
            _unread = end < 0 ? default : _unread[(end + 1)..];
            if (end >= 0)
                return Encoding.UTF8.GetString([.. line]).TrimEnd('\r');
        }

        throw BrokenOff();
    }

    private async Task<bool> HasMoreAsync(CancellationToken deadline)
    {
        if (_unread.IsEmpty)
            _unread = _buffer.AsMemory(0, await connection.ReadAsync(_buffer, deadline).ConfigureAwait(false));
        return !_unread.IsEmpty;
    }
}
