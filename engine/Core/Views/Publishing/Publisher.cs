using Praetor.Core.Mesh.Plans;
using Praetor.Core.Ports;
using Praetor.Core.State;

namespace Praetor.Core.Views.Publishing;

/// <summary>What a publisher needs to know of the present.</summary>
/// <param name="Root">The server's newest state.</param>
/// <param name="ClusterId">Id of its cluster.</param>
/// <param name="Leader">What it knows of the leader.</param>
/// <param name="NowMs">A monotonic clock.</param>
/// <param name="Now">The time, for the expiry of tokens.</param>
public readonly record struct ServerNow(StateRoot Root, string ClusterId, LeaderContact Leader, long NowMs, DateTimeOffset Now);

/// <summary>
/// A server's end of the streams of all agents. It finds changes by comparing two states, so no command has to report them, and a step may
/// span any number of batches. Pure; not thread-safe.
/// </summary>
public sealed class Publisher
{
    /// <summary>Most views of one agent.</summary>
    public const int MaxViewsOfAgent = 4096;

    /// <summary>Most encoded bytes of one view.</summary>
    public const int MaxViewBytes = 16 * 1024 * 1024;

    /// <summary>An idle stream gets a delivery after half of this time at the earliest, and after all of it at the latest.</summary>
    public const int PulseMs = 4000;

    /// <summary>A stream without a call or a grant for so long is forgotten.</summary>
    public const int SilenceMs = 20_000;

    private readonly StateFeeds _feeds;
    private readonly AgentStreams _streams;
    private (string ClusterId, string Restore, long Offset) _history;

    /// <summary>Creates a publisher without streams.</summary>
    /// <param name="values">The values of keys.</param>
    /// <param name="rightsOf">Resolves a token from the server's newest state; null if it is refused.</param>
    /// <param name="settings">How this server plans, without a proxy.</param>
    /// <param name="shards">Number of publishers that share the limits of a server.</param>
    /// <param name="pieceBytes">A longer view travels in pieces. The default follows the host.</param>
    public Publisher(IRecordHeap values, Func<string, ViewRights?> rightsOf, PlanRequest settings, int shards = 1, int? pieceBytes = null)
    {
        _feeds = new StateFeeds(values, rightsOf, settings) { Snapshots = new(shards) };
        _streams = new AgentStreams(_feeds, pieceBytes ?? HostShape.Current.ViewPieceBytes, shards);
    }

    /// <summary>Number of agents with a stream.</summary>
    public int Agents => _streams.Agents;

    /// <summary>Number of views of all agents.</summary>
    public int Views => _streams.Subscriptions.Count;

    /// <summary>Number of topics that are followed, counted once for each set of rights.</summary>
    public int Feeds => _feeds.Count;

    /// <summary>True if <see cref="Advance"/> has left agents for its next call.</summary>
    public bool HasBacklog => _streams.HasBacklog;

    /// <summary>Called for each view that this server refuses or ends.</summary>
    public Action<ViewEnd>? OnEnded { get => _streams.OnEnded; init => _streams.OnEnded = value; }

    /// <summary>Called for each stream whose agent does not keep up with pushes.</summary>
    public Action<StreamDrop>? OnDropped { get => _streams.OnDropped; init => _streams.OnDropped = value; }

    /// <summary>Moves to the present, and answers the waiting calls of the agents that it concerns. Call it before the others.</summary>
    /// <param name="now">The present.</param>
    /// <param name="maxAgents">Further agents keep their places in the queue, and then get all changes until that time at once.</param>
    public void Advance(ServerNow now, int maxAgents = int.MaxValue)
    {
        (ulong epoch, TableIndexes tables) = (_streams.Now.Epoch, _streams.Now.Tables);
        if (_history != (now.ClusterId, now.Root.LastRestore, now.Root.IndexOffset))
        {
            _history = (now.ClusterId, now.Root.LastRestore, now.Root.IndexOffset);
            epoch = Digest.HashOf(_history.ToString());
            CloseAll();
        }

        if (!ReferenceEquals(_feeds.Root, now.Root))
        {
            tables = TableIndexes.Of(now.Root);
            _feeds.Advance(now.Root, _streams.Subscriptions);
        }

        _streams.Now = new StreamsNow(epoch, now.Root.ClientIndex, tables, now.Leader, now.NowMs, now.Now);
        _streams.AnswerDue(maxAgents);
    }

    /// <summary>Takes a call, and answers it now or later, exactly once.</summary>
    /// <param name="agent">Node id of the caller.</param>
    /// <param name="call">The call.</param>
    /// <param name="isConfirmed">True if the last <see cref="Advance"/> had a state that satisfies the call's barrier.</param>
    /// <param name="answer">Receives the answer. It must not call this object.</param>
    /// <param name="push">Null for an agent that polls. It must not call this object.</param>
    public void Take(string agent, ViewCall call, bool isConfirmed, Action<byte[]> answer, PushDelivery? push = null) =>
        _streams.Take(agent, call, isConfirmed, answer, push);

    /// <summary>Takes a grant for the call that came with <paramref name="push"/>.</summary>
    public void Grant(string agent, PushDelivery push, byte credit) => _streams.Grant(agent, push, credit);

    /// <summary>Sends the pulses that are due, and forgets silent streams.</summary>
    public void Tick()
    {
        _feeds.Tick(_streams.Now.NowMs, _streams.Subscriptions);
        _streams.Tick();
    }

    /// <summary>Ends all streams. Their agents resume, here or elsewhere.</summary>
    public void CloseAll() => _streams.CloseAll();
}
