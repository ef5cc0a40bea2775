using Praetor.Core.Codec;

namespace Praetor.Core.State.Sessions;

/// <summary>Sessions and lock-delays in snapshots.</summary>
internal sealed class SessionSnapshot : ISnapshotTable
{
    public string Name => "sessions";

    public IReadOnlyList<SnapshotRecord> Records { get; } =
    [
        new(SnapshotTag.Session, static (ref from, state) => state.Sessions.Restore(SessionRecord.Read(ref from)), "Session"),
        new(SnapshotTag.LockDelay, static (ref from, state) => state.Sessions.RestoreDelay(from.Bytes().ToArray(), new LockDelay(from.Index(), from.Int())), "Session"),
        new(SnapshotTag.SessionsIndex, static (ref from, state) => state.Sessions.RestoreIndex(from.Index())),
    ];

    public void Write(StateRoot root, SnapshotWriter to)
    {
        foreach (SessionRecord session in root.Sessions.All())
            session.Write(to.Begin(SnapshotTag.Session));
        foreach ((ReadOnlyMemory<byte> key, LockDelay delay) in root.Sessions.Delays.Scan([]))
        {
            FieldWriter record = to.Begin(SnapshotTag.LockDelay);
            record.Bytes(key.Span);
            record.Int(delay.Index);
            record.Int(delay.DelayNs);
        }

        to.Begin(SnapshotTag.SessionsIndex).Int(root.Sessions.Index);
    }
}
