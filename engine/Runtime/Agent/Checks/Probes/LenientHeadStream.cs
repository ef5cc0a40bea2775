using System.Text;
using Praetor.Core;

namespace Praetor.Runtime.Agent.Checks.Probes;

/// <summary>
/// A connection whose HTTP/1 response head is rewritten, because .NET refuses heads that Go accepts. The status line gets its regular form,
/// and headers that a check does not need are dropped unread. What Go refuses, too, is passed on unchanged.
/// </summary>
internal sealed class LenientHeadStream(Stream inner) : SequentialStream
{
    /// <summary>The limit of Go. Only one line is kept in memory.</summary>
    public const int MaxHeadBytes = 10 << 20;

    /// <summary>The rest of a longer line is dropped.</summary>
    public const int MaxLineBytes = 128 << 10;

    private static readonly HashSet<string> s_needed = new(StringComparer.OrdinalIgnoreCase)
    {
        "Location", "Content-Length", "Transfer-Encoding", "Content-Encoding", "Connection",
        "Proxy-Authenticate", "Proxy-Connection", "Proxy-Support",
    };

    private readonly byte[] _input = new byte[1024];
    private ReadOnlyMemory<byte> _unread;
    private ReadOnlyMemory<byte> _ready;
    private Part _part;
    private int _headBytes;
    private bool _isInterim;
    private bool _keepsHeader;

    private enum Part
    {
        StatusLine,
        Headers,
        Body,
    }

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (_ready.IsEmpty && _part != Part.Body)
        {
            string? line = await ReadLineAsync(cancellationToken).ConfigureAwait(false);
            if (line is null)
                return 0;
            if ((_part == Part.StatusLine ? StatusLineOf(line) : HeaderOf(line)) is { } kept)
                _ready = Encoding.Latin1.GetBytes($"{kept}\r\n");
        }

        if (_ready.IsEmpty)
            (_ready, _unread) = (_unread, default);
        if (_ready.IsEmpty)
            return await inner.ReadAsync(buffer, cancellationToken).ConfigureAwait(false);
        int count = Math.Min(buffer.Length, _ready.Length);
        _ready[..count].CopyTo(buffer);
        _ready = _ready[count..];
        return count;
    }

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        inner.WriteAsync(buffer, cancellationToken);

    public override Task FlushAsync(CancellationToken cancellationToken) => inner.FlushAsync(cancellationToken);

    public override void Flush() => inner.Flush();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            inner.Dispose();
        base.Dispose(disposing);
    }

    private string StatusLineOf(string line)
    {
        (_part, _keepsHeader) = (Part.Headers, true);
        if (line.Split(' ', 2) is not [['H', 'T', 'T', 'P', '/', .. var version], var rest] || !Version.TryParse(version, out _))
            return line;
        string status = rest.TrimStart(' ').Replace('\r', ' ').Replace('\0', ' ');
        _isInterim = status.StartsWith('1') && !status.StartsWith("101", StringComparison.Ordinal);
        return $"HTTP/{(version == "1.0" ? version : "1.1")} {status}";
    }

    private string? HeaderOf(string line)
    {
        if (line.Length == 0)
        {
            _part = _isInterim ? Part.StatusLine : Part.Body;
            return line;
        }

        // A line that begins with white space continues the header before it.
        if (line[0] is not (' ' or '\t'))
            _keepsHeader = line.Split(':', 2) is not [var name, _] || s_needed.Contains(name.TrimEnd(' '));
        return _keepsHeader ? line : null;
    }

    /// <summary>Returns a line without its end; null if the connection ends first.</summary>
    private async ValueTask<string?> ReadLineAsync(CancellationToken cancellation)
    {
        var line = new StringBuilder();
        for (int end = -1; end < 0;)
        {
            if (_unread.IsEmpty)
                _unread = _input.AsMemory(0, await inner.ReadAsync(_input, cancellation).ConfigureAwait(false));
            if (_unread.IsEmpty)
                return null;
            end = _unread.Span.IndexOf((byte)'\n');
            int length = end < 0 ? _unread.Length : end, taken = end < 0 ? length : end + 1;
            line.Append(Encoding.Latin1.GetString(_unread.Span[..Math.Min(length, MaxLineBytes - line.Length)]));
            _unread = _unread[taken..];
            if ((_headBytes += taken) > MaxHeadBytes)
                throw new HttpIOException(HttpRequestError.ConfigurationLimitExceeded);
        }

        return line.ToString(0, line is [.., '\r'] ? line.Length - 1 : line.Length);
    }
}
