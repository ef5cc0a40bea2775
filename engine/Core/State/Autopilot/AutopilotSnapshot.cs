namespace Praetor.Core.State.Autopilot;

/// <summary>The autopilot settings in snapshots.</summary>
internal sealed class AutopilotSnapshot : ISnapshotTable
{
    public string Name => "autopilot";

    public IReadOnlyList<SnapshotRecord> Records { get; } =
    [
        new(SnapshotTag.Autopilot, static (ref from, state) => state.Root = state.Root with { Autopilot = AutopilotConfig.Read(ref from) }, "Autopilot"),
    ];

    public void Write(StateRoot root, SnapshotWriter to) => root.Autopilot?.Write(to.Begin(SnapshotTag.Autopilot));
}
