using System.Buffers;
using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Praetor.Api.Dns.Answers;
using Praetor.Api.Dns.Lookups;
using Praetor.Api.Dns.Names;
using Praetor.Api.Dns.Preview;
using Praetor.Api.Dns.Recursion;
using Praetor.Api.Dns.Sockets;
using Praetor.Api.Dns.Wire;
using Praetor.Core.Ports;
using Praetor.Core.Views;
using Praetor.Runtime.Cluster;
using Praetor.Runtime.Views;

namespace Praetor.Api.Dns.Forwarding;

/// <summary>
/// The DNS interface of a client agent. Answers from its views what it can. Sends other queries with this agent's settings to a server
/// and returns the reply unchanged. Queries for recursors go to this agent's own. Thread-safe.
/// </summary>
public sealed class DnsForwarder : IDnsListener
{
    private const int MaxUnderWay = 4096;

    /// <summary>Resolvers retry after a few seconds, so a later answer is useless.</summary>
    internal static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(5);

    private readonly DnsServerOptions _options;
    private readonly ServerRouter _servers;
    private readonly RequestLog _log;
    private readonly DnsBackend _backend;
    private readonly ResponderPool _responders;
    private readonly DeferredAnswers _answers;
    private readonly LastReplies _last;
    private readonly ServerQuestions _questions;
    private readonly DnsViews? _views;
    private readonly TimeProvider _time;
    private readonly CancellationTokenSource _stopping = new();
    private readonly SemaphoreSlim _room = new(MaxUnderWay);
    private readonly List<Socket> _udpSockets = [];
    private readonly List<TcpListenerLoop> _tcpLoops = [];
    private readonly List<Task> _udpLoops = [];
    private byte[] _settings;

    private DnsForwarder(DnsServerOptions options, DnsZone zone, ServerRouter servers, ViewFollower? views,
        Func<string, Core.Acl.Caller?> callerOf, TimeProvider time, ILogger logger)
    {
        // A client agent has no state. This backend only answers queries that need none, or that bring a view.
        _backend = new DnsBackend(zone, options.Agent, new DnsState(static () => throw new InvalidOperationException("no state"), static () => false), options.Options, time, logger)
        {
            Meters = options.Meters,
            Token = options.Token,
        };
        _last = new LastReplies(_backend, callerOf);
        _questions = new ServerQuestions(CallAsync, _last, time);
        _responders = new ResponderPool(_backend, options.Seed);
        _views = views is null ? null : new DnsViews(views, _backend, _responders, _last, options.Seed);
        _answers = new DeferredAnswers(AskAsync, _responders, new Recursors(() => _backend.Settings.Options, time, logger));
        _options = options;
        _servers = servers;
        _time = time;
        _log = new RequestLog(logger, time);
        _settings = DnsQueryCodec.EncodeSettings(options.Domain, options.AltDomain, options.Options);
    }

    /// <summary>Binds all addresses and starts to answer. <paramref name="callerOf"/> gives the rights for <see cref="LastReplies"/>.</summary>
    /// <exception cref="SocketException">An address cannot be bound.</exception>
    /// <exception cref="ArgumentException">A domain or the datacenter cannot be written as DNS labels.</exception>
    public static DnsForwarder Start(DnsServerOptions options, ServerRouter servers, ViewFollower? views,
        Func<string, Core.Acl.Caller?> callerOf, TimeProvider time, ILogger logger)
    {
        var zone = new DnsZone(options.Domain, options.AltDomain, options.Datacenter);
        var forwarder = new DnsForwarder(options, zone, servers, views, callerOf, time, logger);
        foreach ((Socket udp, Socket tcp) in BoundSockets.Bind(options.Addresses))
            forwarder.Listen(udp, tcp);
        return forwarder;
    }

    /// <inheritdoc/>
    public void Reload(DnsOptions options)
    {
        _backend.Reload(options);
        // Replies are no longer updated, so they must not come back when this is switched on again.
        if (options.LastKnownMaxAge <= TimeSpan.Zero)
            _last.Clear();
        Volatile.Write(ref _settings, DnsQueryCodec.EncodeSettings(_options.Domain, _options.AltDomain, options));
    }

    /// <inheritdoc/>
    public ValueTask<AnswerPreview> PreviewAsync(ReadOnlyMemory<byte> question, string reader, CancellationToken cancellation) => _answers.PreviewAsync(question, reader, cancellation);

    /// <summary>Closes all listeners and connections.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_stopping.IsCancellationRequested)
            return;
        await _stopping.CancelAsync().ConfigureAwait(false);
        foreach (TcpListenerLoop loop in _tcpLoops)
            await loop.DisposeAsync().ConfigureAwait(false);
        foreach (Socket socket in _udpSockets)
            socket.Dispose();
        await Task.WhenAll(_udpLoops).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private void Listen(Socket udp, Socket tcp)
    {
        string address = tcp.LocalEndPoint?.ToString() ?? "";
        _udpSockets.Add(udp);
        _udpLoops.Add(ReceiveAsync(udp));
        DnsLog.Started(_log.Logger, address, "udp");
        var connections = new TcpListenerLoop(tcp, _answers, _time, _log);
        _tcpLoops.Add(connections);
        connections.Start();
        DnsLog.Started(_log.Logger, address, "tcp");
    }

