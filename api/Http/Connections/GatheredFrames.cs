using System.Buffers;
using System.IO.Pipelines;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Http.Connections;

/// <summary>
/// Sends what Kestrel has written for a connection of HTTP/2, so that frames that are ready together share a record of TLS.
/// </summary>
internal static class GatheredFrames
{
    private const int ResetType = 3;

    /// <summary>Flags and stream id, which follow the length and the type.</summary>
    private const int RestOfHeaderBytes = 5;

    /// <summary>Ends with the frames, or with the connection. The receiving side notices a failure, too.</summary>
    public static async Task SendAsync(PipeReader gathered, AcceptedSocket socket)
    {
        for (bool goesOn = true; goesOn;)
        {
            ReadResult read = await gathered.ReadAsync().ConfigureAwait(false);
            ReadOnlySequence<byte> frames = read.Buffer.Slice(0, LengthBeforeReset(read.Buffer));
            goesOn = !read.IsCompleted || frames.Length < read.Buffer.Length;
            foreach (ReadOnlyMemory<byte> segment in frames)
                goesOn &= segment.IsEmpty || await socket.SendAsync(segment).ConfigureAwait(false);
            gathered.AdvanceTo(frames.End);
        }

        await gathered.CompleteAsync().ConfigureAwait(false);
    }

    /// <summary>
    /// A reset follows an answer that did not need the whole body of its request. It begins a record of its own, because curl 7.88 drops
    /// an answer that shares a record with the reset.
    /// </summary>
    internal static long LengthBeforeReset(in ReadOnlySequence<byte> frames)
    {
        var reader = new SequenceReader<byte>(frames);
        for (long start = 0; reader.TryReadBigEndian(out int lengthAndType); start = reader.Consumed)
        {
            if ((byte)lengthAndType == ResetType && start > 0)
                return start;
            reader.Advance(Math.Min(reader.Remaining, RestOfHeaderBytes + (lengthAndType >>> 8)));
        }

        return reader.Length;
    }
}
