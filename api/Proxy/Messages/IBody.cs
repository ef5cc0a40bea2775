using Praetor.Transport.Http1;

namespace Praetor.Api.Proxy.Messages;

/// <summary>A body that arrives in pieces. Reading and waiting are separate, so that a writer knows when to flush.</summary>
internal interface IBody
{
    /// <summary>Known at the end. Optional.</summary>
    HeaderList? Trailers { get; }

    /// <summary>Takes the next piece, which is empty at the end and valid until the next call. Returns false if none has arrived.</summary>
    /// <exception cref="IOException">The body is malformed.</exception>
    bool TryRead(out ReadOnlyMemory<byte> piece);

    /// <summary>Waits for more, after <see cref="TryRead"/> has returned false. Cancellation loses no bytes.</summary>
    /// <exception cref="IOException">The body broke off.</exception>
    ValueTask WaitAsync(CancellationToken cancellation);
}

/// <summary>A body that is complete in memory.</summary>
internal sealed class WholeBody(ReadOnlyMemory<byte> bytes) : IBody
{
    public HeaderList? Trailers => null;

    public bool TryRead(out ReadOnlyMemory<byte> piece)
    {
        (piece, bytes) = (bytes, default);
        return true;
    }

    public ValueTask WaitAsync(CancellationToken cancellation) => default;
}
