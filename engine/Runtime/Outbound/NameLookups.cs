using System.Net;
using System.Net.Sockets;
using Praetor.Core.Background;

namespace Praetor.Runtime.Outbound;

/// <summary>
/// Looks names up on threads of their own. A lookup that gets no answer holds its thread for many seconds, and nothing can end it. So
/// all callers of a name share one lookup, and the last result of a name chooses its lane. No address is kept. Thread-safe.
/// </summary>
public sealed class NameLookups
{
    private const string ThreadName = "name lookup";

    /// <summary>Further names count as new at each lookup.</summary>
    private const int MaxRemembered = 16 * 1024;

    /// <summary>A lookup that fails after this time has had no answer. The shortest timeout in resolv.conf is one second.</summary>
    private static readonly TimeSpan s_silence = TimeSpan.FromMilliseconds(900);

    /// <summary>How long a dead name is reported after its last lookup.</summary>
    private static readonly TimeSpan s_reported = TimeSpan.FromMinutes(1);

    /// <summary>An unused name is forgotten after this time, or at most twice as long.</summary>
    private static readonly TimeSpan s_remembered = TimeSpan.FromMinutes(5);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Task<IPAddress[]>> _underWay = [];

    /// <summary>When the last lookup of each name ended. A name is in one of the two at most.</summary>
    private readonly Dictionary<string, long> _answered = [], _dead = [];

    /// <summary>The dead names that no name server has denied. A long search list makes a denial slow, too.</summary>
    private readonly HashSet<string> _unanswered = [];

    /// <summary>When each lookup that is under way in <see cref="_ofAnswered"/> was asked for.</summary>
    private readonly Dictionary<string, long> _askedAgain = [];

    private readonly BlockingThreads _ofAnswered, _ofSurvivors, _ofNew, _ofDead, _ofListed;
    private readonly Func<string, IPAddress[]> _lookUp;
    private readonly Func<string, bool> _isListed;
    private readonly TimeProvider _time;
    private DutyTimer? _forgetting;

    /// <summary>Starts no thread yet.</summary>
    /// <param name="lookUp">Returns the addresses of a name. It may block.</param>
    /// <param name="isListed">True for a name in the hosts file.</param>
    /// <param name="threads">Most threads for names that have answered, and again for new ones. Two more lanes get a quarter.</param>
    /// <param name="time">Clock.</param>
    public NameLookups(Func<string, IPAddress[]> lookUp, Func<string, bool> isListed, int threads, TimeProvider time)
    {
        _lookUp = lookUp;
        _isListed = isListed;
        _time = time;
        _ofAnswered = new BlockingThreads(ThreadName, threads);
        _ofNew = new BlockingThreads(ThreadName, threads);
        _ofSurvivors = new BlockingThreads(ThreadName, Math.Max(threads / 4, 1));
        _ofDead = new BlockingThreads(ThreadName, Math.Max(threads / 4, 1));
        _ofListed = new BlockingThreads(ThreadName, 2);
    }

    /// <summary>The first of the names whose last lookup has lately had no answer; null if there is none.</summary>
    public string? DeadName
    {
        get
        {
            lock (_gate)
            {
                return _unanswered.Count == 0 ? null
                    : _unanswered.Where(name => _time.GetElapsedTime(_dead[name]) < s_reported).Min(StringComparer.Ordinal);
            }
        }
    }

    /// <summary>The threads that exist now.</summary>
    internal int Threads => _ofAnswered.Threads + _ofSurvivors.Threads + _ofNew.Threads + _ofDead.Threads + _ofListed.Threads;

