using Praetor.Core.Codec;
using Praetor.Core.Comparison;
using Praetor.Core.Consensus;
using Praetor.Core.Memory;

namespace Praetor.Core.Doctor;

/// <summary>A server's answer to the doctor. Its place in consensus needs no right, as in <c>/v1/status</c>. Immutable.</summary>
/// <param name="LeaderId">The leader that it knows; empty without one.</param>
/// <param name="Term">Its term.</param>
/// <param name="LastIndex">End of its log.</param>
/// <param name="Peers">Its Raft configuration.</param>
/// <param name="Unheard">Ids of the peers that have sent it nothing lately. Only a leader hears from all.</param>
public sealed partial record ServerReport([Field(1)] string LeaderId, [Field(2)] long Term, [Field(3)] long LastIndex,
    [Field(4)] IReadOnlyList<ServerMember> Peers, [Field(5)] IReadOnlyList<string> Unheard)
{
    /// <summary>Why it refuses the token; empty if it accepts it, or cannot tell.</summary>
    [Field(6)] public string Refusal { get; init; } = "";

    /// <summary>Null unless it has accepted the token.</summary>
    [Field(7)] public AgentFacts? Facts { get; init; }

    /// <summary>Its faults, and on a leader those of the followers.</summary>
    [Field(8)] public IReadOnlyList<FaultReport> Faults { get; init; } = [];

    /// <summary>What it has lately found on its disk. None unless it has accepted the token.</summary>
    [Field(9)] public DiskDamage Damage { get; init; }

    /// <summary>A move from Consul has switched, and is not finished. False unless it has accepted the token.</summary>
    [Field(10)] public bool AwaitsFinish { get; init; }

    /// <summary>Autopilot's MinQuorum; 0 if it is not set, or the token was not accepted.</summary>
    [Field(FieldStyle.Unstored)] public int MinQuorum { get; init; }

    /// <summary>How its state relates to the others. Null unless it has accepted the token.</summary>
    [Field(FieldStyle.Unstored)] public Standing? Standing { get; init; }

    /// <summary>Its client agents. None unless it has accepted the token.</summary>
    [Field(FieldStyle.Unstored)] public ClientContacts Clients { get; init; } = ClientContacts.None;

    /// <summary>Encodes it for another agent.</summary>
    public byte[] Encode() => FieldWriter.ToBytes(writer =>
    {
        Write(writer);
        writer.TextList(Facts?.Notes ?? []);
        writer.List(Facts?.Symptoms ?? [], static (to, symptom) =>
        {
            to.Byte((byte)symptom.Kind);
            to.Text(symptom.Node);
            to.Text(symptom.Detail);
        });
        writer.Int(MinQuorum);
        writer.Int(Facts?.PauseMs ?? 0);
        writer.Int(Facts?.ElectionTimeoutMs ?? 0);
        (Facts?.Holdup ?? default).Write(writer);
        writer.Bytes(Standing?.Encode() ?? []);
        writer.Byte(AccountKinds.CodeOf(Facts?.LargestAccount ?? default));
        writer.Int(Facts?.LargestAccountBytes ?? 0);
        Clients.Write(writer);
    });

    /// <summary>Reads what <see cref="Encode"/> wrote. Later releases may append fields.</summary>
    /// <exception cref="InvalidDataException">It is malformed.</exception>
    public static ServerReport Decode(ReadOnlySpan<byte> bytes)
    {
        var reader = new FieldReader(bytes);
        ServerReport report = Read(ref reader);
        if (report.Facts is not { } facts)
            return report;
        facts = facts with { Notes = reader.TextList() ?? [], Symptoms = reader.List(3, ReadSymptom) ?? [] };
        int minQuorum = reader.Int32();
        facts = facts with { PauseMs = reader.Int(), ElectionTimeoutMs = reader.Int(), Holdup = Holdup.Read(ref reader) };
        ReadOnlySpan<byte> standing = reader.Bytes();
        return report with
        {
            Facts = facts with { LargestAccount = AccountKinds.OfCode(reader.Byte()), LargestAccountBytes = reader.Int() },
            MinQuorum = minQuorum,
            Standing = standing.IsEmpty ? null : Standing.Decode(standing),
            Clients = ClientContacts.Read(ref reader),
        };
    }

    private static Symptom ReadSymptom(ref FieldReader reader) => new((SymptomKind)reader.Byte(), reader.Text(), reader.Text());

    [Mapping]
    private partial void Write(FieldWriter writer);

    [Mapping]
    private static partial ServerReport Read(ref FieldReader reader);
}
