using System.ComponentModel;
using System.Runtime.InteropServices;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Core.Ports;

namespace Praetor.Transport.Sockets;

/// <summary>
/// An event loop of Linux. An agent and its proxies each have up to one for each core. They start when needed, and never end. Thread-safe.
/// </summary>
public sealed class EpollLoop : EventLoop
{
    /// <summary>Events and posted work take turns, each with at most this many items.</summary>
    private const int TurnItems = 64;

    /// <summary>The id of the descriptor that wakes the loop.</summary>
    private const long WakeId = -1;

    private static readonly Lock s_starting = new();
    private static volatile EpollLoop[] s_running = [];
    private static EpollLoop? s_aside;
    private static EpollLoop[] s_ofProxies = [];

    private readonly int _epoll;
    private readonly int _wake;
    private readonly Lock _gate = new();
    private readonly Queue<(Action<object?> Work, object? State)> _posted = new();
    private readonly Queue<(Action<object?> Work, object? State)> _atEndOfTurn = new();
    private readonly Stack<int> _freeSlots = new();
    private volatile LoopSocket?[] _slots = [];
    private volatile bool _isAsleep;
    private int _usedSlots;
    private int _connections;
    private int _arrivals;

    private EpollLoop(int epoll, int wake) => (_epoll, _wake) = (epoll, wake);

    /// <summary>True if this platform has such loops.</summary>
    public static bool IsSupported => OperatingSystem.IsLinux() && Environment.Is64BitProcess;

    /// <summary>The loops that have started.</summary>
    public static IReadOnlyList<EventLoop> Running => s_running;

    /// <summary>How many loops the proxies of this process may have. They serve nothing else.</summary>
    public static int MaxOfProxies { get; set; } = HostShape.Current.EventLoops;

    /// <summary>One more loop, which serves no requests and so is never busy with them. Raft's messages arrive on it.</summary>
    internal static EpollLoop? Aside
    {
        get
        {
            lock (s_starting)
                return s_aside ??= TryStart(static thread => thread.UnsafeStart(), aside: "raft lane");
        }
    }

    /// <summary>Its place in <see cref="Running"/>; -1 for one that is aside, or of the proxies.</summary>
    internal int Number { get; private init; }

    /// <summary>Returns a loop of <see cref="Running"/>, or else the one that has the fewest connections.</summary>
    internal static EpollLoop? At(int number) => number < s_running.Length ? s_running[number] : LeastUsed();

    /// <summary>Returns the loop that has the fewest connections. Null if there is none, and none can start.</summary>
    internal static EpollLoop? LeastUsed(bool ofProxies = false)
    {
        lock (s_starting)
        {
            (EpollLoop[] loops, int most) = ofProxies ? (s_ofProxies, MaxOfProxies) : (s_running, HostShape.Current.EventLoops);
            EpollLoop? chosen = null;
            foreach (EpollLoop loop in loops)
                chosen = chosen is null || loop._connections < chosen._connections ? loop : chosen;
            if (chosen is { _connections: 0 } || loops.Length >= most
                || TryStart(static thread => thread.UnsafeStart(), ofProxies ? "proxy loop" : null) is not { } started)
                return chosen;
            s_ofProxies = ofProxies ? [.. loops, started] : s_ofProxies;
            return started;
        }
    }

    /// <summary>Hands a connection to another loop. Nothing may use or close it meanwhile.</summary>
    internal void Move(LoopSocket socket, EpollLoop to)
    {
        Linux.Unwatch(_epoll, (int)socket.Socket.SafeHandle.DangerousGetHandle());
        Remove(socket);
        if (to.TryAdd(socket) is null)
            socket.Abort();
    }

    /// <summary>Forgets a connection. The kernel has done so when the socket was closed.</summary>
    internal void Remove(LoopSocket socket)
    {
        lock (_gate)
        {
            int slot = (int)socket.Id;
            if (_slots[slot] != socket)
                return;
            _slots[slot] = null;
            _freeSlots.Push(slot);
            _usedSlots--;
            _connections -= socket.IsLoad ? 1 : 0;
        }
    }

    /// <inheritdoc/>
    public override void AtEndOfTurn(Action<object?> work, object? state) => _atEndOfTurn.Enqueue((work, state));

