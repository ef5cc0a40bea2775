using System.Buffers;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Storage.Log;
using Praetor.Storage.Snapshots;
using Praetor.Transport.Compression;

namespace Praetor.Tests.Upgrade;

/// <summary>The recording of the previous release has every kind of object of that release. If not, record.py must write more.</summary>
public sealed class RecordedKindsTests : IDisposable
{
    private static readonly string[] s_servers = ["primary", "secondary", "young", "peer", "moved/praetor-move"];

    private readonly Recording _recording = new(Recording.Previous);

    public void Dispose() => _recording.Dispose();

    [Fact]
    public void The_snapshots_have_every_kind_of_record()
    {
        HashSet<SnapshotTag> found = [];
        foreach (string server in s_servers)
        {
            using ISnapshotSource? snapshot = SnapshotOf(server);
            if (snapshot is null)
                continue;
            byte[] buffer = ArrayPool<byte>.Shared.Rent(1024);
            while (SnapshotReader.ReadRecord(snapshot.Body, ref buffer) is var record && !SnapshotReader.IsEnd(record))
                found.Add((SnapshotTag)record[0]);
        }

        int level = _recording.FeatureLevel;
        IEnumerable<SnapshotRecord> known = StateRegistry.Tables.SelectMany(static table => table.Records);
        Assert.Empty(known.Where(record => record.Level <= level).Select(static record => record.Tag).Except(found));
    }

    [Fact]
    public void The_logs_behind_the_snapshots_have_every_kind_of_command()
    {
        // A leader writes these only after ten minutes to an hour.
        CommandKind[] late = [CommandKind.KvReapTombstones, CommandKind.RestoreAbandon, CommandKind.FederationStateDelete];
        HashSet<CommandKind> found = [.. late];
        foreach (ReadOnlyMemory<byte> command in s_servers.SelectMany(CommandsOf))
            found.UnionWith([(CommandKind)command.Span[0], CommandTable.KindOf(command.Span)]);

        int level = _recording.FeatureLevel;
        Assert.Empty(Enum.GetValues<CommandKind>().Where(kind => CommandTable.LevelOf(kind) <= level).Except(found));
    }

    [Fact]
    public void The_answers_have_every_kind_of_config_entry_that_can_be_stored()
    {
        IEnumerable<string> found = _recording.AnswersOf("primary").Select(static read => read.Name.Split('/'))
            .Where(static parts => parts[0] == "config").Select(static parts => parts[1]);

        Assert.Equal(["sameness-group"], EntryKinds.All.Select(static kind => kind.Name).Except(found));
    }

    private ISnapshotSource? SnapshotOf(string server) =>
        new FileSnapshotStore(_recording.PathOf(server, "raft", "snapshots"), new Lz4StreamCompression(), NullLogger.Instance).OpenLatest();

    private List<ReadOnlyMemory<byte>> CommandsOf(string server)
    {
        using ISnapshotSource? snapshot = SnapshotOf(server);
        using var log = WriteAheadLog.Open(_recording.PathOf(server, "raft", "wal"), new WriteAheadLogOptions(), NullLogger.Instance);
        return [.. log.Read((snapshot?.Meta.Index ?? 0) + 1, maxBytes: 16 << 20)
            .Where(static entry => entry.Kind == LogEntryKind.Command).Select(static entry => entry.Payload)];
    }
}
