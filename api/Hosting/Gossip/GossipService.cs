using System.Net;
using Microsoft.Extensions.Logging;
using Praetor.Api.Config;
using Praetor.Api.Hosting.Doctor;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Core.Gossip;
using Praetor.Core.Ports;
using Praetor.Runtime.Gossip;
using Praetor.Transport.Gossip;

namespace Praetor.Api.Hosting.Gossip;

/// <summary>One gossip pool of this agent with its port, its key ring and the file of known members.</summary>
internal sealed class GossipService : IAsyncDisposable
{
    private readonly DutyState _storing = new("keyring file");
    private readonly AgentContext _context;
    private readonly ILogger _log;
    private readonly KeyRing _ring = new();
    private readonly MemberSnapshotFile? _known;
    private readonly SavedKeyRing? _saved;
    private bool _isUntried;
    private GossipPort? _port;
    private IPackets? _detour;
    private Action? _started;

    /// <summary>Creates the pool, which has no port before <see cref="Bind"/>, and sends nothing before <see cref="Start"/>.</summary>
    public GossipService(AgentContext context, PoolKind kind, Member self, GossipMeters meters)
    {
        (AgentConfig config, TimeProvider time) = (context.Config, context.Time);
        (_context, _log) = (context, context.LogOf($"agent.serf.{NameOf(kind)}"));
        bool hasRun = false;
        if (!config.DevMode && config.DataDirectory.Length > 0)
        {
            string path = Path.Join(config.DataDirectory, "serf", kind == PoolKind.Lan ? "local.snapshot" : "remote.snapshot");
            hasRun = File.Exists(path);
            _known = new MemberSnapshotFile(path, self.Name, () => Loop!.Members, time, _log);
            Remembered = MemberSnapshotFile.Load(path, config.Cluster.RejoinAfterLeave, _log);
        }

        // The incarnation must be higher than in the previous run, so use the wall clock. If it is wrong, one refutation corrects it.
        var identity = new GossipIdentity
        {
            Pool = kind,
            Name = self.Name,
            EndPoint = new IPEndPoint(GoAddress.Parse(self.Addr), self.Port),
            Tags = self.Tags,
            AllowedNetworks = kind == PoolKind.Lan ? config.Cluster.AllowedLan : config.Cluster.AllowedWan,
            IsBlank = !config.Server && !hasRun && !NamesSeeds(config),
            FirstIncarnation = Math.Max(1, time.GetUtcNow().ToUnixTimeMilliseconds()),
        };
        _saved = KeyRingPath(config, kind) is { } keys ? new SavedKeyRing(_ring, keys) : null;
        Undecryptable = new Sightings(time);
        Loop = new GossipLoop(identity, ProfileOf(config, kind), (IKeyRing?)_saved ?? _ring, Environment.TickCount, time, _log, meters);
    }

    /// <summary>The pool.</summary>
    public GossipLoop Loop { get; }

    /// <summary>Its keys as base64. Secret.</summary>
    public IReadOnlyList<string> Keys => _ring.Keys;

    /// <summary>The addresses from which gossip under another key arrives.</summary>
    public Sightings Undecryptable { get; }

    /// <summary>Its port.</summary>
    public GossipPort Port => _port ?? throw new InvalidOperationException("the pool has no port yet");

    /// <summary>Members of the previous run, to join again.</summary>
    public IReadOnlyList<Member> Remembered { get; } = [];

    /// <summary>Loads the key ring, and binds the port.</summary>
    /// <exception cref="AgentStartException">The port is in use, or the key ring is unreadable.</exception>
    public void Bind(IPEndPoint bind)
    {
        (AgentConfig config, string pool) = (_context.Config, NameOf(Loop.Kind));
        LoadKeyRing(config);
        if (!_ring.IsEnabled && Loop.Kind == PoolKind.Lan && !config.DevMode)
            HostLog.NotEncrypted(_log, config.Ports.SerfLan);
        var seal = new PacketCipher(pool, _ring)
        {
            VerifyIncoming = config.EncryptVerifyIncoming,
            VerifyOutgoing = config.EncryptVerifyOutgoing,
        };
        try
        {
            _port = GossipPort.Bind(pool, bind, seal, new GossipOptions(), _context.Time, _log);
            _port.Undecryptable = from => Undecryptable.Note(from.ToString());
        }
        catch (IOException cause)
        {
            throw new AgentStartException($"Failed to start gossip on {bind}: {cause.Message}", cause);
        }
    }

    /// <summary>Starts the pool.</summary>
    public void Start(IPoolListener listener)
    {
        Loop.Start(_detour ?? Port, new Listener(listener, this));
        Port.Start(Loop);
        _started?.Invoke();
    }

    /// <summary>Sends packets in another way than through the port. Call it before <see cref="Start"/>, which calls <paramref name="started"/>.</summary>
    public void SendThrough(IPackets packets, Action started) => (_detour, _started) = (packets, started);

    /// <summary>Leaves the pool gracefully (gossip-raft 3.3).</summary>
    public async Task LeaveAsync(TimeSpan patience, TimeSpan propagation, CancellationToken cancellation)
    {
        if (_known is not null)
            await _known.OnLeaveAsync().ConfigureAwait(false);
        await Loop.LeaveAsync(patience, propagation, cancellation).ConfigureAwait(false);
    }

