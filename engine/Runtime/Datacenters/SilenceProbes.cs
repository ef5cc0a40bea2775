using Praetor.Core.Background;
using Praetor.Core.Gossip;

namespace Praetor.Runtime.Datacenters;

/// <summary>What a server needs to probe the servers of other datacenters. All functions return at once.</summary>
/// <param name="Profile">That of the WAN pool.</param>
/// <param name="Servers">The servers in the WAN pool.</param>
/// <param name="Reach">Probes one by its name, also through other members. The task completes with its answer, and never without.</param>
/// <param name="HasLeader">False while this server has lost its leader.</param>
/// <param name="Duties">Runs the rounds.</param>
public sealed record WanProbing(
    GossipProfile Profile, Func<IReadOnlyList<Member>> Servers, Func<string, Task> Reach, Func<bool> HasLeader, Duties Duties);

/// <summary>Probes the servers of one other datacenter while its <see cref="DatacenterSilence"/> asks for it. Thread-safe.</summary>
internal sealed class SilenceProbes(string datacenter, WanProbing wan, TimeProvider time)
{
    private readonly Lock _gate = new();
    private readonly DatacenterSilence _silence = new(wan.Profile);
    private readonly ChangeSignal _failed = new();

    /// <inheritdoc cref="DatacenterSilence.IsSilent"/>
    public bool IsSilent
    {
        get
        {
            lock (_gate)
                return _silence.IsSilent;
        }
    }

    /// <summary>Starts the loop. It sends nothing before a failure.</summary>
    public void Start() => wan.Duties.Loop("probes of a datacenter", RunAsync);

    /// <inheritdoc cref="DatacenterSilence.OnFailure"/>
    public void OnFailure()
    {
        lock (_gate)
            _silence.OnFailure();
        _failed.Raise();
    }

    /// <inheritdoc cref="DatacenterSilence.OnAnswer"/>
    public void OnAnswer()
    {
        lock (_gate)
            _silence.OnAnswer();
    }

    private async Task RunAsync(CancellationToken stopping)
    {
        var pace = new LoopPace(time, stopping);
        while (await pace.NextRoundAsync().ConfigureAwait(false))
        {
            Task failed = _failed.Next;
            Member[] servers = [.. wan.Servers().Where(IsThere)];
            await (BeginRound(servers) ? ProbeAsync(servers, stopping) : failed.WaitAsync(stopping)).ConfigureAwait(false);
        }
    }

    private bool IsThere(Member server) =>
        server.Status is not (MemberStatus.Left or MemberStatus.None) && server.Tags.GetValueOrDefault("dc") == datacenter;

    private bool BeginRound(Member[] servers)
    {
        bool hasLeader = wan.HasLeader();
        lock (_gate)
            return _silence.BeginRound(hasLeader, Array.Exists(servers, static server => server.Status == MemberStatus.Alive));
    }

    /// <summary>A round lasts its time also after an answer, so that calls that keep failing cause no flood of probes.</summary>
    private async Task ProbeAsync(Member[] servers, CancellationToken stopping)
    {
        Task end = time.Delay(TimeSpan.FromMilliseconds(wan.Profile.ProbeIntervalMs), stopping);
        Task[] answers = Array.ConvertAll(servers, server => wan.Reach(server.Name));
        if (await Task.WhenAny([.. answers, end]).ConfigureAwait(false) != end)
            OnAnswer();
        await end.ConfigureAwait(false);
    }
}
