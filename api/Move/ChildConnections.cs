using System.Net;
using System.Net.Sockets;
using Praetor.Core.Background;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Move;

/// <summary>The connections to the socket of Consul's HTTP API. Thread-safe.</summary>
/// <param name="path">The socket.</param>
/// <param name="writer">An address of <c>allow_write_http_from</c>, from which connections seem to come; null without that key.</param>
/// <param name="useLoops">False for the sockets of the runtime.</param>
/// <param name="time">Clock.</param>
internal sealed class ChildConnections(string path, IPAddress? writer, bool useLoops, TimeProvider time) : IDisposable
{
    /// <summary>Further connections are closed after their request.</summary>
    private const int MaxIdle = 256;

    /// <summary>A caller must learn within this time that Consul is not there, or the holder of a lock would run on.</summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(20);

    /// <summary>Newer versions of Consul close idle connections. A write that crosses such a close has an unknown fate.</summary>
    private static readonly TimeSpan s_longestIdle = TimeSpan.FromSeconds(2);

    private readonly Stack<(ChildConnection Connection, long Since)> _idle = new();
    private bool _isClosed;

    /// <summary>Held while the working directory of the process is another one. Take it to use a relative path.</summary>
    public static Lock WorkingDirectory { get; } = new();

    /// <summary>Returns the connection that was used last; null if none is idle. Consul may have closed it.</summary>
    public ChildConnection? TakeIdle()
    {
        lock (_idle)
        {
            while (_idle.TryPop(out (ChildConnection Connection, long Since) last))
            {
                if (time.GetElapsedTime(last.Since) < s_longestIdle)
                    return last.Connection;
                last.Connection.Dispose();
            }

            return null;
        }
    }

    /// <summary>Opens a connection. Waits for a Consul that is starting, or has a full queue.</summary>
    /// <exception cref="IOException">Consul does not take it in time.</exception>
    public Task<ChildConnection> OpenAsync(CancellationToken cancellation) => OpenAsync(awaitsStart: true, cancellation);

    /// <summary>The same, but it can fail at once if Consul does not listen.</summary>
    public async Task<ChildConnection> OpenAsync(bool awaitsStart, CancellationToken cancellation)
    {
        for (long begun = time.GetTimestamp(); ; await time.Delay(s_pause, cancellation).ConfigureAwait(false))
        {
            Socket? socket = null;
            try
            {
                socket = writer is null ? new Socket(AddressFamily.Unix, SocketType.Stream, default) : NamedAs(writer);
                socket.Blocking = false;
                socket.Connect(new UnixDomainSocketEndPoint(path));
                if (SocketListener.Adopt(socket, useLoops, time) is { } adopted)
                    return new ChildConnection(adopted);
            }
            catch (SocketException refused)
            {
                socket?.Dispose();
                bool waits = awaitsStart || refused.SocketErrorCode == SocketError.WouldBlock;
                if (!waits || Volatile.Read(ref _isClosed) || time.GetElapsedTime(begun) >= s_patience)
                    throw new IOException("the Consul agent behind Praetor takes no connections: it starts, stops or hangs", refused);
            }
        }
    }

    /// <summary>Takes a connection whose last answer was read to its end.</summary>
    public void Return(ChildConnection connection)
    {
        lock (_idle)
        {
            if (!_isClosed && _idle.Count < MaxIdle)
            {
                _idle.Push((connection, time.GetTimestamp()));
                return;
            }
        }

        connection.Dispose();
    }

    public void Dispose()
    {
        lock (_idle)
            _isClosed = true;
        while (TakeIdle() is { } connection)
            connection.Dispose();
    }

    /// <summary>
    /// Consul checks the list against the name of the caller's socket, and an override cannot empty a list. A port on loopback would let
    /// every local program write. So the socket gets a name that reads as an address, which only a relative path can.
    /// </summary>
    private Socket NamedAs(IPAddress address)
    {
        string name = new IPEndPoint(address, 0).ToString();
        lock (WorkingDirectory)
        {
            string before = Directory.GetCurrentDirectory();
            Directory.SetCurrentDirectory(Path.GetDirectoryName(path)!);
            try
            {
                File.Delete(name);
                return BoundSocket.Open(new UnixDomainSocketEndPoint(name), SocketType.Stream);
            }
            finally
            {
                // A process may have started in a directory that it cannot enter, and then has no use for it.
                if (Directory.Exists(Path.Join(before, ".")))
                    Directory.SetCurrentDirectory(before);
            }
        }
    }
}
