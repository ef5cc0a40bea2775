using System.IO.Pipelines;
using Microsoft.AspNetCore.Http.Features;

namespace Praetor.Api.Http.Forwarding;

/// <summary>The answer to a forwarded call, which leaves as one frame. Not thread-safe; dispose it.</summary>
/// <param name="response">Status and headers.</param>
internal sealed class CollectedBody(IHttpResponseFeature response) : PipeWriter, IHttpResponseBodyFeature, IDisposable
{
    /// <summary>Longest answer that fits a frame between nodes.</summary>
    public const int MaxBytes = 30 * 1024 * 1024;

    private readonly PooledBuffer _pieces = new();
    private ReadOnlyMemory<byte> _encoded;

    /// <summary>Bytes of the body. They are not kept beyond <see cref="MaxBytes"/>.</summary>
    public long Length { get; private set; }

    PipeWriter IHttpResponseBodyFeature.Writer => this;

    Stream IHttpResponseBodyFeature.Stream => AsStream(leaveOpen: true);

    /// <summary>Takes a whole body. Status and headers must be final.</summary>
    public void Take(ReadOnlyMemory<byte> body)
    {
        Length = body.Length;
        if (Length <= MaxBytes)
            _encoded = ForwardedCodec.JoinAnswer(response.StatusCode, response.Headers, body);
    }

    /// <summary>Returns the answer as it travels.</summary>
    public ReadOnlyMemory<byte> Encode() =>
        _encoded.IsEmpty ? ForwardedCodec.JoinAnswer(response.StatusCode, response.Headers, _pieces.Memory) : _encoded;

    public override Memory<byte> GetMemory(int sizeHint = 0) => _pieces.GetMemory(sizeHint);

    public override Span<byte> GetSpan(int sizeHint = 0) => _pieces.GetSpan(sizeHint);

    public override void Advance(int bytes)
    {
        _pieces.Advance(bytes);
        Length += bytes;
        if (Length > MaxBytes)
            _pieces.Clear();
    }

    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default) =>
        cancellationToken.IsCancellationRequested ? ValueTask.FromCanceled<FlushResult>(cancellationToken) : default;

    public override void CancelPendingFlush()
    {
        // A flush never waits.
    }

    public override void Complete(Exception? exception = null)
    {
        // The bytes stay until they are encoded.
    }

    public void Dispose() => _pieces.Release();

    void IHttpResponseBodyFeature.DisableBuffering() => throw new NotSupportedException();

    Task IHttpResponseBodyFeature.StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    Task IHttpResponseBodyFeature.SendFileAsync(string path, long offset, long? count, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    Task IHttpResponseBodyFeature.CompleteAsync() => Task.CompletedTask;
}
