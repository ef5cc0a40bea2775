using System.Buffers;
using Praetor.Transport.Framing;

namespace Praetor.Api.Http.Reads;

/// <summary>A body that many requests send from where it lies, in parts. Thread-safe, but for <see cref="Prepare"/>.</summary>
internal sealed class SharedBody(BodyPart[] parts)
{
    private volatile SharedBody? _gzip;
    private volatile Segment? _forCalls;

    /// <summary>The parts.</summary>
    public BodyPart[] Parts => parts;

    /// <summary>Their bytes.</summary>
    public ReadOnlySequence<byte> Bytes { get; } = Chain(parts);

    /// <summary>Its memory, with all forms that are prepared.</summary>
    public long HeldBytes
    {
        get
        {
            long bytes = _gzip?.HeldBytes ?? 0;
            foreach (BodyPart part in parts)
                bytes += part.HeldBytes;
            // A quarter is an estimate for the compressed frames that the transport keeps with it.
            return _forCalls is null ? bytes : bytes + (Bytes.Length / 4) + (parts.Length > 1 ? Bytes.Length : 0);
        }
    }

    /// <summary>True if no work is left to send it to a request.</summary>
    public bool IsReadyFor(ApiRequest request) =>
        (IsCompressedFor(request) ? _gzip : this) is { } form && (!request.IsCall || form._forCalls is not null);

    /// <summary>Does that work. Only one thread at a time may call it.</summary>
    public void Prepare(ApiRequest request)
    {
        SharedBody form = IsCompressedFor(request) ? _gzip ??= new(DeflatedPart.GzipOf(parts)) : this;
        // The answer to another agent's call is one frame.
        if (request.IsCall)
            form._forCalls ??= new(SharedBytes.Of(form.Parts is [var only] ? only.Bytes : form.Bytes.ToArray()), null);
    }

    /// <summary>Answers a request for which it is ready.</summary>
    public ValueTask SendAsync(ApiRequest request)
    {
        SharedBody form = IsCompressedFor(request) ? _gzip! : this;
        if (form != this)
            request.Answer.Set(HeaderNames.ContentEncoding, "gzip");
        return request.IsCall ? request.SendAsItIsAsync(200, ContentTypes.Json, form._forCalls!.Memory)
            : form.Parts is [var only] ? request.SendAsItIsAsync(200, ContentTypes.Json, only.Bytes)
            : request.SendPartsAsync(form.Bytes);
    }

    private static ReadOnlySequence<byte> Chain(BodyPart[] parts)
    {
        if (parts is [var only])
            return new(only.Bytes);
        var first = new Segment(parts[0].Bytes, null);
        Segment last = first;
        for (int i = 1; i < parts.Length; i++)
            last = new Segment(parts[i].Bytes, last);
        return new(first, 0, last, last.Memory.Length);
    }

    private bool IsCompressedFor(ApiRequest request) => request.AcceptsGzip && Bytes.Length >= GzipEncoding.MinBodyBytes;

    private sealed class Segment : ReadOnlySequenceSegment<byte>
    {
        public Segment(ReadOnlyMemory<byte> bytes, Segment? before)
        {
            Memory = bytes;
            if (before is not null)
                (before.Next, RunningIndex) = (this, before.RunningIndex + before.Memory.Length);
        }
    }
}
