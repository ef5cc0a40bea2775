using Praetor.Core.Codec;
using Praetor.Core.Ports;
using Praetor.Core.State.Move;

namespace Praetor.Api.Move;

/// <summary>What a host tells the leader. The answer waits for a revision above <paramref name="Known"/>.</summary>
/// <param name="Node">Its name.</param>
/// <param name="Id">Its node id.</param>
/// <param name="Token">A client's agent token, which must be allowed to write its node. Secret.</param>
/// <param name="Known">The revision that it has stored.</param>
/// <param name="Done">The revision that it has carried out.</param>
/// <param name="Counts">Its counts of the last rehearsal, once; otherwise empty.</param>
internal sealed partial record HostReport(
    [Field(1)] string Node, [Field(2)] string Id, [Field(3)] string Token, [Field(4)] long Known, [Field(5)] long Done,
    [Field(6)] byte[] Counts)
{
    /// <summary>The revision in a server's own copy; 0 on a client.</summary>
    [Field(7)] public long? Applied { get; init; }

    /// <summary>What its last check has found.</summary>
    [Field(8)] public Objection[] Objections { get; init; } = [];

    /// <summary>True if it has failed to store the last revision. It then confirms none, so its objections count for each.</summary>
    [Field(9)] public bool IsStuck { get; init; }

    /// <summary>Returns a few short objections, those first that cannot be given up.</summary>
    public static Objection[] Bounded(IReadOnlyList<Objection> all) =>
    [
        .. all.Where(static each => !each.CanGiveUp).Union(all).Take(5).Select(static each =>
            each with { Text = each.Text[..Math.Min(each.Text.Length, 500)], Remedy = each.Remedy[..Math.Min(each.Remedy.Length, 300)] }),
    ];

    /// <summary>The longest wait of an answer. During an attempt it is short, so that a host soon leaves a leader that has hung.</summary>
    public static TimeSpan WaitIn(MoveState? move) => TimeSpan.FromSeconds(move is { IsSwitching: true } ? 1 : 10);

    [Mapping]
    public static partial HostReport Decode(ReadOnlySpan<byte> bytes);

    [Mapping]
    public partial byte[] Encode();

    public override string ToString() => Node;
}

/// <summary>A check of a host, as the catalog has it.</summary>
internal sealed record SeededCheck(string CheckId, string Status, string Output);

/// <summary>A server's answer to a <see cref="HostReport"/>.</summary>
/// <param name="Move">Its move. Only servers get the token. Null before the start.</param>
/// <param name="Leader">Where the next report goes; null if this server leads, or knows no leader.</param>
internal sealed record HostOrder(MoveState? Move, ServerAddress? Leader)
{
    /// <summary>True if the leader has noted the report.</summary>
    public bool IsNoted { get; init; }

    /// <summary>Why the report was refused; empty if it was not.</summary>
    public string Refusal { get; init; } = "";

    /// <summary>The number of hosts that report.</summary>
    public int Hosts { get; init; }

    /// <summary>With the switch: the host's checks, of which Consul keeps no current status on disk.</summary>
    public SeededCheck[] Checks { get; init; } = [];

    public static HostOrder Decode(ReadOnlySpan<byte> bytes)
    {
        var from = new FieldReader(bytes);
        MoveState? move = from.Bool() ? MoveState.Read(ref from) : null;
        return new HostOrder(move, from.Bool() ? new ServerAddress(from.Text(), from.Text()) : null)
        {
            IsNoted = from.Bool(),
            Refusal = from.Text(),
            Hosts = from.Int32(),
            Checks = from.List(3, static (ref each) => new SeededCheck(each.Text(), each.Text(), each.Text())) ?? [],
        };
    }

    public byte[] Encode() => FieldWriter.ToBytes(to =>
    {
        to.Bool(Move is not null);
        Move?.Write(to);
        to.Bool(Leader is not null);
        if (Leader is { } leader)
        {
            to.Text(leader.Id);
            to.Text(leader.Address);
        }

        to.Bool(IsNoted);
        to.Text(Refusal);
        to.Int(Hosts);
        to.List(Checks, static (writer, check) =>
        {
            writer.Text(check.CheckId);
            writer.Text(check.Status);
            writer.Text(check.Output);
        });
    });
}
