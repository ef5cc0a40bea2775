using Praetor.Core.Background;

namespace Praetor.Api.Client;

/// <summary>Ends a request when its server has sent nothing for a while. An answer that still arrives may take any time.</summary>
internal sealed class SilenceLimit : IDisposable
{
    private const int PieceBytes = 16 * 1024;

    private readonly TimeSpan _patience;
    private readonly CancellationTokenSource _silence;
    private readonly CancellationTokenSource _ended;
    private readonly CancellationTokenRegistration _registration;

    /// <param name="time">Clock.</param>
    /// <param name="first">The longest time until the head of the answer.</param>
    /// <param name="patience">The longest silence within its body.</param>
    /// <param name="applies">Is asked when either has passed, because the protocol is not known before there is a connection.</param>
    /// <param name="cancellation">Ends the request, too.</param>
    public SilenceLimit(TimeProvider time, TimeSpan first, TimeSpan patience, Func<bool> applies, CancellationToken cancellation)
    {
        _patience = patience;
        _ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        _silence = time.Deadline(first);
        _registration = _silence.Token.Register(() =>
        {
            if (applies())
                _ended.Cancel();
        });
    }

    /// <summary>Is cancelled when the request must end.</summary>
    public CancellationToken Token => _ended.Token;

    /// <summary>Reads the body of an answer whose head has just arrived.</summary>
    public async Task<byte[]> ReadAsync(HttpContent content)
    {
        using Stream body = await content.ReadAsStreamAsync(Token).ConfigureAwait(false);
        using var whole = new MemoryStream();
        byte[] piece = new byte[Math.Clamp(content.Headers.ContentLength ?? PieceBytes, 1, PieceBytes)];
        while (true)
        {
            _silence.SetDeadline(_patience);
            int count = await body.ReadAsync(piece, Token).ConfigureAwait(false);
            if (count == 0)
                return whole.ToArray();
            whole.Write(piece, 0, count);
        }
    }

    public void Dispose()
    {
        _registration.Dispose();
        _silence.Dispose();
        _ended.Dispose();
    }
}
