using Microsoft.Extensions.Logging;
using Praetor.Api.Config;
using Praetor.Api.Config.Sources;
using Praetor.Api.Hosting.Data;
using Praetor.Core;
using Praetor.Runtime.Server;
using Praetor.Runtime.Telemetry;
using Praetor.Storage.Heap;
using Praetor.Storage.Log;
using Praetor.Storage.Snapshots;
using Praetor.Transport.Compression;

namespace Praetor.Api.Hosting.Server;

/// <summary>The stores of a server: files in the data directory, or only memory with -dev.</summary>
internal static class AgentStores
{
    /// <summary>Opens the configured stores until the agent stops. If a broken disk blocks the state, the agent fails.</summary>
    /// <exception cref="AgentStartException">The directory is unusable or its content is damaged. The message names the file.</exception>
    public static ServerStores Open(AgentContext context, StartProgress progress)
    {
        string? directory = DirectoryOf(context.Config);
        try
        {
            ServerStores stores = directory is null
                ? new ServerStores(new MemoryLog(), new MemoryRecordHeap(), new MemorySnapshotStore(context.Memory.IsBelowLimit))
                : OpenFiles(directory, context, progress);
            context.Keep(stores.Heap);
            context.Keep(stores.Log);
            return stores with { Rows = FasterRowHeap.SettingsFor(HostShape.Current.MemoryBytes, context.Memory) };
        }
        catch (Exception cause) when (cause is IOException or InvalidDataException or UnauthorizedAccessException)
        {
            throw new AgentStartException(WithRemedy(cause, context.Config), cause);
        }
    }

    /// <summary>Returns the message of a failure. If files of Raft are damaged or missing, it adds the way out.</summary>
    public static string WithRemedy(Exception cause, AgentConfig config) =>
        cause is not InvalidDataException || DirectoryOf(config) is not { } directory ? cause.Message
        : $"{cause.Message}. If the other servers have a leader, move {directory} away and start this server without bootstrap: it "
            + "votes only after the leader has caught it up. If they have none, bring them back first. If this is the only server, "
            + "move that directory away, start, and restore a backup (runbooks/lost-disk.md)";

    /// <summary>Returns the directory of the server's files; null if it keeps everything in memory.</summary>
    public static string? DirectoryOf(AgentConfig config)
    {
        if (config.DevMode || config.DataDirectory.Length == 0)
            return null;
        return OwnDirectory.IsOfMove(config)
            ? Path.Join(config.DataDirectory, "raft")
            : DataMigrations.RaftDirectoryOf(config.Keys.Text("data_dir"));
    }

    private static ServerStores OpenFiles(string directory, AgentContext context, StartProgress progress)
    {
        ILogger logger = context.LogOf("agent.server.storage");
        Action<IOException> onStuck = context.Fail;
        var snapshots = new FileSnapshotStore(Path.Combine(directory, "snapshots"), new Lz4StreamCompression(), logger);
        WriteAheadLog log = WriteAheadLog.Open(Path.Combine(directory, "wal"), new WriteAheadLogOptions(), logger, progress.VerifiedLog);
        try
        {
            // The log is locked, so no other process uses the directory, and the scratch file may be replaced.
            RecordHeapOptions options = RecordHeapOptions.For(HostShape.Current.MemoryBytes) with { Memory = context.Memory };
            var alarm = new StateAlarm();
            var heap = FasterRecordHeap.Open(Path.Combine(directory, "heap"), options, logger, onStuck + alarm.Raise);
            var aside = new FileAsideStore(Path.Combine(directory, "comparison"));
            return new ServerStores(log, heap, snapshots) { Alarm = alarm, Aside = aside };
        }
        catch
        {
            log.Dispose();
            throw;
        }
    }
}