    /// <summary>Returns the addresses of a name, which the caller must not change. A cancellation ends only the wait.</summary>
    /// <exception cref="SocketException">It has none.</exception>
    public Task<IPAddress[]> ResolveAsync(string name, CancellationToken cancellation)
    {
        if (cancellation.IsCancellationRequested)
            return Task.FromCanceled<IPAddress[]>(cancellation);
        TaskCompletionSource<IPAddress[]> result;
        BlockingThreads lane;
        lock (_gate)
        {
            if (_underWay.TryGetValue(name, out Task<IPAddress[]>? shared))
                return shared.WaitAsync(cancellation);
            result = new(TaskCreationOptions.RunContinuationsAsynchronously);
            _underWay.Add(name, result.Task);
            lane = LaneOf(name);
            if (lane == _ofAnswered)
                _askedAgain[name] = _time.GetTimestamp();
        }

        try
        {
            // When many names die together, they fill the lanes of the living until their first lookups have ended.
            if (lane != _ofDead && lane.IsFull && _isListed(name))
                lane = _ofListed;
            if (!lane.TryAdd(() => Run(name, result)))
                Fail(name, result, new SocketException((int)SocketError.TryAgain));
        }
        catch (OutOfMemoryException failure)
        {
            Fail(name, result, failure);
        }

        return result.Task.WaitAsync(cancellation);
    }

    private BlockingThreads LaneOf(string name)
    {
        if (!_answered.TryGetValue(name, out long answeredAt))
            return _dead.ContainsKey(name) ? _ofDead : _ofNew;
        // A name that has answered while another already waited in vain has not died together with that one.
        bool hasSurvived = _ofAnswered.IsFull && !_ofSurvivors.IsFull && _askedAgain.Values.Any(askedAt => askedAt < answeredAt);
        return hasSurvived ? _ofSurvivors : _ofAnswered;
    }

    private void End(string name)
    {
        lock (_gate)
        {
            _underWay.Remove(name);
            _askedAgain.Remove(name);
        }
    }

    private void Run(string name, TaskCompletionSource<IPAddress[]> result)
    {
        try
        {
            IPAddress[] found = LookUp(name);
            End(name);
            result.SetResult(found);
        }
#pragma warning disable CA1031 // The callers get it.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            Fail(name, result, failure);
        }
    }

    /// <summary>A slow success is no death: with a dead first name server, every lookup is one.</summary>
    private IPAddress[] LookUp(string name)
    {
        long begun = _time.GetTimestamp();
        try
        {
            IPAddress[] found = _lookUp(name);
            Remember(name, isDead: false);
            return found;
        }
        catch (SocketException failure)
        {
            Remember(name, isDead: _time.GetElapsedTime(begun) >= s_silence, isDenied: failure.SocketErrorCode != SocketError.TryAgain);
            throw;
        }
    }

    private void Fail(string name, TaskCompletionSource<IPAddress[]> result, Exception failure)
    {
        End(name);
        result.SetException(failure);
        // Reading it marks it as observed: all callers may have gone.
        _ = result.Task.Exception;
    }

    private void Remember(string name, bool isDead, bool isDenied = false)
    {
        lock (_gate)
        {
            _answered.Remove(name);
            _dead.Remove(name);
            _unanswered.Remove(name);
            Dictionary<string, long> names = isDead ? _dead : _answered;
            if (names.Count < MaxRemembered)
                names[name] = _time.GetTimestamp();
            if (!isDenied && _dead.ContainsKey(name))
                _unanswered.Add(name);
            _forgetting ??= new DutyTimer(_time, "unused names", Forget).Every(s_remembered);
        }
    }

    private void Forget()
    {
        lock (_gate)
        {
            ForgetOld(_answered);
            ForgetOld(_dead);
            _unanswered.RemoveWhere(name => !_dead.ContainsKey(name));
            _unanswered.TrimExcess();
            _underWay.TrimExcess();
            _askedAgain.TrimExcess();
            if (_answered.Count + _dead.Count > 0)
                return;
            _forgetting?.Dispose();
            _forgetting = null;
        }
    }

    private void ForgetOld(Dictionary<string, long> names)
    {
        foreach ((string name, long endedAt) in names)
        {
            if (_time.GetElapsedTime(endedAt) >= s_remembered && !_underWay.ContainsKey(name))
                names.Remove(name);
        }

        names.TrimExcess();
    }
}
