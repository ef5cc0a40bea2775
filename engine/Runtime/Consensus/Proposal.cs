using System.Collections.Concurrent;
using System.Diagnostics;
using System.Threading.Tasks.Sources;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Runtime.Tracing;

namespace Praetor.Runtime.Consensus;

/// <summary>One command on its way through the log and the apply loop. Pooled: it returns to the pool when its result is taken.</summary>
internal sealed class Proposal : IValueTaskSource<CommandResult>
{
    private static readonly ConcurrentQueue<Proposal> s_pool = new();
    private const int MaxPooled = 4096;

    private ManualResetValueTaskSourceCore<CommandResult> _result = new() { RunContinuationsAsynchronously = true };
    private EventLoop? _loop;
    private CommandResult _posted;

    /// <summary>The command. It belongs to the proposer, who must keep it until the proposal ends.</summary>
    public CommandBuffer Command { get; private set; } = null!;

    /// <summary>Start of the proposal, a timestamp of <see cref="Stopwatch"/>.</summary>
    public long RentedAt { get; private set; }

    /// <summary>The span of the write; null if it is not traced.</summary>
    public TraceSpan? Trace { get; private set; }

    /// <summary>The only term in which it may enter the log; 0 for any.</summary>
    public long Term { get; private set; }

    public static Proposal Rent(CommandBuffer command, TraceSpan? trace, long term = 0)
    {
        if (!s_pool.TryDequeue(out Proposal? proposal))
            proposal = new Proposal();
        proposal.Command = command;
        proposal.Trace = trace;
        proposal.Term = term;
        proposal._loop = EventLoop.Current;
        proposal.RentedAt = Stopwatch.GetTimestamp();
        return proposal;
    }

    public ValueTask<CommandResult> Task => new(this, _result.Version);

    /// <summary>Completes the proposal on the event loop that made it. False if none did.</summary>
    public bool TryCompleteOnLoop(CommandResult result)
    {
        if (_loop is not { } loop)
            return false;
        _posted = result;
        loop.Post(static state => ((Proposal)state!).CompleteHere(((Proposal)state)._posted), this);
        return true;
    }

    /// <summary>Completes the proposal and runs the proposer's continuation within this call. Call it on the pool or its loop.</summary>
    public void CompleteHere(CommandResult result)
    {
        Trace?.Dispose();
        _result.RunContinuationsAsynchronously = false;
        _result.SetResult(result);
    }

    /// <summary>Fails the proposal. The proposer's continuation runs on another thread.</summary>
    public void Fail(Exception cause)
    {
        Trace?.HasFailed = true;
        Trace?.Dispose();
        _result.RunContinuationsAsynchronously = true;
        _result.SetException(cause);
    }

    CommandResult IValueTaskSource<CommandResult>.GetResult(short token)
    {
        try
        {
            return _result.GetResult(token);
        }
        finally
        {
            _result.Reset();
            _posted = default;
            if (s_pool.Count < MaxPooled)
                s_pool.Enqueue(this);
        }
    }

    ValueTaskSourceStatus IValueTaskSource<CommandResult>.GetStatus(short token) => _result.GetStatus(token);

    void IValueTaskSource<CommandResult>.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _result.OnCompleted(continuation, state, token, flags);
}
