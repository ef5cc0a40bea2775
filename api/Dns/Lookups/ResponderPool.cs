using System.Buffers;
using Praetor.Api.Dns.Wire;
using Praetor.Core.Acl;
using Praetor.Core.Background;
using Praetor.Core.State;
using Praetor.Core.State.PreparedQueries;
using Praetor.Runtime;
using Praetor.Runtime.Server;

namespace Praetor.Api.Dns.Lookups;

/// <summary>A pool of responders with reply buffers; it grows to the number of concurrent answers. Thread-safe.</summary>
internal sealed class ResponderPool(DnsBackend backend, ulong seed)
{
    /// <summary>So many questions may wait for the walk of a service that is too large to keep. Further ones fail at once.</summary>
    private const int MaxWalks = 256;

    /// <summary>An election takes less. After this time without a leader, the last known state answers (dns 10.1).</summary>
    public static readonly TimeSpan LeaderPatience = TimeSpan.FromSeconds(1);

    /// <summary>One long build runs at a time, which bounds their memory. Those who wait for the same service then find it ready.</summary>
    private static readonly SemaphoreSlim s_buildTurn = new(1);

    /// <summary>Walks take turns among themselves. They never cease, so they must not hold up the builds.</summary>
    private static readonly SemaphoreSlim s_walkTurn = new(1);
    private static int s_walks;

    /// <summary>Lock it to use it. A concurrent bag keeps its items with their threads, so a replaced pool would stay alive.</summary>
    private readonly Stack<LentResponder> _idle = [];
    private int _created;

    /// <summary>Rents a responder; dispose it to return it.</summary>
    public LentResponder Take()
    {
        LentResponder? lent;
        lock (_idle)
            _idle.TryPop(out lent);
        return lent ?? new LentResponder(new Responder(backend, seed + (ulong)Interlocked.Increment(ref _created)), _idle);
    }

    /// <summary>Answers from the local state or, if necessary, from the leader's (dns 10) or that of another datacenter.</summary>
    /// <param name="packet">The request; any bytes.</param>
    /// <param name="asker">The client.</param>
    /// <param name="hosts">Hosts resolved by recursors; null if none were queried.</param>
    /// <param name="offset">Number of bytes to leave free before the reply.</param>
    /// <param name="cancellation">Cancels waiting for the leader.</param>
    public async ValueTask<PooledReply> AnswerAsync(ReadOnlyMemory<byte> packet, LateAsker asker, ResolvedHosts? hosts, int offset, CancellationToken cancellation)
    {
        var gathered = new ResolvedInputs(hosts, null, IsInHurry: true);
        PooledReply reply = Answer(packet.Span, asker, gathered, offset);
        try
        {
            while (true)
            {
                switch (reply.Length)
                {
                    case Responder.NeedsFresh:
                        StateRoot? fresh = await ReadFreshAsync(cancellation).ConfigureAwait(false);
                        gathered = gathered with { Fresh = fresh, IsLeaderSilent = fresh is null };
                        break;
                    case Responder.NeedsFailover:
                        QueryResult found = await backend.State.Failover!.RunAsync(reply.Query!, asker.Token ?? backend.Token(), limit: 0, ReadConsistency.Stale, cancellation).ConfigureAwait(false);
                        gathered = gathered with { Elsewhere = found };
                        break;
                    case Responder.NeedsToken:
                        Caller? caller = await ResolveAsync(reply.Token!, cancellation).ConfigureAwait(false);
                        gathered = gathered with { Tokens = new AwaitedToken(reply.Token!, caller, gathered.Tokens) };
                        break;
                    case Responder.NeedsBuild or Responder.NeedsWalk:
                        reply = await FinishAsync(reply, packet, asker, gathered, offset, cancellation).ConfigureAwait(false);
                        if (reply.Length == Responder.NeedsWalk)
                            return Fail(packet.Span, asker, offset);
                        continue;
                    case Responder.AskDatacenter:
                        return await backend.State.Others!.AskAsync(reply.Datacenter, backend, packet, asker, hosts, offset, cancellation).ConfigureAwait(false);
                    case Responder.AskStandIn:
                        IDnsStandIn standIn = backend.State.StandIn!;
                        if (await standIn.AskAsync(backend, packet, asker, hosts, offset, cancellation).ConfigureAwait(false) is { } given)
                            return given;
                        gathered = gathered with { IsStandInSilent = true };
                        break;
                    default:
                        return reply;
                }

                reply = Answer(packet.Span, asker, gathered, offset);
            }
        }
#pragma warning disable CA1031 // A question must never end a connection. The exception is logged and reported to the client.
        catch (Exception fault) when (fault is not OperationCanceledException)
#pragma warning restore CA1031
        {
            if (fault is not (NoLeaderException or IOException or OverloadedException))
                DnsLog.AnswerFailed(backend.Logger, fault);
            return Fail(packet.Span, asker, offset);
        }
    }

