using System.Reflection;
using Praetor.Core.Codec;
using Praetor.Core.State;
using Praetor.Core.State.Sessions;

namespace Praetor.Tests.Shapes;

public class SessionLevelTests
{
    private static readonly byte s_newest = typeof(SessionRecord).GetCustomAttribute<RecordAttribute>()!.Version;

    [Fact]
    public void A_plain_session_needs_no_feature_level() =>
        Assert.Equal(0, SessionRecord.LevelOf(FieldWriter.ToBytes(new SessionRecord { Id = "id", Node = "node" }.Write)));

    [Fact]
    public void The_newest_version_has_a_level_that_a_leader_puts_in_force() =>
        Assert.InRange(SessionRecord.LevelOf([s_newest]), 0, FeatureLevel.Usual);

    [Fact]
    public void A_restore_refuses_a_version_without_a_level() =>
        Assert.Throws<InvalidDataException>(static () => SnapshotReader.LevelOf([(byte)SnapshotTag.Session, (byte)(s_newest + 1)]));
}
