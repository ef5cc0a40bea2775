using System.Threading.Channels;
using Praetor.Core.Background;
using Praetor.Core.Mesh.Proxies;

namespace Praetor.Api.ProxyFeed;

/// <summary>The inputs of one proxy. An input is followed from the first round that asks for it to the first round that does not. For one caller at a time.</summary>
/// <param name="time">Clock.</param>
/// <param name="changed">Takes the place of <see cref="ChangeAsync"/>, and is called on any thread. Optional.</param>
internal sealed class FollowedInputs(TimeProvider time, Action? changed = null) : IAsyncDisposable
{
    /// <summary>A change waits this long for new inputs, however many follow each other. Other intentions wait less.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    private readonly Dictionary<(Type, string), IInput> _inputs = [];
    private readonly Channel<string>? _changes = changed is not null ? null
        : Channel.CreateBounded<string>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });

    /// <summary>Cancelled when the current wait has lasted long enough. Null between waits.</summary>
    private CancellationTokenSource? _patience;

    /// <summary>The earliest time at which a core has asked for another round, in this one.</summary>
    private long? _wakeAtMs;

    public TimeProvider Time => time;

    /// <summary>Begins a round at the time that <see cref="WakeAt"/> has named.</summary>
    public Alarm Alarm => field ??= new Alarm(time, Wake);

    /// <summary>True if a new input of this round may still get its first value in time.</summary>
    public bool IsWaiting => _patience is { IsCancellationRequested: false }
        && _inputs.Values.Any(static input => input is { IsNew: true, IsUsed: true, IsPending: true });

    /// <summary>False if another round would see the same. A repeated failure is no change.</summary>
    public bool HasNews => _patience is not null || Alarm.HasRung || _inputs.Values.Any(static input => input.HasNews);

    /// <summary>Why inputs are not current.</summary>
    public IEnumerable<ProxyProblem> Failures => _inputs.Values.Select(static input => input.Problem).OfType<ProxyProblem>();

    /// <summary>Returns the state of an input, and starts to follow it if it is new.</summary>
    /// <param name="subject">What it is, for operators.</param>
    /// <param name="key">Equal for equal inputs of one type.</param>
    /// <param name="follow">Follows it.</param>
    /// <param name="kind">Of the problem, if it fails.</param>
    public Followed<T> Get<T>(string subject, string key, Follower<T> follow, ProblemKind kind = ProblemKind.Configuration) where T : class
    {
        if (!_inputs.TryGetValue((typeof(T), key), out IInput? input))
        {
            _inputs[(typeof(T), key)] = input = new Input<T>(subject, kind, follow, Wake, time);
            if (_patience is null)
                (_patience = time.Deadline(Patience)).Token.Register(Wake);
        }

        input.IsUsed = true;
        return ((Input<T>)input).State;
    }

    /// <summary>Asks for another round at a time, unless a later round no longer asks for it. Null asks for none.</summary>
    public void WakeAt(long? dueMs)
    {
        if (_wakeAtMs is null || dueMs < _wakeAtMs)
            _wakeAtMs = dueMs;
    }

    /// <summary>Begins a round. Within it, no input changes.</summary>
    public void BeginRound()
    {
        _wakeAtMs = null;
        foreach (IInput input in _inputs.Values)
            input.BeginRound();
    }

    /// <summary>Ends a round, and stops following the inputs that it did not ask for.</summary>
    public async Task EndRoundAsync()
    {
        Alarm.Set(_wakeAtMs);
        if (_patience is { } over && !IsWaiting)
        {
            // The time may have run out after the round decided to wait, and disposing can drop the callback.
            if (over.IsCancellationRequested)
                Wake();
            over.Dispose();
            _patience = null;
        }

        foreach (((Type, string) key, IInput input) in _inputs)
        {
            input.IsNew &= _patience is not null;
            if (!input.IsUsed && _inputs.Remove(key))
                await input.DisposeAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Waits until another round may have another result.</summary>
    public async Task ChangeAsync(CancellationToken cancellation) => await _changes!.Reader.ReadAsync(cancellation).ConfigureAwait(false);

    public async ValueTask DisposeAsync()
    {
        _patience?.Dispose();
        BeginRound();
        await EndRoundAsync().ConfigureAwait(false);
    }

    private void Wake()
    {
        _changes?.Writer.TryWrite("");
        changed?.Invoke();
    }

    private interface IInput : IAsyncDisposable
    {
        /// <summary>True until the end of the wait in which it was started.</summary>
        bool IsNew { get; set; }
        bool IsUsed { get; set; }
        bool IsPending { get; }
        bool HasNews { get; }
        ProxyProblem? Problem { get; }
        void BeginRound();
    }

    private sealed class Input<T>(string subject, ProblemKind kind, Follower<T> follow, Action changed, TimeProvider time)
        : RunningFollower<T>(follow, changed, time), IInput where T : class
    {
        /// <summary>The state at the start of the round.</summary>
        public Followed<T> State { get; private set; } = Followed<T>.Pending;
        public bool IsNew { get; set; } = true;
        public bool IsUsed { get; set; }
        public bool IsPending => State.IsPending;
        public bool HasNews => !Latest.IsSameAs(State);
        public ProxyProblem? Problem => State.ProblemOf(subject, kind);
        public void BeginRound() => (State, IsUsed) = (Latest, false);
    }
}