    public async ValueTask DisposeAsync()
    {
        await Loop.DisposeAsync().ConfigureAwait(false);
        if (_port is not null)
            await _port.DisposeAsync().ConfigureAwait(false);
        if (_known is not null)
            await _known.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>True if the pool has keys, and the configured one is not among them.</summary>
    public bool Lacks(AgentConfig config) =>
        _ring.IsEnabled && KeyRing.TryParse(config.EncryptKey, out _) is { } key && !Keys.Contains(Convert.ToBase64String(key));

    private static bool NamesSeeds(AgentConfig config) =>
        config.Cluster.RetryJoin.Count + config.Cluster.RetryJoinCloud.Count > 0 || config.Enrollment.AutoConfig;

    private static GossipProfile ProfileOf(AgentConfig config, PoolKind kind)
    {
        GossipSettings own = kind == PoolKind.Lan ? config.Cluster.Lan : config.Cluster.Wan;
        GossipProfile profile = kind == PoolKind.Lan ? GossipProfile.Lan : GossipProfile.Wan;
        TimeSpan kept = kind == PoolKind.Lan ? config.Cluster.ReconnectTimeout : config.Cluster.ReconnectTimeoutWan;
        profile = profile with
        {
            GossipNodes = own.GossipNodes,
            GossipIntervalMs = Ms(own.GossipInterval),
            ProbeIntervalMs = Ms(own.ProbeInterval),
            ProbeTimeoutMs = Ms(own.ProbeTimeout),
            SuspicionMult = own.SuspicionMult,
            RetransmitMult = own.RetransmitMult,
            // A WAN pool that is tuned to find failures sooner also finds their end sooner.
            ReconnectIntervalMs = kind == PoolKind.Lan ? profile.ReconnectIntervalMs : Math.Clamp(Ms(own.ProbeInterval * 6), 1000, profile.ReconnectIntervalMs),
            ReconnectTimeoutMs = kept > TimeSpan.Zero ? (long)kept.TotalMilliseconds : profile.ReconnectTimeoutMs,
        };
        return config.DevMode ? profile.ForDevelopment() : profile;
    }

    /// <summary>Returns why the configured key is none, or null.</summary>
    public static string? KeyRefusal(AgentConfig config) =>
        config.EncryptKey.Length > 0 && KeyRing.TryParse(config.EncryptKey, out string? refusal) is null
            ? $"Invalid encryption key: {refusal}"
            : null;

    private static int Ms(TimeSpan time) => (int)Math.Clamp(time.TotalMilliseconds, 1, int.MaxValue);

    private static string NameOf(PoolKind kind) => kind == PoolKind.Lan ? "lan" : "wan";

    private static string? KeyRingPath(AgentConfig config, PoolKind kind) =>
        config.DevMode || config.Cluster.DisableKeyringFile || config.DataDirectory.Length == 0
            ? null
            : Path.Join(config.DataDirectory, "serf", kind == PoolKind.Lan ? "local.keyring" : "remote.keyring");

    /// <summary>Keys on disk override the configured key, because they may have been rotated since (gossip-raft 3.4).</summary>
    private void LoadKeyRing(AgentConfig config)
    {
        string? path = KeyRingPath(config, Loop.Kind);
        if (KeyRefusal(config) is { } refusal)
            throw new AgentStartException(refusal);
        byte[]? configured = config.EncryptKey.Length > 0 ? KeyRing.TryParse(config.EncryptKey, out _) : null;
        try
        {
            if (path is not null && KeyRingFile.TryLoad(path, _ring))
            {
                if (Lacks(config))
                    HostLog.KeyringDiffers(_log, Loop.Kind == PoolKind.Lan ? "LAN" : "WAN", path);
            }
            else if (configured is not null)
            {
                _ring.Install(configured);
                // A server that bootstraps alone is its whole cluster.
                _isUntried = !config.Bootstrap;
                if (path is not null && !_isUntried)
                    KeyRingFile.Save(path, _ring);
            }
        }
        catch (Exception unreadable) when (unreadable is InvalidDataException or IOException or UnauthorizedAccessException)
        {
            throw new AgentStartException($"Failed to configure keyring: {unreadable.Message}", unreadable);
        }
    }

    /// <summary>A stored key overrides a corrected configuration, so it is stored only once another member has accepted it.</summary>
    private void UpdateFiles(Member changed)
    {
        _known?.OnChange();
        if (!_isUntried || changed.Name == Loop.Name)
            return;
        string? failure = _saved?.Store();
        _storing.Set(failure);
        if (failure is not null)
            HostLog.ConfigWarning(_log, failure);
        else
            _isUntried = false;
    }

    /// <summary>Updates the pool's files, and then calls the given listener.</summary>
    private sealed class Listener(IPoolListener next, GossipService pool) : IPoolListener
    {
        public ValueTask OnMemberAsync(MemberChange change)
        {
            pool.UpdateFiles(change.Member);
            return next.OnMemberAsync(change);
        }

        public ValueTask OnEventAsync(PoolEvent happened) => next.OnEventAsync(happened);
    }
}
