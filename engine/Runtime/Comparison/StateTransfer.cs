using System.Buffers.Binary;
using System.IO.Pipelines;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Runtime.Archives;
using Praetor.Runtime.Consensus;
using Praetor.Runtime.Server;

namespace Praetor.Runtime.Comparison;

/// <summary>A snapshot of another server that is on disk, and not yet committed. Disposing it without that removes it.</summary>
internal sealed record FetchedState(ISnapshotSink Sink, SnapshotMeta Meta, long Bytes) : IDisposable
{
    /// <inheritdoc/>
    public void Dispose() => Sink.Dispose();
}

/// <summary>
/// Both ends of <see cref="ServerMethod.CopyState"/>. The state comes from memory, because only that was compared. The reply is the
/// length of a <see cref="SnapshotHeader"/>, that header, and the snapshot. Thread-safe.
/// </summary>
internal sealed class StateTransfer(ServerRuntime server, string release, IRpcClient calls, TimeProvider time)
{
    private const int MaxHeaderBytes = 1 << 20;

    private static readonly TimeSpan s_catchUpTime = TimeSpan.FromSeconds(30);

    /// <summary>Sends a state that has reached the index in the request.</summary>
    public async Task AnswerAsync(ReadOnlyMemory<byte> request, Stream reply, CancellationToken cancellation)
    {
        var reader = new FieldReader(request.Span);
        long index = reader.Int();
        if (reader.Text() != release || server.Freshness.IsSetAside)
            throw new ServerErrorException("it has another release, or is set aside");
        using var limit = time.Deadline(s_catchUpTime);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, cancellation);
        using PinnedState state = await server.Custody.PinAsync(index, either.Token).ConfigureAwait(false);
        var pipe = new Pipe();
        Task writing = FillAsync(pipe.Writer, () => StateWork.RunAsync(server, () => Write(state, pipe.Writer, cancellation)));
        try
        {
            await pipe.Reader.CopyToAsync(reply, cancellation).ConfigureAwait(false);
        }
        finally
        {
            await pipe.Reader.CompleteAsync(new IOException("the caller has gone")).ConfigureAwait(false);
            await writing.ConfigureAwait(false);
        }
    }

    /// <summary>Returns the state of another server at an index or later.</summary>
    public async Task<FetchedState> FetchAsync(string id, long index, CancellationToken cancellation)
    {
        byte[] request = FieldWriter.ToBytes(writer =>
        {
            writer.Int(index);
            writer.Text(release);
        });
        ServerAddress source = server.Consensus.ServerAddressOf(id);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var pipe = new Pipe();
        Stream reply = pipe.Writer.AsStream(leaveOpen: true);
        Task receiving = FillAsync(pipe.Writer,
            () => calls.SendStreamAsync(source, ServerMethod.CopyState, request, Stream.Null, reply, ended.Token));
        try
        {
            return await StateWork.RunAsync(server, () => Store(pipe.Reader.AsStream(leaveOpen: true))).ConfigureAwait(false);
        }
        finally
        {
            await ended.CancelAsync().ConfigureAwait(false);
            await receiving.ConfigureAwait(false);
            await pipe.Reader.CompleteAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Passes a failure on to the reader of the pipe, which thus cannot take a part for the whole.</summary>
    private static async Task FillAsync(PipeWriter pipe, Func<Task> fill)
    {
        try
        {
            await fill().ConfigureAwait(false);
            await pipe.CompleteAsync().ConfigureAwait(false);
        }
#pragma warning disable CA1031 // The reader gets it.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            await pipe.CompleteAsync(failure).ConfigureAwait(false);
        }
    }

    private long Write(PinnedState state, PipeWriter pipe, CancellationToken cancellation)
    {
        var gathered = new BufferedStream(new ThrottledStream(pipe.AsStream(leaveOpen: true), cancellation), 64 * 1024);
        byte[] header = SnapshotHeader.Encode(leaderTerm: 0, state.Meta);
        Span<byte> length = stackalloc byte[4];
        BinaryPrimitives.WriteInt32LittleEndian(length, header.Length);
        gathered.Write(length);
        gathered.Write(header);
        long written = StateMachine.WriteSnapshot(state.Root, server.Heap, gathered);
        gathered.Flush();
        return written;
    }

    private FetchedState Store(Stream reply)
    {
        Span<byte> length = stackalloc byte[4];
        reply.ReadExactly(length);
        byte[] header = new byte[Math.Clamp(BinaryPrimitives.ReadInt32LittleEndian(length), 0, MaxHeaderBytes)];
        reply.ReadExactly(header);
        SnapshotMeta meta = SnapshotHeader.Decode(header).Meta;
        ISnapshotSink sink = server.Stores.Snapshots.Create(meta);
        try
        {
            using var counted = new PassingStream(sink.Body, hash: null);
            reply.CopyTo(counted);
            return new FetchedState(sink, meta, counted.Passed);
        }
        catch
        {
            sink.Dispose();
            throw;
        }
    }
}