    /// <inheritdoc/>
    protected override bool Enqueue(Action<object?> work, object? state)
    {
        lock (_gate)
        {
            _posted.Enqueue((work, state));
            bool mustWake = _isAsleep;
            _isAsleep = false;
            return mustWake;
        }
    }

    /// <summary>Each addition is an edge for epoll, so the counter is never read.</summary>
    protected override void Wake() => _ = Linux.AddToEvent(_wake, 1);

    /// <summary>Null if the process may have no further descriptor or thread. The next connection tries again.</summary>
    internal static EpollLoop? TryStart(Action<Thread> start, string? aside = null)
    {
        if (!IsSupported)
            return null;
        int epoll = Linux.EpollCreate(Linux.CloseOnExec), wake = Linux.EventDescriptor(0, Linux.CloseOnExec | Linux.NonBlocking);
        try
        {
            if (Linux.TryWatch(epoll, wake, Linux.Readable | Linux.EdgeTriggered, WakeId))
            {
                var loop = new EpollLoop(epoll, wake) { Number = aside is null ? s_running.Length : -1 };
                using var spare = SpareThread.Starting();
                start(new Thread(loop.Run) { IsBackground = true, Name = aside ?? "event loop" });
                s_running = aside is null ? [.. s_running, loop] : s_running;
                return loop;
            }
        }
        catch (Exception refused) when (refused is OutOfMemoryException or ThreadStartException)
        {
            // The runtime reports a limit of threads as a lack of memory.
        }

        _ = Linux.Close(epoll);
        _ = Linux.Close(wake);
        return null;
    }

    /// <summary>
    /// Takes a socket. Null if the kernel has no room for that.
    /// An id is a slot and the number of the arrival. An event of a closed connection may come late, and finds another id.
    /// </summary>
    internal LoopSocket? TryAdd(LoopSocket added)
    {
        lock (_gate)
        {
            int slot = _freeSlots.TryPop(out int free) ? free : _usedSlots;
            if (slot == _slots.Length)
                _slots = [.. _slots, .. new LoopSocket?[Math.Max(16, slot)]];
            (added.Loop, added.Id) = (this, ((long)_arrivals++ << 32) | (uint)slot);
            _slots[slot] = added;
            _usedSlots++;
            _connections += added.IsLoad ? 1 : 0;
        }

        const uint Events = Linux.Readable | Linux.Urgent | Linux.Writable | Linux.PeerClosed | Linux.EdgeTriggered;
        if (Linux.TryWatch(_epoll, (int)added.Socket.SafeHandle.DangerousGetHandle(), Events, added.Id))
            return added;
        Remove(added);
        return null;
    }

    private unsafe void Run()
    {
        Current = Number < 0 ? null : this;
        int size = Linux.EventBytes;
        byte* events = stackalloc byte[TurnItems * size];
        while (true)
        {
            bool hasMore = RunPosted();
            EndTurn();
            int count = Linux.EpollWait(_epoll, events, TurnItems, hasMore ? 0 : Timeout.Infinite);
            if (count < 0 && Marshal.GetLastPInvokeError() != Linux.Interrupted)
                throw new Win32Exception(Marshal.GetLastPInvokeError(), "epoll_wait failed");
            _isAsleep = false;
            for (int i = 0; i < count; i++)
                Dispatch(*(long*)(events + (i + 1) * size - sizeof(long)), *(uint*)(events + i * size));
            EndTurn();
        }
    }

    private void EndTurn()
    {
        while (_atEndOfTurn.TryDequeue(out (Action<object?> Work, object? State) next))
            next.Work(next.State);
    }

    private void Dispatch(long id, uint events)
    {
        if (id != WakeId && _slots[(int)id] is { } socket && socket.Id == id)
            socket.OnEvents(events);
    }

    /// <summary>Runs one turn of posted work. True if more may be left; otherwise the loop counts as asleep.</summary>
    private bool RunPosted()
    {
        for (int done = 0; done < TurnItems; done++)
        {
            (Action<object?> Work, object? State) next;
            lock (_gate)
            {
                if (!_posted.TryDequeue(out next))
                {
                    _isAsleep = true;
                    return false;
                }
            }

            next.Work(next.State);
        }

        return true;
    }
}
