using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Core.Ports;
using Praetor.Transport.Framing;
using Praetor.Transport.Rpc;
using Praetor.Transport.Sockets;

namespace Praetor.Transport.Gossip;

/// <summary>
/// The gossip port of one pool: datagrams over UDP and exchanges over TCP on the same port number. Bound when created; receives after
/// <see cref="Start"/>. Thread-safe.
/// </summary>
public sealed class GossipPort : IPackets, IAsyncDisposable
{
    // With port 0, the port that TCP received may be in use for UDP. Try another one then.
    private const int MaxBindAttempts = 20;

    private const int MaxErrorBytes = 1024;

    private readonly string _pool;
    private readonly PacketCipher _seal;
    private readonly GossipOptions _options;
    private readonly TimeProvider _time;
    private readonly ILogger _log;
    private readonly SocketListener _listener;
    private readonly DatagramSocket _datagrams;
    private readonly ByteBudget _budget;
    private readonly AddressLimit _sources;
    private readonly AddressLimit _lingering = new(64, 128);
    private readonly Duties _duties;

    private GossipPort(string pool, PacketCipher seal, GossipOptions options, TimeProvider time, ILogger log,
        SocketListener listener, Socket datagrams)
    {
        _duties = new Duties(time);
        _pool = pool;
        _seal = seal;
        _options = options;
        _time = time;
        _log = log;
        _listener = listener;
        _budget = new ByteBudget(options.MaxInboundBytes);
        _sources = new AddressLimit(options.MaxInboundExchangesPerAddress, options.MaxInboundExchanges);
        Drops = new(time);
        _datagrams = new DatagramSocket(datagrams, pool, seal, options, Drops, log);
        EndPoint = (IPEndPoint)BoundSocket.PlaceOf(datagrams);
    }

    /// <summary>The bound address with the actual port.</summary>
    public IPEndPoint EndPoint { get; }

    /// <summary>Counters of dropped datagrams and exchanges.</summary>
    public Drops<PacketDrop> Drops { get; }

    /// <summary>Receives the sender of each message that no installed key decrypts. Must not block.</summary>
    public Action<IPAddress>? Undecryptable { get => _datagrams.Undecryptable; set => _datagrams.Undecryptable = value; }

    /// <summary>Completes when the port is disposed; never faults.</summary>
    public Task Running { get; private set; } = Task.CompletedTask;

    internal PacketCipher Cipher => _seal;

    /// <summary>Binds the UDP and the TCP port.</summary>
    /// <param name="pool">Name of the pool in logs.</param>
    /// <param name="endPoint">Address to bind; port 0 selects one that is free for both protocols.</param>
    /// <param name="seal">Encrypts and decrypts the packets.</param>
    /// <param name="options">Limits and timeouts.</param>
    /// <param name="time">Clock for timeouts.</param>
    /// <param name="log">Log of the pool.</param>
    /// <exception cref="IOException">The address is in use or cannot be bound. Nothing stays bound.</exception>
    public static GossipPort Bind(string pool, IPEndPoint endPoint, PacketCipher seal, GossipOptions options,
        TimeProvider time, ILogger log)
    {
        for (int attempt = 1; ; attempt++)
        {
            var listener = SocketListener.Open(endPoint);
            try
            {
                Socket socket = BoundSocket.Open(listener.EndPoint, SocketType.Dgram,
                    udp => (udp.Blocking, udp.ReceiveBufferSize) = (false, options.ReceiveBufferBytes));
                return new GossipPort(pool, seal, options, time, log, listener, socket);
            }
            catch (SocketException inUse)
            {
                listener.Dispose();
                if (endPoint.Port != 0 || attempt == MaxBindAttempts)
                    throw new IOException($"Failed to bind to address udp://{endPoint}: {inUse.Message}", inUse);
            }
        }
    }

    /// <summary>Starts to receive. Call it once.</summary>
    public void Start(IPacketReceiver receiver)
    {
        GossipLog.Listening(_log, _pool, EndPoint);
        CancellationToken stopping = _duties.Stopping;
        Running = _duties.Loop("gossip port", _ => KeepReceivingAsync(receiver, stopping), beginsHere: true);
        // A probe must not wait for a loop that serves requests.
        _listener.Start(socket => _duties.Track("gossip exchange", ServeAsync(socket, receiver, stopping)), useLoops: false, _time, _log);
    }

    /// <inheritdoc/>
    public bool TrySend(IPEndPoint to, ReadOnlySpan<byte> packet) => _datagrams.TrySend(to, packet);

    /// <inheritdoc/>
    public async ValueTask<ReadOnlyMemory<byte>> ExchangeAsync(IPEndPoint to, ReadOnlyMemory<byte> request, TimeSpan timeout, bool isSecret, CancellationToken cancellation)
    {
        if (request.Length > IPackets.MaxExchangeBytes)
            throw new PacketExchangeException(PacketCipher.Text(PacketDrop.ExchangeTooLong));
        using var timer = _time.Deadline(timeout);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timer.Token, _duties.Stopping, cancellation);
        try
        {
            return await AskAsync(to, request, isSecret, either.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw new PacketExchangeException(timer.IsCancellationRequested ? $"{to}: i/o timeout" : "this node stops");
        }
        catch (ExchangeRefusedException refused)
        {
            Drops.Count(refused.Drop);
            throw new PacketExchangeException(refused.Message, refused);
        }
        catch (Exception broken) when (broken is SocketException or IOException)
        {
            throw new PacketExchangeException($"{to}: {(broken is EndOfStreamException ? "the connection was closed" : broken.Message)}", broken);
        }
    }

