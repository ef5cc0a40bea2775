using Praetor.Core.Ports;
using Praetor.Transport.Framing;

namespace Praetor.Transport.Rpc;

/// <summary>Either side of a call with parts. A part that is refused counts in <c>drops</c>, if given. Thread-safe.</summary>
internal sealed class OpenCall(FrameSender sender, uint streamId, EventLoop? loop, RpcOptions options, RpcDrops? drops) : IOpenCall
{
    private bool _hasEnded;

    public EventLoop? Loop => loop;

    public PartReceiver? Receiver { get; set; }

    public bool TrySend(ReadOnlySpan<byte> part)
    {
        if (!Volatile.Read(ref _hasEnded) && part.Length <= options.MaxFrameBytes
            && sender.TryAppend(FrameType.Part, 0, streamId, part, options.MaxQueuedMessageBytes) != FrameSender.NotAppended)
            return true;
        // No part may follow one that is missing.
        if (!Interlocked.Exchange(ref _hasEnded, true))
            drops?.Count(RpcDrop.NotRead);
        return false;
    }

    public void End() => Volatile.Write(ref _hasEnded, true);
}
