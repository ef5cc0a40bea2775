using System.IO.Pipelines;
using Praetor.Api.Http.Pipeline;
using Praetor.Transport.Http1;

namespace Praetor.Api.Http.Forwarding;

/// <summary>Takes the answer of a <see cref="StreamForwarder"/>. To end it, throw <see cref="OperationCanceledException"/>.</summary>
internal interface IAnswerReader
{
    /// <summary>Takes status and headers.</summary>
    ValueTask TakeHeadAsync(int status, HeaderList headers);

    /// <summary>Takes the next piece of the body, which is not empty.</summary>
    ValueTask TakeBodyAsync(ReadOnlyMemory<byte> piece, CancellationToken cancellation);
}

/// <summary>Passes an answer on to the client as it arrives. Not thread-safe.</summary>
internal sealed class PassedAnswer(ApiRequest request, UnreadAnswers.Hold? place = null) : IAnswerReader
{
    public ValueTask TakeHeadAsync(int status, HeaderList headers)
    {
        SetHeaders(headers);
        if (request.Method != "GET")
            request.Services.Views?.NoteWrite();
        request.StartStream(status);
        return ValueTask.CompletedTask;
    }

    public async ValueTask TakeBodyAsync(ReadOnlyMemory<byte> piece, CancellationToken cancellation)
    {
        place?.BeginWrite();
        FlushResult flushed = await request.BodyWriter.WriteAsync(piece, cancellation).ConfigureAwait(false);
        place?.EndWrite();
        if (flushed.IsCompleted)
            throw new OperationCanceledException("The client has gone.");
    }

    /// <summary>Takes the headers without starting the answer.</summary>
    public void SetHeaders(HeaderList headers) => request.Answer.Take(headers);
}