    /// <summary>Stops receiving and closes the port.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_duties.Stopping.IsCancellationRequested)
            return;
        Task stopped = _duties.StopAsync();
        _listener.Dispose();
        _datagrams.Dispose();
        await Task.WhenAll(Running, stopped).ConfigureAwait(false);
    }

    private async Task<ReadOnlyMemory<byte>> AskAsync(IPEndPoint to, ReadOnlyMemory<byte> request, bool isSecret, CancellationToken cancellation)
    {
        IPAddress? source = BoundSocket.IsWildcard(EndPoint.Address) ? null : EndPoint.Address;
        using Stream stream = await Dialer.ConnectAsync(to, source, cancellation).ConfigureAwait(false);
        await ExchangeCodec.WriteAsync(stream, _seal, SealKind.Request, ExchangeContent.Bytes, request, isSecret, cancellation).ConfigureAwait(false);
        return await ReadAnswerAsync(stream, cancellation).ConfigureAwait(false);
    }

    internal async Task<ReadOnlyMemory<byte>> ReadAnswerAsync(Stream stream, CancellationToken cancellation)
    {
        using var held = new BudgetShare(_budget);
        (ExchangeContent content, byte[] answer, _) = await ExchangeCodec.ReadAsync(stream, _seal, SealKind.Answer, held, cancellation).ConfigureAwait(false);
        // The text appears in logs and terminals, so control characters are escaped.
        return content != ExchangeContent.Error ? answer : throw new PacketExchangeException(GoQuote.Printable(System.Text.Encoding.UTF8.GetString(answer.AsSpan(0, Math.Min(answer.Length, MaxErrorBytes)))));
    }

    /// <summary>If the socket fails, pauses and tries again: a node that stops receiving is lost to its cluster.</summary>
    private async Task KeepReceivingAsync(IPacketReceiver receiver, CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested)
        {
            Task receiving = _datagrams.ReceiveAllAsync(receiver);
            await receiving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (receiving.Exception?.InnerException is { } fault && !stopping.IsCancellationRequested)
            {
                GossipLog.SocketFailed(_log, _pool, fault);
                _duties.Report("gossip port", fault, DutyOutcome.Handled);
            }

            await _time.Delay(TimeSpan.FromSeconds(1), stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task ServeAsync(AcceptedSocket socket, IPacketReceiver receiver, CancellationToken stopping)
    {
        using var stream = new NodeStream(socket);
        using var timer = _time.Deadline(_options.FirstByteTimeout);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timer.Token, stopping);
        using CancellationTokenRegistration abort = either.Token.Register(socket.Abort);
        IPAddress source = socket.Client?.Address ?? IPAddress.None;
        bool mayEnter = _sources.TryEnter(source);
        try
        {
            // A refused caller gets its answer at once. The others leave the thread that accepts.
            if (mayEnter)
                await stream.PeekAsync().ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            timer.SetDeadline(_options.ExchangeTimeout);
            (ExchangeContent content, ReadOnlyMemory<byte> answer, bool isSealed) =
                await AnswerAsync(stream, socket.Client, mayEnter, receiver, either.Token).ConfigureAwait(false);
            await ExchangeCodec.WriteAsync(stream, _seal, SealKind.Answer, content, answer, isSealed, either.Token).ConfigureAwait(false);
        }
        catch (Exception broken) when (broken is IOException or OperationCanceledException or ObjectDisposedException)
        {
            Drops.Count(PacketDrop.ExchangeBroken);
        }
        finally
        {
            if (mayEnter)
                _sources.Leave(source);
        }

        if (socket.MayHaveUnread && _lingering.TryEnter(source))
        {
            await socket.LingerAsync(_time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _lingering.Leave(source);
        }
    }

    internal async Task<(ExchangeContent Content, ReadOnlyMemory<byte> Answer, bool IsSealed)> AnswerAsync(Stream stream, IPEndPoint? from, bool mayEnter, IPacketReceiver receiver, CancellationToken cancellation)
    {
        using var held = new BudgetShare(_budget);
        bool isSealed = false;
        try
        {
            if (!mayEnter)
                throw new ExchangeRefusedException(PacketDrop.TooManyExchanges);
            (ExchangeContent content, byte[] request, isSealed) = await ExchangeCodec.ReadAsync(stream, _seal, SealKind.Request, held, cancellation).ConfigureAwait(false);
            if (content == ExchangeContent.Error)
                throw new ExchangeRefusedException(PacketDrop.Malformed);
            return (ExchangeContent.Bytes, await receiver.OnExchangeAsync(from ?? EndPoint, request, isSealed, cancellation).ConfigureAwait(false), isSealed);
        }
        catch (ExchangeRefusedException refused)
        {
            if (refused.Drop == PacketDrop.Undecryptable && from is not null)
                Undecryptable?.Invoke(from.Address);
            if (Drops.CountToTell(refused.Drop, out string more))
                GossipLog.ExchangeRefused(_log, _pool, from, refused.Message + more);
            return (ExchangeContent.Error, FrameInput.BodyOf(refused.Message), isSealed);
        }
        catch (PacketExchangeException refusal)
        {
            return (ExchangeContent.Error, FrameInput.BodyOf(refusal.Message), isSealed);
        }
        catch (InvalidDataException)
        {
            Drops.Count(PacketDrop.Malformed);
            return (ExchangeContent.Error, FrameInput.BodyOf(PacketCipher.Text(PacketDrop.Malformed)), isSealed);
        }
        catch (Exception fault) when (fault is not (IOException or OperationCanceledException))
        {
            GossipLog.ExchangeFailed(_log, _pool, from, fault);
            return (ExchangeContent.Error, FrameInput.BodyOf("internal error"), isSealed);
        }
    }
}