    private async Task ReceiveAsync(Socket socket)
    {
        byte[] buffer = new byte[DnsLimits.MessageBytes];
        var from = new SocketAddress(socket.AddressFamily);
        while (!_stopping.IsCancellationRequested)
        {
            try
            {
                int length = await socket.ReceiveFromAsync(buffer, SocketFlags.None, from, _stopping.Token).ConfigureAwait(false);
                // Further queries are dropped. Their resolvers retry.
                if (await _room.WaitAsync(0, CancellationToken.None).ConfigureAwait(false))
                    _ = AnswerAsync(socket, buffer.AsSpan(0, length).ToArray(), Copy(from));
            }
            catch (SocketException gone) when (gone.SocketErrorCode is SocketError.ConnectionRefused or SocketError.ConnectionReset or SocketError.HostUnreachable or SocketError.NetworkUnreachable)
            {
                // An error from an earlier reply.
            }
#pragma warning disable CA1031 // Logged and retried: a failing socket must not end the agent.
            catch (Exception cause)
#pragma warning restore CA1031
            {
                if (_stopping.IsCancellationRequested)
                    return;
                DnsLog.ListenerFailed(_log.Logger, socket.LocalEndPoint?.ToString() ?? "", "udp", cause);
                await Task.Delay(SocketPolicy.RetryPause, _time, _stopping.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    private async Task AnswerAsync(Socket socket, byte[] packet, SocketAddress to)
    {
        try
        {
            (byte[]? frame, int length) = await _answers.FrameAsync(packet, DnsTransport.Udp, (socket.LocalEndPoint!.Create(to) as IPEndPoint)?.Address, _stopping.Token).ConfigureAwait(false);
            if (frame is null)
                return;
            await socket.SendToAsync(frame.AsMemory(IDnsAnswers.LengthBytes, length - IDnsAnswers.LengthBytes), SocketFlags.None, to, _stopping.Token).ConfigureAwait(false);
            ArrayPool<byte>.Shared.Return(frame);
        }
        catch (Exception gone) when (gone is SocketException or OperationCanceledException or ObjectDisposedException)
        {
            // The socket is closed.
        }
        finally
        {
            _room.Release();
        }
    }

    /// <summary>Returns the reply, or SERVFAIL if no server answers and no last reply is known.</summary>
    private async ValueTask<PooledReply> AskAsync(ReadOnlyMemory<byte> packet, LateAsker asker, ResolvedHosts? resolved, CancellationToken cancellation)
    {
        long begun = _backend.Meters?.Begin() ?? 0;
        (ZoneKind Zone, RecordType Type) asked;
        ViewTopic? topic;
        string elsewhere;
        using (LentResponder lent = _responders.Take())
        {
            if (lent.Responder.TryAnswerWithoutState(packet.Span, asker.Transport, lent.Buffer, out int length))
                return lent.Keep(length, IDnsAnswers.LengthBytes);
            (asked, topic) = (lent.Responder.Asked, asker.Reader is null ? lent.Responder.AskedTopic : null);
            elsewhere = lent.Responder.AskedDatacenter;
        }

        asker = asker with { Token = _options.Token() };
        ViewQuestion? viewed = topic is null ? null : _views?.Find(topic.Value, elsewhere, packet.Span, asker, resolved);
        PooledReply reply = await _questions.AskAsync(packet, asker, resolved, cancellation, viewed).ConfigureAwait(false)
            ?? Fail(packet.Span, asker.Transport);
        if (topic is not null && elsewhere.Length == 0 && DnsViews.HasCode(reply, ResponseCode.NameError))
            _views?.NoteAbsence(topic.Value, asker.Token ?? "");
        if (reply.Array is not null)
            _backend.Meters?.Answered(begun, asked.Zone, asked.Type);
        return reply;
    }

    private async ValueTask<PooledReply> CallAsync(ReadOnlyMemory<byte> packet, LateAsker asker, ResolvedHosts? resolved, CancellationToken cancellation)
    {
        byte[] request = DnsQueryCodec.EncodeQuery(Volatile.Read(ref _settings), new DnsClientInfo(asker.Transport, asker.Address, _options.Agent, asker.Token, asker.Reader), packet.Span, resolved);
        ReadOnlyMemory<byte> answer = await _servers.AskAsync(ServerMethod.Dns, request, isRead: true, wait: TimeSpan.Zero, CallTimeout, cancellation).ConfigureAwait(false);
        return DnsQueryCodec.DecodeAnswer(answer.Span, IDnsAnswers.LengthBytes);
    }

    private PooledReply Fail(ReadOnlySpan<byte> packet, DnsTransport transport)
    {
        using LentResponder lent = _responders.Take();
        return lent.Keep(lent.Responder.Fail(packet, transport, lent.Buffer), IDnsAnswers.LengthBytes);
    }

    private static SocketAddress Copy(SocketAddress from)
    {
        var copy = new SocketAddress(from.Family, from.Size);
        from.Buffer.Span[..from.Size].CopyTo(copy.Buffer.Span);
        return copy;
    }
}
