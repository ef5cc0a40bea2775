using System.Text;
using Praetor.Core.Codec;

namespace Praetor.Api.Move;

/// <summary>What a request about the move asks for. Wire format: existing values never change.</summary>
internal enum MoveVerb : byte
{
    Status = 1,
    Start = 2,
    Rehearse = 3,
    Switch = 4,
    Finish = 5,

    /// <summary>Another datacenter asks this one to take part in its attempt.</summary>
    Join = 6,

    /// <summary>Another datacenter asks for the move without its token, and whether its phase is complete.</summary>
    Progress = 7,

    /// <summary>A host asks the frozen survivor for the answer to a held request.</summary>
    Read = 8,

    /// <summary>A server asks another, and not the leader, whether it has a log. Status 200 says so.</summary>
    HasLog = 9,
}

/// <summary>A request about the move, on its way to the leader (move 1).</summary>
/// <param name="Verb">What it asks for.</param>
/// <param name="Token">The caller's token. Secret.</param>
internal sealed partial record MoveRequest([Field(1)] MoveVerb Verb, [Field(2)] string Token = "")
{
    /// <summary>The subjects of obstacles that are not to stop the step.</summary>
    [Field(3)] public string[] GivenUp { get; init; } = [];

    [Field(4)] public bool AcceptsLosses { get; init; }

    /// <summary>How long a rehearsal compares reads.</summary>
    [Field(5)] public TimeSpan Duration { get; init; }

    /// <summary>For <see cref="MoveVerb.Join"/>: the asking datacenter.</summary>
    [Field(6)] public string Decider { get; init; } = "";

    /// <summary>For <see cref="MoveVerb.Join"/>: its attempt.</summary>
    [Field(7)] public long Attempt { get; init; }

    /// <summary>True if a leader has just seen that all clients have moved. Its successor has not heard a silent one.</summary>
    [Field(8)] public bool AreClientsChecked { get; init; }

    /// <summary>How often a server has passed it on.</summary>
    [Field(9)] public byte Hops { get; init; }

    /// <summary>For <see cref="MoveVerb.Read"/>: the path and query.</summary>
    [Field(10, FieldStyle.Appended)] public string Target { get; init; } = "";

    public bool IsRead => Verb is MoveVerb.Status or MoveVerb.Progress or MoveVerb.Read;

    /// <summary>Time for the answer.</summary>
    public TimeSpan Limit =>
        Verb is MoveVerb.Progress or MoveVerb.HasLog ? TimeSpan.FromSeconds(1) : Duration + TimeSpan.FromSeconds(IsRead ? 15 : 1200);

    public bool GivesUp(string name) => GivenUp.Contains(name, StringComparer.OrdinalIgnoreCase);

    [Mapping]
    public static partial MoveRequest Decode(ReadOnlySpan<byte> bytes);

    [Mapping]
    public partial byte[] Encode();

    public override string ToString() => Verb.ToString();

    private void DurationOfEncode(FieldWriter writer) => writer.Int((int)Duration.TotalMilliseconds);

    private static TimeSpan DurationOfDecode(ref FieldReader reader) => TimeSpan.FromMilliseconds(reader.Int32());
}

/// <summary>An HTTP status, with JSON or the text of an error.</summary>
internal sealed record MoveAnswer(int Status, byte[] Body)
{
    public string Text => Encoding.UTF8.GetString(Body);

    public static MoveAnswer Error(int status, string text) => new(status, Encoding.UTF8.GetBytes(text));

    public static MoveAnswer Decode(ReadOnlyMemory<byte> bytes)
    {
        var from = new FieldReader(bytes.Span);
        return new MoveAnswer(from.Int32(), from.TakeRest().ToArray());
    }

    public byte[] Encode() => FieldWriter.ToBytes(to =>
    {
        to.Int(Status);
        to.Raw(Body);
    });
}

/// <summary>A step of the move is not possible now. The text says why, and what to do.</summary>
internal sealed class MoveRefusedException(string message) : Exception(message);
