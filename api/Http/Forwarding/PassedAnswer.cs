using System.Globalization;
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
/// <param name="request">The client's request.</param>
/// <param name="place">Learns when the client stalls. Optional.</param>
/// <param name="limit">A result of <see cref="ApiRequest.LimitTransfer"/>, which begins again with each piece. Optional.</param>
internal sealed class PassedAnswer(ApiRequest request, UnreadAnswers.Hold? place = null, ITimer? limit = null) : IAnswerReader
{
    public ValueTask TakeHeadAsync(int status, HeaderList headers)
    {
        TakeHeaders(request, headers);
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
        limit?.Change(ApiRequest.TransferLimit, Timeout.InfiniteTimeSpan);
        if (flushed.IsCompleted)
            throw new OperationCanceledException("The client has gone.");
    }

    /// <summary>Takes the headers without starting the answer.</summary>
    public static void TakeHeaders(ApiRequest request, HeaderList headers)
    {
        if (headers.First(HeaderNames.Cache) is not null)
            CorrectCacheHeaders(request, headers);
        if (request.LeastIndex > 1)
            RaiseIndex(headers, request.LeastIndex);
        request.Answer.Take(headers);
    }

    /// <summary>A current answer of a server is a miss here, even if it was reused there. One with an age stays a hit.</summary>
    private static void CorrectCacheHeaders(ApiRequest request, HeaderList headers)
    {
        if (headers.First(HeaderNames.Age) is not (null or "0"))
            return;
        headers.Remove(HeaderNames.Age);
        headers.Set(HeaderNames.Cache, request.Options.UseCache ? "MISS" : null);
    }

    private static void RaiseIndex(HeaderList headers, long least)
    {
        if (long.TryParse(headers.First(HeaderNames.Index), CultureInfo.InvariantCulture, out long index) && index < least)
            headers.Set(HeaderNames.Index, least.ToString(CultureInfo.InvariantCulture));
    }
}
