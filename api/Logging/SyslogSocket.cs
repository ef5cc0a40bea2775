using System.Globalization;
using System.Net.Sockets;
using System.Text;
using Microsoft.Extensions.Logging;
using Praetor.Core.Background;

namespace Praetor.Api.Logging;

/// <summary>
/// Sends log lines to the machine's syslog daemon over its Unix socket, of datagrams or a stream, as RFC 3164 says (cli 7.2). A daemon that
/// is slow or gone costs lines, never time. Thread-safe.
/// </summary>
public sealed class SyslogSocket : IDisposable
{
    private const string Tag = "consul";
    private const int SetupTries = 12;

    /// <summary>Daemons cut longer lines anyway (RFC 3164 section 4.1 asks for 1,024; those in use take 8,192).</summary>
    private const int MaxBytes = 8192;

    private static readonly TimeSpan s_setupPause = TimeSpan.FromSeconds(5);
    private static readonly string[] s_paths = ["/dev/log", "/var/run/syslog", "/var/run/log"];

    private static readonly string[] s_facilities =
    [
        "KERN", "USER", "MAIL", "DAEMON", "AUTH", "SYSLOG", "LPR", "NEWS", "UUCP", "CRON", "AUTHPRIV", "FTP", "", "", "", "",
        "LOCAL0", "LOCAL1", "LOCAL2", "LOCAL3", "LOCAL4", "LOCAL5", "LOCAL6", "LOCAL7",
    ];

    private readonly IReadOnlyList<string> _paths;
    private readonly int _facility;
    private readonly Lock _gate = new();
    private Socket? _socket;
    private bool _isDisposed;

    /// <summary>True if the daemon had no room for the last line.</summary>
    private bool _wasFull;

    /// <summary>The end of a line that a stream took only in part. It goes first, so that lines never mix.</summary>
    private byte[] _unsent = [];

    private SyslogSocket(IReadOnlyList<string> paths, int facility)
    {
        _paths = paths;
        _facility = facility;
    }

    /// <summary>Where daemons listen.</summary>
    public static IReadOnlyList<string> StandardPaths => s_paths;

    /// <summary>True if the last line was lost for lack of room, and the daemon still has none.</summary>
    internal bool IsBlocked
    {
        get
        {
            lock (_gate)
                return _wasFull && _socket?.Poll(0, SelectMode.SelectWrite) == false;
        }
    }

    /// <summary>Returns the error for a facility that does not exist, or null.</summary>
    public static string? Refusal(string facility) => facility.Length > 0 && Array.IndexOf(s_facilities, facility.ToUpperInvariant()) >= 0
        ? null
        : $"Syslog setup error: invalid syslog facility: {facility}";

    /// <summary>Connects, waiting up to a minute for a daemon that is not there yet.</summary>
    /// <param name="facility">syslog_facility, in any case.</param>
    /// <param name="paths">Sockets to try, in order.</param>
    /// <param name="time">The clock of the waiting.</param>
    /// <param name="tell">Hears of each try that failed.</param>
    /// <param name="cancellation">Ends the waiting.</param>
    /// <returns>The socket, or what is wrong.</returns>
    public static async Task<(SyslogSocket? Socket, string? Error)> OpenAsync(string facility, IReadOnlyList<string> paths, TimeProvider time, Action<string> tell, CancellationToken cancellation)
    {
        if (Refusal(facility) is { } refusal)
            return (null, refusal);
        var opened = new SyslogSocket(paths, Array.IndexOf(s_facilities, facility.ToUpperInvariant()));
        for (int tried = 0; !opened.TryConnect(); tried++)
        {
            if (tried == SetupTries)
                return (null, "Syslog setup did not succeed within timeout (1m0s).");
            tell("Syslog setup error: no daemon listens on the machine's log socket");
            await time.Delay(s_setupPause, cancellation).ConfigureAwait(false);
        }

        return (opened, null);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            _socket?.Dispose();
            _socket = null;
        }
    }

    /// <summary>Sends one line: logger, message and fields, without time and level, which the protocol has places for.</summary>
    internal void Send(in LogRecord record)
    {
        string line = string.Create(CultureInfo.InvariantCulture,
            $"<{(_facility * 8) + SeverityOf(record.Level)}>{record.Time:MMM} {record.Time.Day,2} {record.Time:HH:mm:ss} {Tag}[{Environment.ProcessId}]: {LogText.Bare(record)}\n");
        byte[] bytes = Encoding.UTF8.GetBytes(line);
        Span<byte> sent = bytes.AsSpan(0, Math.Min(bytes.Length, MaxBytes));
        sent[^1] = (byte)'\n';
        lock (_gate)
        {
            // A daemon that was started again has another socket under the same name.
            if (!TrySend(sent) && TryConnect())
                TrySend(sent);
        }
    }

    private bool TrySend(Span<byte> line)
    {
        if (_socket is null)
            return false;
        // On a stream a newline ends the message, and the text after it could pose as another one.
        if (_socket.SocketType == SocketType.Stream)
            line[..^1].Replace((byte)'\n', (byte)' ');
        try
        {
            if (_unsent.Length > 0)
                _unsent = _unsent[_socket.Send(_unsent)..];
            if (_unsent.Length == 0)
                _unsent = line[_socket.Send(line)..].ToArray();
            _wasFull = _unsent.Length > 0;
            return true;
        }
        catch (SocketException full) when (full.SocketErrorCode is SocketError.WouldBlock or SocketError.NoBufferSpaceAvailable)
        {
            // Lost: whoever logs must not wait for the daemon.
            _wasFull = true;
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    private bool TryConnect()
    {
        _socket?.Dispose();
        _socket = null;
        _unsent = [];
        return !_isDisposed && (TryConnect(SocketType.Dgram) || TryConnect(SocketType.Stream));
    }

    private bool TryConnect(SocketType type)
    {
        foreach (string path in _paths)
        {
            var socket = new Socket(AddressFamily.Unix, type, ProtocolType.Unspecified) { Blocking = false };
            try
            {
                socket.Connect(new UnixDomainSocketEndPoint(path));
                _socket = socket;
                return true;
            }
            catch (SocketException)
            {
                socket.Dispose();
            }
        }

        return false;
    }

    /// <summary>One step lower than the names say, as Consul has it: its DEBUG is syslog's info.</summary>
    private static int SeverityOf(LogLevel level) => level switch
    {
        LogLevel.Trace => 7,
        LogLevel.Debug => 6,
        LogLevel.Information => 5,
        LogLevel.Warning => 4,
        LogLevel.Error => 3,
        _ => 2,
    };
}
