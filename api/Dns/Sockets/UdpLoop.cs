using System.Buffers;
using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Praetor.Api.Dns.Answers;
using Praetor.Api.Dns.Lookups;
using Praetor.Core.Background;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Dns.Sockets;

/// <summary>Writes the reply to a datagram if that needs no wait. Returns its length, or 0.</summary>
internal delegate int AnswerInPlace(ReadOnlySpan<byte> packet, ReadOnlySpan<byte> client, Span<byte> reply);

/// <summary>
/// A thread that receives and answers datagrams. It may block, because it is no pool thread. Bad packets and unreachable clients never end
/// it. A failing socket is used again after a pause.
/// </summary>
internal abstract class UdpLoop
{
    private static readonly DutyState s_serving = DutyState.Lapsing("DNS listener");

    private readonly TaskCompletionSource _completion = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly string _address;
    private readonly Responder? _responder;

    /// <summary>The answer that <see cref="Answer"/> has begun for its last packet, and not got at once.</summary>
    private Task<(byte[]? Frame, int Length)>? _begun;
    private volatile bool _stopping;
    private int _later;

    protected UdpLoop(Socket socket, Responder? responder, IDnsAnswers later, RequestLog log)
    {
        Socket = socket;
        _responder = responder;
        Later = later;
        Log = log;
        _address = $"{BoundSocket.PlaceOf(socket)}";
    }

    /// <summary>Completes when the loop has ended after <see cref="RequestStop"/>.</summary>
    public Task Completion => _completion.Task;

    /// <summary>Tried first by a loop without a responder. Optional.</summary>
    public AnswerInPlace? Shortcut { get; set; }

    /// <summary>Called on the loop's thread when datagrams keep queueing up. Optional.</summary>
    public Action? OnBacklog { get; set; }

    protected Socket Socket { get; }

    /// <summary>Provides answers that need recursors or the leader, without blocking the loop.</summary>
    protected IDnsAnswers Later { get; }

    protected RequestLog Log { get; }

    protected bool IsStopping => _stopping;

    /// <summary>Creates the loop for this platform: batched system calls on Linux, plain ones elsewhere.</summary>
    /// <param name="socket">A bound socket, which must stay in blocking mode.</param>
    /// <param name="responder">Answers immediately if possible. Without one, every answer begins on the loop's thread.</param>
    /// <param name="later">Provides all other answers.</param>
    /// <param name="log">Log.</param>
    public static UdpLoop Create(Socket socket, Responder? responder, IDnsAnswers later, RequestLog log) =>
        OperatingSystem.IsLinux() ? new BatchedUdpLoop(socket, responder, later, log) : new PlainUdpLoop(socket, responder, later, log);

    /// <summary>Starts the thread.</summary>
    public void Start() => new Thread(Run) { IsBackground = true, Name = "dns-udp" }.Start();

    /// <summary>Requests the end of the loop. The caller must then wake it by shutting down the socket.</summary>
    public void RequestStop() => _stopping = true;

    /// <summary>Returns the length of the reply; 0 for none. After a negative one, call <see cref="AnswerLater"/>.</summary>
    protected internal int Answer(ReadOnlySpan<byte> packet, ReadOnlySpan<byte> client, Span<byte> reply)
    {
        if (_responder is not null)
            return _responder.Answer(packet, new DnsClientInfo(DnsTransport.Udp, client), reply, new(null, null, IsInHurry: true));
        if (Shortcut?.Invoke(packet, client, reply) is > 0 and int written)
            return written;
        if (Volatile.Read(ref _later) >= SocketPolicy.MaxLaterAnswers)
            return 0;
        ValueTask<(byte[]? Frame, int Length)> answer =
            Later.FrameAsync(packet.ToArray(), DnsTransport.Udp, client.IsEmpty ? null : new IPAddress(client), CancellationToken.None);
        if (!answer.IsCompletedSuccessfully)
        {
            _begun = answer.AsTask();
            return -1;
        }

        if (answer.Result is not ({ } frame, var length))
            return 0;
        frame.AsSpan(IDnsAnswers.LengthBytes..length).CopyTo(reply);
        ArrayPool<byte>.Shared.Return(frame);
        return length - IDnsAnswers.LengthBytes;
    }

