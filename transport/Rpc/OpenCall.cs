using Praetor.Core.Ports;
using Praetor.Transport.Framing;

namespace Praetor.Transport.Rpc;

/// <summary>Either side of a call with parts. Only a server has <c>drops</c>, for a part that is refused. Thread-safe.</summary>
internal sealed class OpenCall(FrameSender sender, uint streamId, EventLoop? loop, RpcOptions options, Drops<RpcDrop>? drops) : IOpenCall
{
    private bool _hasEnded;

    public EventLoop? Loop => loop;

    public PartReceiver? Receiver { get; set; }

    public bool TrySend(ReadOnlySpan<byte> part)
    {
        // A caller's part may queue behind the longest request.
        int room = options.MaxQueuedMessageBytes + (drops is null ? options.MaxFrameBytes : 0);
        if (!Volatile.Read(ref _hasEnded) && part.Length <= options.MaxFrameBytes
            && sender.TryAppend(FrameType.Part, 0, streamId, part, room) != FrameSender.NotAppended)
            return true;
        // No part may follow one that is missing.
        if (!Interlocked.Exchange(ref _hasEnded, true))
            drops?.Count(RpcDrop.NotRead);
        return false;
    }

    public void End() => Volatile.Write(ref _hasEnded, true);
}
