using System.Net.Sockets;
using System.Text;
using Microsoft.Extensions.Logging;
using Microsoft.Win32.SafeHandles;
using Praetor.Api.Config;
using Praetor.Api.Proxy.Listeners;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Runtime.Processes;

namespace Praetor.Api.Hosting.Handover;

/// <summary>Passes the listening sockets of the proxies from one process of an agent to the next (mesh 14).</summary>
internal sealed partial class SocketHandover(AgentConfig config, Systemd systemd, ILogger log)
{
    /// <summary>More than the last process may take to leave and to stop.</summary>
    private static readonly TimeSpan s_longestWait = TimeSpan.FromSeconds(30);

    private readonly byte[] _owner = OwnerOf(config.Keys.Text("data_dir"), $"{config.NodeId}");
    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _closing = new();
    private Socket? _point;
    private Task<Socket?>? _next;

    /// <summary>True once the next process waits for this one.</summary>
    public bool IsAwaited => _next is { IsCompletedSuccessfully: true, Result: not null };

    /// <summary>Null where sockets cannot pass: without Linux, a data directory, or a process of the agent's own.</summary>
    public static SocketHandover? Of(AgentContext context) =>
        OperatingSystem.IsLinux() && context.Config.DataDirectory.Length > 0 && context.Setup.Systemd is { } systemd
            ? new SocketHandover(context.Config, systemd, context.LogOf("proxy"))
            : null;

    /// <summary>The node's id tells apart containers that have the same path and share a network. SHA-256 would load OpenSSL.</summary>
    public static byte[] OwnerOf(string dataDirectory, string nodeId) => BitConverter.GetBytes(Fnv64.Of(
        Encoding.UTF8.GetBytes($"{Descriptors.User()}\0{Path.TrimEndingDirectorySeparator(Path.GetFullPath(dataDirectory))}\0{nodeId}")));

    /// <summary>Returns the sockets in systemd's store.</summary>
    public List<Socket> TakeStored() => Unpack(systemd.TakeStored());

    /// <summary>Returns the sockets of a keeper, or of an agent that stops. By then it has freed its data and its other ports.</summary>
    public async Task<List<Socket>> AskAsync(CancellationToken cancellation)
    {
        using var late = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        late.SetDeadline(s_longestWait);
        return Unpack(await HandoverPoint.AskAsync(_owner, late.Token).ConfigureAwait(false));
    }

    /// <summary>From now on the next process may start, and waits for this one. Thread-safe.</summary>
    public void Offer()
    {
        lock (_gate)
        {
            try
            {
                _point ??= HandoverPoint.Open(_owner);
                _next ??= HandoverPoint.AcceptAsync(_point, _closing.Token);
            }
            catch (SocketException error)
            {
                NotPassed(log, error.Message);
            }
        }
    }

    /// <summary>Passes sockets on, and closes them here. True if the next process has them already.</summary>
    public async Task<bool> PassAsync(List<Socket> sockets)
    {
        await _closing.CancelAsync().ConfigureAwait(false);
        _closing.Dispose();
        using Socket? point = _point, next = _next is null ? null : await _next.ConfigureAwait(false);
        try
        {
            using SafeFileHandle parcel = SocketParcel.Pack(_owner, sockets);
            if (sockets.Count == 0)
                return false;
            // First, so that the next process alone decides when a port is free.
            sockets.ForEach(ListeningSocket.Forget);
            if (next is not null && HandoverPoint.TryGive(next, parcel))
            {
                Passed(log, sockets.Count, "the next agent");
                return true;
            }

            if (systemd.TryStore(parcel))
            {
                Passed(log, sockets.Count, "systemd");
            }
            else if (point is not null)
            {
                SocketKeeper.Start(parcel, point, config.Mesh.HandoverTime);
                Passed(log, sockets.Count, "a keeper process, for connect.handover_time");
            }
        }
        catch (Exception error) when (error is IOException or ChildStartException)
        {
            sockets.ForEach(ListeningSocket.Forget);
            NotPassed(log, error.Message);
        }

        return false;
    }

    private List<Socket> Unpack(SafeFileHandle? parcel)
    {
        using (parcel)
        {
            List<Socket> sockets = parcel is null ? [] : SocketParcel.Unpack(_owner, parcel);
            if (sockets.Count > 0)
                Taken(log, sockets.Count);
            return sockets;
        }
    }

    [LoggerMessage(9380, LogLevel.Information, "listening sockets passed on: count={Count} to={Receiver}")]
    private static partial void Passed(ILogger log, int count, string receiver);

    [LoggerMessage(9381, LogLevel.Information, "listening sockets taken over: count={Count}")]
    private static partial void Taken(ILogger log, int count);

    [LoggerMessage(9382, LogLevel.Warning, "listening sockets cannot pass to the next agent: error={Error}")]
    private static partial void NotPassed(ILogger log, string error);
}
