using Praetor.Core.Ports;
using Praetor.Core.Views;

namespace Praetor.Runtime.Views;

/// <summary>A call of an agent at a publisher or a relay: its answer, its pushes, and the credit that comes back. Thread-safe.</summary>
internal sealed class AgentCall : TaskCompletionSource<ReadOnlyMemory<byte>>
{
    private const int NoGrant = -1;

    private int _granted = NoGrant;

    /// <summary>Takes a call. <paramref name="onGrant"/> is not called again before <see cref="TakeGrant"/>, however many come.</summary>
    public AgentCall(Caller from, ViewCall call, Action<AgentCall> onGrant)
    {
        (Agent, Call) = (from.Id, call);
        if (!call.Waits || from.Call is not { } open)
            return;
        Push = open.TrySend;
        open.Receiver = (part, _) =>
        {
            if (Add(part.Length == 1 ? part[0] : Credit.Leave))
                onGrant(this);
        };
    }

    public string Agent { get; }

    public ViewCall Call { get; }

    /// <summary>Null if the call gets only an answer.</summary>
    public PushDelivery? Push { get; }

    /// <summary>The server's state satisfies its barrier.</summary>
    public bool IsConfirmed { get; init; }

    /// <summary>The transport writes the answer on this thread.</summary>
    public void Answer(byte[] delivery) => TrySetResult(delivery);

    /// <summary>Returns the sum of the grants since the last time.</summary>
    public byte TakeGrant() => (byte)Interlocked.Exchange(ref _granted, NoGrant);

    private bool Add(byte credit)
    {
        while (true)
        {
            int had = Volatile.Read(ref _granted);
            int sum = had == Credit.Leave || credit == Credit.Leave ? Credit.Leave : Math.Min(Math.Max(had, 0) + credit, byte.MaxValue);
            if (Interlocked.CompareExchange(ref _granted, sum, had) == had)
                return had == NoGrant;
        }
    }
}
