using System.Collections.Concurrent;
using Praetor.Core.Ports;

namespace Praetor.Tests.Transport;

/// <summary>An RPC handler whose answers are set by the test.</summary>
internal sealed class ScriptedCallee : IRpcHandler
{
    /// <summary>Received messages, in order.</summary>
    public ConcurrentQueue<(string From, ServerMethod Method, byte[] Message)> Messages { get; } = new();

    /// <summary>Released once per message.</summary>
    public SemaphoreSlim Received { get; } = new(0);

    /// <summary>Called for each message.</summary>
    public Action<byte[]> OnMessage { get; set; } = static _ => { };

    /// <summary>Answers a call; by default with the request.</summary>
    public Func<ReadOnlyMemory<byte>, CancellationToken, ValueTask<ReadOnlyMemory<byte>>> OnCall { get; set; } = static (request, _) => new(request);

    /// <summary>Answers a call whose caller takes parts.</summary>
    public Func<IOpenCall, CancellationToken, ValueTask<ReadOnlyMemory<byte>>>? OnOpenCall { get; set; }

    /// <summary>Receives a stream; by default reads all of it.</summary>
    public Func<ReadOnlyMemory<byte>, Stream, CancellationToken, Task> OnStream { get; set; } = static (_, body, cancellation) => body.CopyToAsync(Stream.Null, cancellation);

    /// <summary>Receives a stream and sends one back. Without it <see cref="OnStream"/> is used.</summary>
    public Func<Stream, Stream, CancellationToken, Task>? OnDuplex { get; set; }

    public void Receive(Caller from, ServerMethod method, ReadOnlyMemory<byte> message)
    {
        OnMessage(message.ToArray());
        Messages.Enqueue((from.Id, method, message.ToArray()));
        Received.Release();
    }

    public ValueTask<ReadOnlyMemory<byte>> AnswerAsync(Caller from, ServerMethod method, ReadOnlyMemory<byte> request, CancellationToken cancellation) =>
        from.Call is { } call ? OnOpenCall!(call, cancellation) : OnCall(request, cancellation);

    public Task TakeStreamAsync(Caller from, ServerMethod method, ReadOnlyMemory<byte> header, Stream body, Stream reply, CancellationToken cancellation) =>
        OnDuplex is { } duplex ? duplex(body, reply, cancellation) : OnStream(header, body, cancellation);
}
