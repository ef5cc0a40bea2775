using Praetor.Transport.Framing;

namespace Praetor.Tests.Transport;

/// <summary>Reads the frames of a connection for calls, on which a long frame arrives in pieces.</summary>
internal sealed class WholeFrames(Stream from)
{
    private FrameHeader _long;
    private long _missingBytes;

    /// <summary>Returns the type of the next frame that is complete.</summary>
    public async Task<FrameType> NextAsync()
    {
        while (true)
        {
            (FrameHeader header, byte[] body) = (await Wire.ReadFrameAsync(from))!.Value;
            if (header.Type != FrameType.Piece)
                return header.Type;
            if (_missingBytes == 0)
            {
                Assert.True(FrameHeader.TryRead(body, out _long));
                _missingBytes = FrameHeader.SizeBytes + _long.Length;
            }

            _missingBytes -= body.Length;
            if (_missingBytes == 0)
                return _long.Type;
        }
    }
}
