using Microsoft.Win32.SafeHandles;
using Praetor.Api.Config.Sources;
using Praetor.Api.Move;
using Praetor.Core.Codec;
using Praetor.Core.State.Move;
using Praetor.Runtime.Agent.Store;
using Praetor.Storage;

namespace Praetor.Api.Hosting.Move;

/// <summary>The files of a move in a data directory (move 6). All calls block, and throw what the disk does.</summary>
/// <param name="data">The directory that Consul uses.</param>
internal sealed class MoveFiles(string data)
{
    private const string SetAside = "consul-before-move";
    private const string IdName = "node-id";
    private const string PeersName = "peers.json";
    private const string TokensName = "acl-tokens.json";
    private const int BlockBytes = 4096, SpareBytes = 256 * 1024;
    private const byte Version = 1;

    private static readonly string[] s_secrets = [TokensName, "serf/local.keyring", "serf/remote.keyring"];

    private static readonly string[] s_registrations = ["services", "checks"];

    /// <summary>What Consul writes in its Raft directory, unlike an operator or an editor.</summary>
    private static readonly string[] s_ofConsulsRaft = ["raft.db", "wal-meta.db", "*.wal", "state.bin"];

    private static readonly string[] s_ofConsul =
        ["raft", "serf", "services", "checks", "proxy", IdName, TokensName, "checkpoint-signature", "server_metadata.json"];

    /// <summary>The directory of Praetor's agent.</summary>
    public string Own { get; } = Path.Join(data, OwnDirectory.OfMove);

    /// <summary>True if Praetor has taken Consul's files over.</summary>
    public bool HasTakenOver => data.Length > 0 && File.Exists(Mark);

    private string Mark => Path.Join(Own, OwnDirectory.SwitchedMark);

    private string Listed => Path.Join(Own, "listed-checks");

    private string Revision => Path.Join(Own, "revision");

    /// <summary>Returns the last revision that this host has stored; null if there is none.</summary>
    /// <exception cref="AgentStartException">It cannot be read.</exception>
    public MoveState? Load()
    {
        try
        {
            if (data.Length == 0 || !File.Exists(Revision))
                return null;
            var from = new FieldReader(File.ReadAllBytes(Revision));
            from.Version(Version);
            return MoveState.Read(ref from);
        }
        catch (Exception cause) when (cause is IOException or InvalidDataException or UnauthorizedAccessException)
        {
            throw new AgentStartException($"cannot read {Revision}: {cause.Message}. It says whether Consul may run."
                + " Delete it if this is no server, or `praetor move status` on another host shows the phase copying", cause);
        }
    }

    public void Store(MoveState move) => DurableFile.Replace(Revision, FieldWriter.ToBytes(to =>
    {
        to.Byte(Version);
        (move with { Token = "" }).Write(to);
    }));

    /// <summary>Returns the id that <see cref="Prepare"/> has stored; empty if there is none.</summary>
    public string StoredNodeId() => data.Length > 0 ? TextOf(Path.Join(Own, IdName)) : "";

    /// <summary>Copies Consul's id and secrets for an agent, and returns the id. Empty if Consul has not made one yet.</summary>
    public string Prepare(string configuredId)
    {
        string id = (configuredId.Length > 0 ? configuredId : TextOf(Path.Join(data, IdName))).ToLowerInvariant();
        if (id.Length > 0)
            DurableFile.Replace(Path.Join(Own, IdName), System.Text.Encoding.ASCII.GetBytes(id));
        CopySecrets();
        return id;
    }

