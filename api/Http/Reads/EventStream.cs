using System.IO.Compression;
using System.IO.Pipelines;
using Praetor.Core.Acl;
using Praetor.Core.Background;
using Praetor.Core.Json;

namespace Praetor.Api.Http.Reads;

/// <summary>
/// An answer that continues until the client disconnects. Data is sent at once, and compressed if the client accepts that (http-core 1.5). For one writer. Dispose it.
/// </summary>
internal sealed class EventStream : IDisposable
{
    /// <summary>How often a silent stream checks its token. Nothing wakes a client agent when a token changes or expires.</summary>
    private static readonly TimeSpan s_tokenCheck = TimeSpan.FromSeconds(1);

    private readonly ApiRequest _request;
    private readonly string _contentType;
    private readonly PooledBuffer _compressed = new();
    private readonly GZipStream? _gzip;

    public EventStream(ApiRequest request, string contentType)
    {
        (_request, _contentType) = (request, contentType);
        request.IsWait = true;
        _gzip = request.AcceptsGzip ? GzipEncoding.Over(_compressed) : null;
    }

    /// <summary>Sends 200 with the headers.</summary>
    public async ValueTask StartAsync()
    {
        _request.SetHeader("Content-Type", _contentType);
        if (_gzip is not null)
            _request.SetHeader("Content-Encoding", "gzip");
        _request.StartStream(200);
        await _request.BodyWriter.FlushAsync(_request.Aborted).ConfigureAwait(false);
    }

    /// <summary>Waits for more data. Returns false if the token has ended or has lost the right of the route.</summary>
    public async ValueTask<bool> WaitAsync(Task data)
    {
        if (_request.Services.Callers is not { } callers)
        {
            await data.WaitAsync(_request.Aborted).ConfigureAwait(false);
            return true;
        }

        for (bool hasData = false; !hasData;)
        {
            await data.WithinAsync(s_tokenCheck, _request.Services.Time, _request.Aborted)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _request.Aborted.ThrowIfCancellationRequested();
            hasData = data.IsCompleted;
            try
            {
                _request.Caller = await callers.ResolveAsync(_request.Token, _request.Aborted).ConfigureAwait(false);
            }
            catch (PermissionDeniedException)
            {
                return false;
            }

            if (!_request.Rules.Admits(_request, out _))
                return false;
        }

        return true;
    }

    /// <summary>Sends bytes. Returns false if the client has disconnected.</summary>
    public async ValueTask<bool> WriteAsync(ReadOnlyMemory<byte> bytes)
    {
        if (_gzip is not null)
        {
            _gzip.Write(bytes.Span);
            _gzip.Flush();
            bytes = _compressed.Memory;
        }

        FlushResult flushed = await _request.BodyWriter.WriteAsync(bytes, _request.Aborted).ConfigureAwait(false);
        _compressed.Release();
        return !flushed.IsCompleted;
    }

    public void Dispose()
    {
        _gzip?.Dispose();
        _compressed.Release();
    }
}
