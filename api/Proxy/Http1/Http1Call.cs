using System.Runtime.CompilerServices;
using Praetor.Api.Proxy.Clusters;
using Praetor.Api.Proxy.Links;
using Praetor.Api.Proxy.Messages;
using Praetor.Api.Proxy.Requests;
using Praetor.Transport.Http1;

namespace Praetor.Api.Proxy.Http1;

/// <summary>An HTTP/1.1 connection to an instance, and the request that currently uses it.</summary>
internal sealed class Http1Call(Link link, Http1Pool pool) : IUpstreamCall, IDisposable
{
    /// <summary>Other interim responses may report progress for as long as the route waits.</summary>
    private const int MaxContinues = 8;

    private readonly MessageReader _reader = new(link);
    private readonly MessageWriter _writer = new(link);
    private readonly CancellationTokenSource _abandoned = new();
    private Task<bool>? _sending;
    private bool _isReusable;

    public ResponseHead Response { get; } = new();

    public IBody? Body { get; private set; }

    public Link Link => link;

    /// <summary>When its connection was opened, as a timestamp.</summary>
    public long OpenedAt { get; init; }

    /// <summary>When it was last put into the pool; null for a new connection.</summary>
    public long? IdleSince { get; set; }

    public bool MayBeStale => IdleSince is not null && link.Unread.IsEmpty;

    /// <summary>False if the instance has closed the idle connection, or has sent bytes that the next client would take for its response.</summary>
    public bool IsQuiet => link.IsQuiet;

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public async ValueTask SendAsync(RequestHead request, RequestBody? body, CancellationToken cancellation)
    {
        _isReusable = false;
        try
        {
            // The response may begin before the body is sent.
            _sending = TryWriteAsync(request, body);
            int continues = 0;
            do
            {
                while (!_reader.TryReadHead(Response))
                {
                    if (ForeignBytes.AreNoResponse(link.Unread.Span))
                        throw new BadMessageException("malformed status line");
                    if (!await link.FillAsync(cancellation).ConfigureAwait(false))
                        throw new IOException("the connection was closed before a response");
                }

                if (Response.Status == 100)
                    body?.Expectation?.Grant();
            }
            while (Response.Status is > 101 and < 200 || (Response.Status == 100 && ++continues <= MaxContinues));
            if (Response.Status >= 200)
                Response.Upgrade = null;
            else if (Response.Status != 101 || request.Upgrade?.Equals(Response.Upgrade, StringComparison.OrdinalIgnoreCase) != true)
                throw new BadMessageException($"unexpected status {Response.Status}");
        }
        catch (Exception error) when (Link.IsBreak(error) && !cancellation.IsCancellationRequested)
        {
            ReadOnlySpan<byte> answer = link.Unread.Span;
            bool isBad = error is BadMessageException;
            throw new UpstreamException(isBad ? Failure.Protocol : Failure.Reset, isBad && ForeignBytes.AreNoResponse(answer)
                ? $"protocol mismatch: HTTP/1.1 was expected, but it answered with {ForeignBytes.NameOf(answer)}"
                : error.GetBaseException().Message);
        }

        // The service has refused the body, and could take it for the next request, which no intention has seen.
        if (Response.Status >= 300 && body?.Expectation is { IsGranted: false })
            await _abandoned.CancelAsync().ConfigureAwait(false);
        Body = Response.HasBodyFor(request) ? _reader.BeginBody(Response) : null;
        _isReusable = !Response.Closes && request.Upgrade is null;
    }

    public ValueTask EndAsync()
    {
        bool isSent = _sending is { IsCompletedSuccessfully: true, Result: true };
        if (!_isReusable || !isSent || !_reader.IsBodyComplete || !link.Unread.IsEmpty)
            return AbandonAsync();
        pool.Return(this);
        return default;
    }

    public void Dispose()
    {
        link.Dispose();
        _abandoned.Dispose();
    }

    private async ValueTask AbandonAsync()
    {
        await _abandoned.CancelAsync().ConfigureAwait(false);
        await (_sending ?? Task.CompletedTask).ConfigureAwait(false);
        Dispose();
    }

    /// <summary>A failure needs no report. The request's body reports its own, and the reader of the response meets that of the connection.</summary>
    private async Task<bool> TryWriteAsync(RequestHead request, IBody? body)
    {
        try
        {
            await _writer.WriteAsync(request, body, _abandoned.Token).ConfigureAwait(false);
            return true;
        }
        catch (Exception error) when (Link.IsBreak(error))
        {
            return false;
        }
    }
}
