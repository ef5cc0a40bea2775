using System.Net;
using System.Net.Sockets;
using Praetor.Api.Config;
using Praetor.Core.Codec;
using Praetor.Runtime.Archives;
using Praetor.Runtime.Processes;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Move.Copy;

/// <summary>
/// Makes the last snapshot of a Consul server that has been killed. Another Consul gets a copy of its log and a <c>peers.json</c>, so it
/// replays the log into a snapshot. Its gossip port is taken, so it then ends by itself, before it has answered any request.
/// </summary>
internal static class SingleServer
{
    /// <summary>A voter that does not exist. The Consul that recovers has no vote, so it adds nothing to the log.</summary>
    private const string Peers = """[{"id": "00000000-0000-0000-0000-000000000001", "address": "127.0.0.1:0"}]""";

    private const string BoltLog = "raft.db";

    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(5);

    /// <summary>Writes an archive with all that the server has logged. Its files are only read.</summary>
    /// <param name="program">Consul's program.</param>
    /// <param name="config">Consul's settings.</param>
    /// <param name="scratch">A directory that is created, or emptied, and deleted at the end.</param>
    /// <param name="archive">Receives the archive, and stays open.</param>
    /// <param name="time">The clock.</param>
    /// <param name="cancellation">Ends the wait for Consul, which has no other limit.</param>
    /// <exception cref="IOException">There is no such snapshot.</exception>
    public static async Task SaveAsync(
        string program, AgentConfig config, string scratch, Stream archive, TimeProvider time, CancellationToken cancellation)
    {
        string original;
        lock (ChildConnections.WorkingDirectory)
            (original, scratch) = (Path.GetFullPath(Path.Join(config.Keys.Text("data_dir"), "raft")), Path.GetFullPath(scratch));
        try
        {
            await Blocking(() => Prepare(original, scratch)).ConfigureAwait(false);
            string snapshot = await RecoverAsync(program, config.Datacenter, scratch, time, cancellation).ConfigureAwait(false);
            await Blocking(() => SnapshotArchive.Pack(snapshot, archive, time.GetUtcNow())).ConfigureAwait(false);
        }
        catch (Exception cause) when (cause is IOException or ChildStartException or UnauthorizedAccessException or SocketException)
        {
            throw new IOException($"cannot make a snapshot from {original}: {cause.Message}", cause);
        }
        finally
        {
            Delete(scratch);
        }

        Task Blocking(Action work) => Task.Factory.StartNew(work, cancellation, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    private static void Prepare(string original, string scratch)
    {
        if (!File.Exists(Path.Join(original, BoltLog)) && !File.Exists(Path.Join(original, "wal", "wal-meta.db")))
            throw new IOException("it holds no log that Consul has written");
        Delete(scratch);
        if (OperatingSystem.IsLinux())
            Directory.CreateDirectory(scratch, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        string raft = Path.Join(scratch, "raft");
        Directory.CreateDirectory(Path.Join(raft, "snapshots"));
        foreach (string file in Directory.EnumerateFiles(original, "*", SearchOption.AllDirectories))
        {
            string name = Path.GetRelativePath(original, file), copy = Path.Join(raft, name);
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            // Consul only reads and deletes old snapshots, so a link will do.
            if (name.StartsWith("snapshots/", StringComparison.Ordinal))
                File.CreateSymbolicLink(copy, file);
            else
                File.Copy(file, copy);
        }

        // Without the first file, Consul deletes the second one unread.
        File.WriteAllText(Path.Join(raft, "peers.info"), "");
        File.WriteAllText(Path.Join(raft, "peers.json"), Peers);
    }

    /// <summary>Returns the directory of the new snapshot.</summary>
    private static async Task<string> RecoverAsync(
        string program, string datacenter, string scratch, TimeProvider time, CancellationToken cancellation)
    {
        string snapshots = Path.Join(scratch, "raft", "snapshots");
        string[] old = Directory.GetDirectories(snapshots);
        using Socket gossip = Listen();
        var command = new ChildCommand([program, "agent", "-server", "-data-dir", scratch, "-datacenter", datacenter,
            "-hcl", Settings(gossip, hasBoltLog: File.Exists(Path.Join(scratch, "raft", BoltLog)))]);
        await using ChildProcess consul = ChildProcess.Start(command);
        using var output = new StreamReader(consul.Output, leaveOpen: true);
        Task<string> printed = output.ReadToEndAsync(cancellation);
        while (true)
        {
            bool hasEnded = printed.IsCompleted;
            // What Consul does after the snapshot would only cost time.
            if (Directory.GetDirectories(snapshots).Except(old).FirstOrDefault(IsComplete) is { } made)
            {
                consul.KillGroup();
                await printed.ConfigureAwait(false);
                return made;
            }

            if (hasEnded)
                throw new IOException($"{program} has not replayed the log: {Reason(await printed.ConfigureAwait(false))}");
            await Task.Delay(s_pause, time, CancellationToken.None).ConfigureAwait(false);
        }

        static bool IsComplete(string snapshot) => !snapshot.EndsWith(".tmp", StringComparison.Ordinal);
    }

    private static string Settings(Socket gossip, bool hasBoltLog)
    {
        using Socket free = Listen();
        var (taken, server) = ((IPEndPoint)gossip.LocalEndPoint!, (IPEndPoint)free.LocalEndPoint!);
        return FormattableString.Invariant($$"""
            node_name = "recovery"
            bind_addr = "{{taken.Address}}"
            ports { server = {{server.Port}}, serf_lan = {{taken.Port}}, serf_wan = -1, http = -1, dns = -1 }
            acl { enabled = true, default_policy = "deny" }
            disable_update_check = true
            log_level = "err"
            {{(hasBoltLog ? "" : "raft_logstore { backend = \"wal\" }")}}
            """);
    }

    private static Socket Listen()
    {
        Socket socket = BoundSocket.Open(new IPEndPoint(GoAddress.Parse(OwnAddresses.Loopback()), 0), SocketType.Stream);
        socket.Listen();
        return socket;
    }

    /// <summary>The text of a crash is not shown, because it may quote an entry of the log.</summary>
    private static string Reason(string printed) => printed.Contains("panic: ", StringComparison.Ordinal)
        ? "it has crashed. Try again while no large values are written"
        : printed.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries).LastOrDefault("it has said nothing");

    private static void Delete(string scratch)
    {
        if (Directory.Exists(scratch))
            Directory.Delete(scratch, recursive: true);
    }
}
