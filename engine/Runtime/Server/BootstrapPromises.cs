using Praetor.Core.Consensus;

namespace Praetor.Runtime.Server;

/// <summary>
/// An empty server's part in the bootstrap of a cluster (<c>ClusterBootstrap</c>). It promises to join one set of servers and
/// accepts its first configuration only from that set. Thread-safe.
/// </summary>
internal sealed class BootstrapPromises(ConsensusView consensus, string serverId, Func<ClusterConfiguration, Task<string?>> bootstrap, TimeProvider time)
{
    /// <summary>
    /// Duration of a promise. Much longer than a bootstrap, and short enough to allow another attempt after the requesting server has died.
    /// </summary>
    private static readonly TimeSpan s_promiseTime = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private byte[] _promised = [];
    private long _promisedAt;

    /// <summary>Handles one phase of a bootstrap. Returns null on success, otherwise the reason.</summary>
    public async Task<string?> AnswerAsync(ReadOnlyMemory<byte> request)
    {
        if (request.Length < 1)
            return "a birth without a phase";
        ReadOnlyMemory<byte> wanted = request[1..];
        ClusterConfiguration servers = ClusterConfiguration.Decode(wanted.Span);
        if (!servers.IsVoter(serverId))
            return $"the set does not hold server {serverId}";
        return (BootstrapPhase)request.Span[0] switch
        {
            BootstrapPhase.Promise => Promise(wanted.Span),
            BootstrapPhase.Begin when HasPromised(wanted.Span) => await bootstrap(servers).ConfigureAwait(false),
            BootstrapPhase.Begin => "nothing of the kind was promised",
            _ => "a birth with an unknown phase",
        };
    }

    /// <summary>True if this server has promised to form that cluster. It may still be empty at the first election.</summary>
    public bool IsFounderOf(string clusterId)
    {
        lock (_gate)
            return _promised.Length > 0 && ClusterConfiguration.Decode(_promised).ClusterId == clusterId;
    }

    private string? Promise(ReadOnlySpan<byte> wanted)
    {
        if (consensus.Now is { Servers.Servers.Count: > 0 } or { Term: > 0 })
            return "Existing Raft peers reported, the server belongs to a datacenter already";
        lock (_gate)
        {
            bool isFree = _promised.Length == 0 || time.GetElapsedTime(_promisedAt) >= s_promiseTime;
            if (!isFree && !wanted.SequenceEqual(_promised))
                return "another set of servers is being bootstrapped with it";
            _promised = wanted.ToArray();
            _promisedAt = time.GetTimestamp();
            return null;
        }
    }

    private bool HasPromised(ReadOnlySpan<byte> wanted)
    {
        lock (_gate)
            return wanted.SequenceEqual(_promised) && time.GetElapsedTime(_promisedAt) < s_promiseTime;
    }
}

/// <summary>Phases of a bootstrap. Wire format: existing values never change.</summary>
internal enum BootstrapPhase : byte
{
    /// <summary>Asks for the promise to join this set, and no other for a while.</summary>
    Promise = 1,

    /// <summary>Delivers the first configuration.</summary>
    Begin = 2,
}
