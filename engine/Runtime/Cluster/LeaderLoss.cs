using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Core.Ports;
using Praetor.Core.Views;
using Praetor.Core.Views.Following;
using Praetor.Runtime.Server;
using Praetor.Runtime.Watches;

namespace Praetor.Runtime.Cluster;

/// <summary>
/// What a server does when it has lost its leader: it tells the agents that use it, gives them their requests back, and ends its blocking
/// queries (gossip-raft 8). For its agents, a server has also lost it while it stands aside, or cannot call it. Thread-safe.
/// </summary>
/// <param name="server">The server.</param>
/// <param name="holdTime">How long blocking queries go on waiting without a leader.</param>
/// <param name="time">Clock.</param>
public sealed class LeaderLoss(ServerRuntime server, TimeSpan holdTime, TimeProvider time)
{
    private static readonly TimeSpan s_period = TimeSpan.FromMilliseconds(100);

    /// <summary>A new leader reaches its followers one after the other, so another server may know it first.</summary>
    private static readonly TimeSpan s_releaseDelay = TimeSpan.FromMilliseconds(300);

    private readonly ChangeSignal _lost = new();

    /// <summary>While this number stays the same, no write of this server has got a result.</summary>
    public long WriteMark => server.Router.Mark;

    /// <summary>Tells whether this server can call its leader. Optional.</summary>
    public CallCheck? Calls { get; init; }

    private bool SendsAgentsAway => server.Freshness.IsAside || Calls is { SendsAgentsAway: true };

    private LeaderContact Contact => SendsAgentsAway ? server.Freshness.Contact.AsLost() : server.Freshness.Contact;

    /// <summary>The error for a request that found no leader and has changed nothing. Its sender repeats it at another server.</summary>
    public static ServerErrorException Refusal() => new((byte)ServerError.NotLeader, new NoLeaderException().Message);

    /// <summary>Answers a <see cref="LeaderQuestion"/>.</summary>
    /// <exception cref="InvalidDataException">Malformed.</exception>
    public async ValueTask<ReadOnlyMemory<byte>> AnswerAsync(ReadOnlyMemory<byte> request, CancellationToken cancellation)
    {
        var question = (LeaderQuestion)new FieldReader(request.Span).Byte();
        Task lost = _lost.Next;
        if (question == LeaderQuestion.Watch && !Contact.IsLost)
        {
            await lost.WithinAsync(TimeSpan.FromMilliseconds(LeaderSearch.WatchMs), time, cancellation)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        else if (question == LeaderQuestion.Release && !await FindsLeaderAsync(s_releaseDelay, cancellation).ConfigureAwait(false))
        {
            server.Router.EndHolds();
        }

        return FieldWriter.ToBytes(writer => new LeaderAnswer(Contact).Write(writer));
    }

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        var pace = new LoopPace(time, cancellation);
        while (await pace.NextRoundAsync().ConfigureAwait(false))
        {
            while (!Contact.IsLost)
            {
                double leftMs = Math.Max(LeaderContact.LostMs - server.Freshness.Silence.TotalMilliseconds, 10);
                await time.Delay(TimeSpan.FromMilliseconds(leftMs), cancellation).ConfigureAwait(false);
            }

            _lost.Raise();
            // Blocking queries sleep through an election. Awake, each of them would ask for the leader again and again.
            if (await FindsLeaderAsync(holdTime, cancellation).ConfigureAwait(false))
                continue;
            // Queries sleep on while the leader is heard, and so must be woken if it is lost later.
            while (Calls is { SendsAgentsAway: true } && !server.Freshness.Contact.IsLost)
                await time.Delay(s_period, cancellation).ConfigureAwait(false);
            if (!Contact.IsLost)
                continue;
            server.Watches.WakeAll(WakeReason.Leaderless);
            await FindsLeaderAsync(TimeSpan.MaxValue, cancellation).ConfigureAwait(false);
        }
    }

    private async Task<bool> FindsLeaderAsync(TimeSpan limit, CancellationToken cancellation)
    {
        for (TimeSpan waited = TimeSpan.Zero; Contact.IsLost; waited += s_period)
        {
            if (waited >= limit)
                return false;
            await time.Delay(s_period, cancellation).ConfigureAwait(false);
        }

        return true;
    }
}
