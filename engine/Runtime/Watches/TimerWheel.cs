using Praetor.Core.Background;

namespace Praetor.Runtime.Watches;

/// <summary>A timeout in a <see cref="TimerWheel"/>. The object can be armed and disarmed repeatedly.</summary>
public abstract class WheelEntry
{
    internal WheelEntry? Previous;
    internal WheelEntry? Next;
    internal long DueTick;
    internal int Slot = -1;

    /// <summary>True while a timeout is pending.</summary>
    public bool IsArmed => Volatile.Read(ref Slot) >= 0;

    /// <summary>Called when the timeout expires, outside the wheel's lock, on the timer's thread. Must be fast.</summary>
    protected internal abstract void OnDue();
}

/// <summary>
/// One timer for any number of timeouts, as in Kestrel's heartbeat. Arming and disarming are O(1), and a tick checks one slot. The timer
/// sleeps through empty slots, because even an idle server has waits. Timeouts expire up to one tick late, but never early. Thread-safe.
/// </summary>
public sealed class TimerWheel : IDisposable
{
    private const int Slots = 512;

    private readonly Duties _duties;
    private readonly Lock _gate = new();
    private readonly WheelEntry?[] _heads = new WheelEntry?[Slots];
    private readonly TimeProvider _time;
    private readonly ITimer _timer;
    private readonly TimeSpan _tick;
    private readonly long _start;
    private long _lastTick;
    private long _wakeTick = long.MaxValue;
    private int _armed;

    /// <summary>Creates a wheel with this tick length.</summary>
    public TimerWheel(TimeProvider time, TimeSpan tick)
    {
        _duties = new Duties(time);
        _time = time;
        _tick = tick;
        _start = time.GetTimestamp();
        _timer = _duties.Timer("end of waits", OnTick);
    }

    /// <summary>Number of armed timeouts.</summary>
    public int Armed => Volatile.Read(ref _armed);

    /// <summary>Arms an entry that is not armed.</summary>
    public void Arm(WheelEntry entry, TimeSpan delay)
    {
        lock (_gate)
        {
            long now = NowTick();
            // +1, because part of the current tick has passed, and a timeout must never expire early.
            entry.DueTick = now + Math.Max(1, (delay.Ticks + _tick.Ticks - 1) / _tick.Ticks) + 1;
            Link(entry);
            WakeBy(Math.Min(entry.DueTick, now + Slots), now);
            _armed++;
        }
    }

    /// <summary>Disarms an entry; false if it has expired or was not armed.</summary>
    public bool Disarm(WheelEntry entry)
    {
        lock (_gate)
            return Unlink(entry);
    }

    /// <summary>Stops the timer. No timeout expires afterwards.</summary>
    public void Dispose() => _duties.Dispose();

    private long NowTick() => _time.GetElapsedTime(_start).Ticks / _tick.Ticks;

    private void WakeBy(long tick, long now)
    {
        if (tick >= _wakeTick)
            return;
        _wakeTick = tick;
        _timer.Change(_tick * (tick - now), Timeout.InfiniteTimeSpan);
    }

    private void OnTick()
    {
        List<WheelEntry>? due = null;
        lock (_gate)
        {
            long now = NowTick();
            // After a long pause, check every slot once instead of once per missed tick.
            long first = Math.Max(_lastTick + 1, now - Slots + 1);
            for (long tick = first; tick <= now; tick++)
                CollectDue((int)(tick % Slots), now, ref due);
            _lastTick = now;
            _wakeTick = long.MaxValue;
            for (long tick = now + 1; tick <= now + Slots && tick < _wakeTick; tick++)
            {
                if (_heads[tick % Slots] is not null)
                    WakeBy(tick, now);
            }
        }

        foreach (WheelEntry entry in due ?? [])
        {
            try
            {
                entry.OnDue();
            }
            catch (Exception cause) when (_duties.Receiver is not null)
            {
                // The other entries have left the wheel, too, and would wait for ever.
                _duties.Report("end of waits", cause, DutyOutcome.Dropped);
            }
        }
    }

    private void CollectDue(int slot, long now, ref List<WheelEntry>? due)
    {
        for (WheelEntry? entry = _heads[slot]; entry is not null;)
        {
            WheelEntry? next = entry.Next;
            if (entry.DueTick <= now)
            {
                Unlink(entry);
                (due ??= []).Add(entry);
            }

            entry = next;
        }
    }

    private void Link(WheelEntry entry)
    {
        int slot = (int)(entry.DueTick % Slots);
        entry.Slot = slot;
        entry.Previous = null;
        entry.Next = _heads[slot];
        if (entry.Next is not null)
            entry.Next.Previous = entry;
        _heads[slot] = entry;
    }

    private bool Unlink(WheelEntry entry)
    {
        if (entry.Slot < 0)
            return false;
        if (entry.Previous is null)
            _heads[entry.Slot] = entry.Next;
        else
            entry.Previous.Next = entry.Next;
        if (entry.Next is not null)
            entry.Next.Previous = entry.Previous;
        entry.Previous = entry.Next = null;
        entry.Slot = -1;
        _armed--;
        return true;
    }
}
