using Praetor.Core;
using Praetor.Core.Codec;
using Praetor.Core.State;

namespace Praetor.Runtime.Server;

/// <summary>Error codes in answers between servers. Wire format: existing values never change.</summary>
internal enum ServerError : byte
{
    /// <summary>Another error; the text describes it.</summary>
    Other = 0,

    /// <summary>This server does not lead. Nothing was written.</summary>
    NotLeader = 1,

    /// <summary>Too many writes are queued. Nothing was written.</summary>
    Overloaded = 2,

    /// <summary>Leadership was lost. The write may or may not be applied.</summary>
    LeadershipLost = 3,
}

/// <summary>Wire format of <see cref="CommandResult"/>.</summary>
internal static class ResultCodec
{
    public static byte[] Encode(CommandResult result)
    {
        using var buffer = new CommandBuffer(64);
        var writer = new FieldWriter(buffer);
        writer.Int(result.Index);
        writer.Byte((byte)result.Outcome);
        writer.OptionalText(result.Refusal);
        if ((result.LongOutcome?.Encode() ?? result.Payload) is { } payload)
            writer.Bytes(payload);
        return buffer.Span.ToArray();
    }

    /// <summary>Reads what <see cref="Encode"/> wrote.</summary>
    /// <exception cref="InvalidDataException">The bytes are malformed.</exception>
    public static CommandResult Decode(ReadOnlySpan<byte> bytes)
    {
        var reader = new FieldReader(bytes);
        var result = new CommandResult(
            reader.Int(), (CommandOutcome)reader.Byte(), reader.OptionalText(), reader.AtEnd ? null : reader.Bytes().ToArray());
        return result.Refusal is null ? result : result with { Kind = RequestFailure.OfWire(result.Refusal).Kind };
    }
}
