using System.Globalization;
using Praetor.Core.Codec;

namespace Praetor.Runtime.Events;

/// <summary>A user event (http-core 8.1).</summary>
[Record(Version = 1)]
public sealed partial record UserEvent
{
    /// <summary>Prefix of user events in the pool; internal events have other names (gossip-raft 3).</summary>
    public const string PoolPrefix = "consul:event:";

    /// <summary>UUID.</summary>
    [Field(1)] public required string Id { get; init; }

    /// <summary>Name.</summary>
    [Field(2)] public required string Name { get; init; }

    /// <summary>Data from the sender. Optional.</summary>
    [Field(3)] public ReadOnlyMemory<byte> Payload { get; init; }

    /// <summary>Regular expression for node names; empty for all.</summary>
    [Field(4)] public string NodeFilter { get; init; } = "";

    /// <summary>Regular expression for service ids; empty for all.</summary>
    [Field(5)] public string ServiceFilter { get; init; } = "";

    /// <summary>Regular expression for tags of such a service; empty for all.</summary>
    [Field(6)] public string TagFilter { get; init; } = "";

    /// <summary>Logical time; 0 before the event is sent.</summary>
    [Field(FieldStyle.Unstored)] public ulong Time { get; init; }

    /// <summary>Index for blocking queries, computed from both halves of the id. Not monotonic.</summary>
    public ulong Index
    {
        get
        {
            string digits = Id.Replace("-", "", StringComparison.Ordinal);
            return digits.Length == 32
                && ulong.TryParse(digits.AsSpan(0, 16), NumberStyles.HexNumber, CultureInfo.InvariantCulture, out ulong upper)
                && ulong.TryParse(digits.AsSpan(16), NumberStyles.HexNumber, CultureInfo.InvariantCulture, out ulong lower)
                ? upper ^ lower
                : 1;
        }
    }

    /// <summary>Encodes everything except the time.</summary>
    [Mapping]
    public partial byte[] Encode();

    /// <summary>Decodes the output of <see cref="Encode"/>; null for other data.</summary>
    public static UserEvent? TryDecode(ReadOnlySpan<byte> payload, ulong time)
    {
        try
        {
            return Read(payload) with { Time = time };
        }
        catch (InvalidDataException)
        {
            return null;
        }
    }

    [Mapping]
    private static partial UserEvent Read(ReadOnlySpan<byte> payload);
}
