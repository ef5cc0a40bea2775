using Praetor.Core.Codec;

namespace Praetor.Core.State.Deduplication;

/// <summary>Results of forwarded writes in snapshots.</summary>
internal sealed class ForwardedSnapshot : ISnapshotTable
{
    public string Name => "forwarded-writes";

    public IReadOnlyList<SnapshotRecord> Records { get; } =
    [
        new(SnapshotTag.ForwardingOrigin, static (ref from, state) => state.Forwarded.RestoreOrigin(from.Bytes().ToArray(), new ForwardingOrigin(from.Int(), from.Int()))),
        new(SnapshotTag.ForwardedResult, static (ref from, state) => state.Forwarded.RestoreResult(
            from.Bytes().ToArray(),
            new CommandResult(from.Index(), (CommandOutcome)from.Byte(), from.OptionalText(), from.AtEnd ? null : from.Bytes().ToArray()))),
    ];

    public void Write(StateRoot root, SnapshotWriter to) => Write(root, to, hasTexts: true);

    /// <summary>A result has the words of the release that applied its command. After an upgrade, that differs between servers.</summary>
    public void WriteCompared(StateRoot root, SnapshotWriter to) => Write(root, to, hasTexts: false);

    private static void Write(StateRoot root, SnapshotWriter to, bool hasTexts)
    {
        foreach ((ReadOnlyMemory<byte> origin, ForwardingOrigin known) in root.Forwarded.Origins.Scan([]))
        {
            FieldWriter record = to.Begin(SnapshotTag.ForwardingOrigin);
            record.Bytes(origin.Span);
            record.Int(known.Settled);
            record.Int(known.LastIndex);
        }

        foreach ((ReadOnlyMemory<byte> key, CommandResult result) in root.Forwarded.Results.Scan([]))
        {
            FieldWriter record = to.Begin(SnapshotTag.ForwardedResult);
            record.Bytes(key.Span);
            record.Int(result.Index);
            record.Byte((byte)result.Outcome);
            if (!hasTexts)
                continue;
            record.OptionalText(result.Refusal);
            if (result.Payload is { } payload)
                record.Bytes(payload);
        }
    }
}