    /// <summary>Copies Consul's stored tokens. False if they are not new, or if the disk fails.</summary>
    public bool TryCopyNewTokens()
    {
        try
        {
            return ReplaceIfOther(Path.Join(Own, TokensName), BytesOf(Path.Join(data, TokensName)));
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    /// <summary>Keeps for <see cref="TakeOver"/> what Consul has only in memory.</summary>
    public void Note(ListedChecks checks) => ReplaceIfOther(Listed, checks.Encode());

    /// <summary>Writes and deletes as much as <see cref="TakeOver"/> needs: each registration, and a status for it.</summary>
    public void TryRoom()
    {
        string trial = Path.Join(Own, "room");
        DurableFile.Replace(trial, new byte[SpareBytes + ConsulRegistrations.SizeOf(data, 2 * BlockBytes)], isSynced: false);
        File.Delete(trial);
    }

    /// <summary>Copies what the agent needs of a Consul that has ended. Requests wait meanwhile, so <see cref="Seal"/> syncs it.</summary>
    public void TakeOver(SeededCheck[] checks, DateTimeOffset now)
    {
        CopySecrets();
        ConsulRegistrations.Copy(data, Own, isSynced: false, ListedChecks.Decode(BytesOf(Listed)));
        foreach (SeededCheck check in checks)
            ConsulRegistrations.Seed(Own, check.CheckId, check.Status, check.Output, now.AddMinutes(1));
    }

    /// <summary>Makes the copy durable. Without the mark that follows, it begins again at the next start.</summary>
    public void Seal()
    {
        foreach (string folder in Array.FindAll([.. s_registrations.Select(name => Path.Join(Own, name))], Directory.Exists))
        {
            foreach (string path in Directory.GetFiles(folder))
                SyncUnlessGone(path);
            DurableFile.SyncDirectory(folder);
        }

        DurableFile.Replace(Mark, []);
    }

    /// <summary>Deletes a server's copy, all at once. Its agent must not run.</summary>
    public void DiscardCopy()
    {
        string discarded = Path.Join(Own, "discarded");
        DurableFile.CreateDirectory(discarded);
        Directory.Move(Path.Join(Own, "raft"), Path.Join(discarded, $"{Guid.NewGuid():N}"));
        DurableFile.SyncDirectory(Own);
        Directory.Delete(discarded, recursive: true);
    }

    /// <summary>Moves Consul's files into a folder, where no Consul that is started by mistake finds them.</summary>
    public void SetConsulAside()
    {
        foreach (string name in Array.FindAll(s_ofConsul, name => Path.Exists(Path.Join(data, name))))
        {
            DurableFile.CreateDirectory(Path.Join(data, SetAside));
            string target = Path.Join(data, SetAside, name);
            Directory.Move(Path.Join(data, name), Path.Exists(target) ? $"{target}.{Guid.NewGuid():N}" : target);
        }
    }

    /// <summary>True from the switch until Consul's files are set aside.</summary>
    public bool IsUnfinished =>
        HasTakenOver && Load() is { IsCopy: false } move && (move.Phase != MovePhase.Finished || Path.Exists(Path.Join(data, "serf")));

    /// <summary>Refuses to start without Consul before the switch, and where Consul may have taken writes after it.</summary>
    /// <exception cref="AgentStartException">It is refused.</exception>
    public void RefuseOrdinaryStart()
    {
        if (Load() is not null && !HasTakenOver)
        {
            throw new AgentStartException($"this host is in a move from Consul, and has not switched. Set {ChildPlan.Variable} to Consul's"
                + $" program again, or install Consul. If the move is given up, delete {Own}");
        }

        if (HasTakenOver && NewerRaftFile() is { } newer)
        {
            throw new AgentStartException($"Consul has run here after the switch to Praetor ({newer}). If Praetor has stayed the"
                + $" authority, run `touch {Mark}`. If a majority of the servers has gone back to Consul, move {Own} to another"
                + " place on all hosts, and move again. Keep that folder: it may be the only copy of all changes since the switch");
        }
    }

    /// <summary>
    /// After the finish, gives operators the paths of an ordinary agent that they read or write: the node id, and the directory for
    /// <c>peers.json</c>. These are no links, because the way back moves Consul's files over a file and an empty directory only.
    /// </summary>
    public void OfferUsualPaths()
    {
        if (!HasTakenOver || IsUnfinished || !Directory.Exists(Path.Join(data, SetAside)))
            return;
        if (!File.Exists(Path.Join(data, IdName)))
            ReplaceIfOther(Path.Join(data, IdName), BytesOf(Path.Join(Own, IdName)));
        if (Directory.Exists(Path.Join(Own, "raft")))
            DurableFile.CreateDirectory(Path.Join(data, "raft"));
    }

    /// <summary>Lets a switched host start as an ordinary one: it takes a <c>peers.json</c> from the usual place.</summary>
    /// <exception cref="AgentStartException">That file cannot be moved.</exception>
    public void PrepareOrdinaryStart()
    {
        string peers = Path.Join(data, "raft", PeersName), ownRaft = Path.Join(Own, "raft");
        try
        {
            // An older file was meant for Consul.
            if (HasTakenOver && Directory.Exists(ownRaft) && File.GetLastWriteTimeUtc(peers) > File.GetLastWriteTimeUtc(Mark))
                File.Move(peers, Path.Join(ownRaft, PeersName), overwrite: true);
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            throw new AgentStartException($"cannot move {peers} to {ownRaft}: {cause.Message} Move it there yourself", cause);
        }
    }

    private string? NewerRaftFile()
    {
        (var raft, DateTime switched) = (new DirectoryInfo(Path.Join(data, "raft")), File.GetLastWriteTimeUtc(Mark));
        return !raft.Exists ? null : s_ofConsulsRaft.SelectMany(pattern => raft.EnumerateFiles(pattern, SearchOption.AllDirectories))
            .FirstOrDefault(file => file.LastWriteTimeUtc > switched)?.FullName;
    }

    private static void SyncUnlessGone(string path)
    {
        try
        {
            using SafeFileHandle file = File.OpenHandle(path, share: FileShare.ReadWrite | FileShare.Delete);
            DurableFile.Sync(file, path);
        }
        catch (IOException) when (!File.Exists(path) || path.EndsWith(".tmp", StringComparison.Ordinal))
        {
            // The agent runs already, and is changing it.
        }
    }

    private static bool ReplaceIfOther(string path, byte[] content)
    {
        bool isOther = content.Length > 0 && !content.AsSpan().SequenceEqual(BytesOf(path));
        if (isOther)
            DurableFile.Replace(path, content);
        return isOther;
    }

    private static byte[] BytesOf(string path) => File.Exists(path) ? File.ReadAllBytes(path) : [];

    private static string TextOf(string path) => File.Exists(path) ? File.ReadAllText(path).Trim() : "";

    /// <summary>The stored tokens and gossip keys may be newer than those of the configuration.</summary>
    private void CopySecrets()
    {
        foreach (string name in s_secrets)
            ReplaceIfOther(Path.Join(Own, name), BytesOf(Path.Join(data, name)));
    }
}