    /// <summary>Answers a request while the loop continues.</summary>
    /// <param name="packet">The request.</param>
    /// <param name="client">Address of the client. Optional.</param>
    /// <param name="send">Sends the reply; returns an error text, or null.</param>
    protected void AnswerLater(byte[] packet, IPEndPoint? client, Func<ReadOnlyMemory<byte>, string?> send)
    {
        (Task<(byte[]? Frame, int Length)>? answer, _begun) = (_begun, null);
        // Further queries are dropped. Their resolvers retry.
        if (Interlocked.Increment(ref _later) > SocketPolicy.MaxLaterAnswers)
            Interlocked.Decrement(ref _later);
        else
            Duties.OfProcess.Track("DNS answer", SendLaterAsync(answer ?? Task.Run(Ask), packet, client, send));

        Task<(byte[]? Frame, int Length)> Ask() =>
            Later.FrameAsync(packet, DnsTransport.Udp, client?.Address, CancellationToken.None).AsTask();
    }

    private async Task SendLaterAsync(
        Task<(byte[]? Frame, int Length)> answer, byte[] packet, IPEndPoint? client, Func<ReadOnlyMemory<byte>, string?> send)
    {
        long begun = Log.Begin();
        try
        {
            (byte[]? frame, int length) = await answer.ConfigureAwait(false);
            if (frame is null || IsStopping)
                return;
            if (send(frame.AsMemory(IDnsAnswers.LengthBytes, length - IDnsAnswers.LengthBytes)) is { } error)
                Log.SendFailed(client, error);
            else if (Log.IsOn)
                Log.Served(packet, begun, client, "udp");
            ArrayPool<byte>.Shared.Return(frame);
        }
        finally
        {
            Interlocked.Decrement(ref _later);
        }
    }

    /// <summary>Receives and answers until <see cref="IsStopping"/>.</summary>
    protected abstract void Serve();

    private void Run()
    {
        while (!_stopping)
        {
            try
            {
                Serve();
            }
#pragma warning disable CA1031 // Logged and retried: a failing socket must not end the agent.
            catch (Exception cause)
#pragma warning restore CA1031
            {
                if (_stopping)
                    break;
                DnsLog.ListenerFailed(Log.Logger, _address, "udp", cause);
                s_serving.Set(cause.Message);
                // This loop has its own thread.
                Thread.Sleep(SocketPolicy.RetryPause);
            }
        }

        _completion.SetResult();
    }
}

/// <summary>Writes a debug line for every answered request. Without debug logging it costs one check.</summary>
internal sealed class RequestLog(ILogger logger, TimeProvider time)
{
    /// <summary>The log.</summary>
    public ILogger Logger { get; } = logger;

    /// <summary>True if requests are logged.</summary>
    public bool IsOn => Logger.IsEnabled(LogLevel.Debug);

    /// <summary>Start time of a request; 0 if requests are not logged.</summary>
    public long Begin() => IsOn ? time.GetTimestamp() : 0;

    /// <summary>Logs an answered request.</summary>
    public void Served(ReadOnlySpan<byte> packet, long begun, EndPoint? client, string network)
    {
        if (Wire.DnsRequestParser.Parse(packet, out Wire.DnsRequest request) != Wire.RequestVerdict.Question)
            return;
        double latencyUs = begun == 0 ? 0 : time.GetElapsedTime(begun).TotalMicroseconds;
        ushort @class = System.Buffers.Binary.BinaryPrimitives.ReadUInt16BigEndian(request.Question[^2..]);
        DnsLog.Served(Logger, Names.NameText.ToText(request.Name), (ushort)request.Type, @class, latencyUs, client?.ToString() ?? "", network);
    }

    /// <summary>Logs a reply that could not be sent.</summary>
    public void SendFailed(EndPoint? client, string error)
    {
        if (IsOn)
            DnsLog.SendFailed(Logger, client?.ToString() ?? "", error);
    }
}