    /// <summary>Does on the thread pool what an attempt in a hurry has left undone. If too many walks wait, it stays undone.</summary>
    public async ValueTask<PooledReply> FinishAsync(
        PooledReply reply, ReadOnlyMemory<byte> packet, LateAsker asker, ResolvedInputs hurried, int offset, CancellationToken cancellation)
    {
        if (reply.Length == Responder.NeedsBuild)
            reply = await InTurnAsync(s_buildTurn, Responder.NeedsBuild).ConfigureAwait(false);
        if (reply.Length != Responder.NeedsWalk)
            return reply;
        try
        {
            return Interlocked.Increment(ref s_walks) <= MaxWalks
                ? await InTurnAsync(s_walkTurn, Responder.NeedsWalk).ConfigureAwait(false)
                : reply;
        }
        finally
        {
            Interlocked.Decrement(ref s_walks);
        }

        async Task<PooledReply> InTurnAsync(SemaphoreSlim turn, int work)
        {
            await turn.WaitAsync(cancellation).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            try
            {
                // An earlier turn may have built the service, or found it too large.
                return work == Responder.NeedsBuild && Answer(packet.Span, asker, hurried, offset) is var again && again.Length != work
                    ? again
                    : Answer(packet.Span, asker, hurried with { IsInHurry = false }, offset);
            }
            finally
            {
                turn.Release();
            }
        }
    }

    private PooledReply Fail(ReadOnlySpan<byte> packet, LateAsker asker, int offset)
    {
        using LentResponder lent = Take();
        return lent.Keep(lent.Responder.Fail(packet, asker.Transport, lent.Buffer), offset);
    }

    /// <summary>Waits for a token that is large, or that only the primary datacenter has. Null if it is unknown.</summary>
    private async ValueTask<Caller?> ResolveAsync(string secret, CancellationToken cancellation)
    {
        try
        {
            return await backend.State.Callers!.ResolveAsync(secret, cancellation).ConfigureAwait(false);
        }
        catch (UnknownTokenException)
        {
            return null;
        }
    }

    /// <summary>Returns a state as new as the leader's; null if the leader does not answer in time.</summary>
    private async ValueTask<StateRoot?> ReadFreshAsync(CancellationToken cancellation)
    {
        using var timer = backend.Time.Deadline(backend.MayUseLastKnown ? LeaderPatience : Timeout.InfiniteTimeSpan);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timer.Token, cancellation);
        try
        {
            return await backend.State.ReadFreshAsync(either.Token).ConfigureAwait(false);
        }
        catch (Exception silent) when (silent is NoLeaderException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            return null;
        }
    }

    /// <summary>Makes one attempt with the given inputs, without waiting.</summary>
    public PooledReply Answer(ReadOnlySpan<byte> packet, LateAsker asker, ResolvedInputs gathered, int offset)
    {
        using LentResponder lent = Take();
        return lent.Keep(lent.Responder.Answer(packet, new DnsClientInfo(asker.Transport, asker.Address, asker.Agent, asker.Token, asker.Reader), lent.Buffer, gathered), offset);
    }
}

/// <summary>A rented responder with its buffer. Not thread-safe.</summary>
internal sealed class LentResponder(Responder responder, Stack<LentResponder> owner) : IDisposable
{
    /// <summary>The responder.</summary>
    public Responder Responder { get; } = responder;

    /// <summary>Buffer for the reply.</summary>
    public byte[] Buffer { get; } = new byte[DnsLimits.MessageBytes];

    /// <summary>Copies the reply from the buffer.</summary>
    /// <param name="length">Result of the responder.</param>
    /// <param name="offset">Number of bytes to leave free before the reply.</param>
    public PooledReply Keep(int length, int offset)
    {
        if (length <= 0)
        {
            return new PooledReply(null, length, length == Responder.NeedsHosts ? [.. Responder.WantedHosts] : [])
            {
                Datacenter = length == Responder.AskDatacenter ? Responder.WantedDatacenter : "",
                Query = length == Responder.NeedsFailover ? Responder.WantedQuery : null,
                Token = length == Responder.NeedsToken ? Responder.WantedToken : null,
            };
        }

        byte[] answer = ArrayPool<byte>.Shared.Rent(offset + length);
        Buffer.AsSpan(0, length).CopyTo(answer.AsSpan(offset));
        return new PooledReply(answer, length, [], Responder.Notes);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        lock (owner)
            owner.Push(this);
    }
}

/// <summary>A reply in an array of the shared pool, which the receiver must return; or the inputs that are missing.</summary>
/// <param name="Array">The reply, after the requested offset; null if there is none.</param>
/// <param name="Length">Length of the reply; 0 to send none; or a negative result of <see cref="Responder.Answer"/>.</param>
/// <param name="Wanted">Hosts to resolve, if <paramref name="Length"/> is <see cref="Responder.NeedsHosts"/>.</param>
/// <param name="Notes">What a person learns besides; null for a DNS client.</param>
internal readonly record struct PooledReply(byte[]? Array, int Length, IReadOnlyList<byte[]> Wanted, AnswerNotes? Notes = null)
{
    /// <summary>The datacenter to ask, if <see cref="Length"/> is <see cref="Responder.AskDatacenter"/>.</summary>
    public string Datacenter { get; init; } = "";

    /// <summary>The query to run in other datacenters, if <see cref="Length"/> is <see cref="Responder.NeedsFailover"/>.</summary>
    public PreparedQuery? Query { get; init; }

    /// <summary>The token to wait for, if <see cref="Length"/> is <see cref="Responder.NeedsToken"/>. Secret.</summary>
    internal string? Token { get; init; }
}
