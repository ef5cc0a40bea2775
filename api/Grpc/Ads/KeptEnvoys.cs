using Praetor.Core.Acl;
using Praetor.Core.Background;
using Praetor.Core.Mesh.Plans;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Subscriptions;

namespace Praetor.Api.Grpc.Ads;

/// <summary>
/// Goes on following the inputs of a proxy after its stream has ended, for an Envoy that starts while the servers do not answer. There is
/// one entry for each proxy. Thread-safe.
/// </summary>
/// <param name="isNeeded">Asked every two minutes for each kept proxy, by its node and id. False drops it.</param>
/// <param name="callers">Checks the kept tokens as often. Null while access control is off.</param>
/// <param name="time">Clock.</param>
/// <param name="stored">Has the far clusters from before a restart, and loses those of a proxy that is dropped here. Optional.</param>
internal sealed class KeptEnvoys(
    Func<string, string, bool> isNeeded, ICallerResolver? callers, TimeProvider time, KeptFarPlans? stored = null) : IAsyncDisposable
{
    /// <summary>How long a new stream waits for the servers before it takes what is kept.</summary>
    public const long PatienceUs = 500_000;

    private readonly Duties _duties = new(time);
    private readonly Lock _gate = new();
    private readonly Dictionary<Key, Entry> _entries = [];
    private bool _isDisposed;

    /// <summary>True if an open stream or an ended one has the inputs of a proxy.</summary>
    public bool Has(PlanRequest proxy) => EntryOf(proxy) is not null;

    /// <summary>Notes that a stream has current inputs, and drops older ones. It must call <see cref="Keep"/> in the end.</summary>
    /// <param name="proxy">Its proxy.</param>
    /// <param name="tokens">Its tokens.</param>
    /// <param name="far">The far clusters of its configuration.</param>
    /// <param name="askToKeep">Has it call that soon. Called on any thread.</param>
    public void Follow(PlanRequest proxy, ServedTokens tokens, ProxyPlan? far, Action askToKeep) =>
        Put(KeyOf(proxy), new Entry(tokens) { Far = far, AskToKeep = askToKeep });

    /// <summary>Takes over the inputs of a stream.</summary>
    public void Keep(PlanRequest proxy, ServedTokens tokens, KeptInputs inputs)
    {
        (Key key, var entry) = (KeyOf(proxy), new Entry(tokens) { Inputs = inputs });
        const string Duty = "review of an Envoy's inputs";
        entry.Timer = _duties.Timer(Duty, () => _duties.Track(Duty, ReviewAsync(key, entry))).Every(SubscriptionHub.Linger);
        Put(key, entry);
    }

    /// <summary>Notes that a token may not act for a proxy. Inputs that are read with it are dropped.</summary>
    public void Revoke(PlanRequest proxy, string token)
    {
        // What an earlier process has stored stays: after a start without servers, the down policy refuses good tokens, too.
        if (EntryOf(proxy) is not { } entry)
            return;
        stored?.Revoke(proxy, token);
        if (entry.Tokens.Revoke(token))
            Drop(KeyOf(proxy), entry);
    }

    /// <summary>
    /// Returns what is kept for a new stream, with its <see cref="ServedTokens.RightsOf"/>; or null. If it may have the inputs of an open
    /// stream, that is asked for them, so a later call may succeed.
    /// </summary>
    public (KeptInputs Inputs, Authorizer Rights)? Find(PlanRequest proxy, string reader, string token, Caller caller)
    {
        if (EntryOf(proxy) is not { } entry || entry.Tokens.RightsOf(reader, token, caller) is not { } rights)
            return null;
        entry.AskToKeep?.Invoke();
        return entry.Inputs is { } inputs ? (inputs, rights) : null;
    }

    /// <summary>Returns a plan with the newest far endpoints that an earlier stream knows; null if the new one may have none.</summary>
    public ProxyPlan? FarPlan(PlanRequest proxy, string reader, string token, Caller caller)
    {
        if (EntryOf(proxy) is not { } entry)
            return stored?.Find(proxy, reader, token, caller);
        if (entry.Tokens.RightsOf(reader, token, caller) is null)
            return null;
        return entry.Inputs?.FarPlan() ?? entry.Far;
    }

    public async ValueTask DisposeAsync()
    {
        Entry[] entries;
        lock (_gate)
        {
            (_isDisposed, entries) = (true, [.. _entries.Values]);
            _entries.Clear();
        }

        await _duties.StopAsync().ConfigureAwait(false);
        foreach (Entry entry in entries)
            entry.End();
    }

    private static Key KeyOf(PlanRequest proxy) => new(proxy.Node, proxy.Id);

    private Entry? EntryOf(PlanRequest proxy)
    {
        lock (_gate)
            return _entries.GetValueOrDefault(KeyOf(proxy));
    }

    private void Put(Key key, Entry entry)
    {
        Entry? dropped = entry;
        lock (_gate)
        {
            if (!_isDisposed)
                (dropped, _entries[key]) = (_entries.GetValueOrDefault(key), entry);
        }

        dropped?.End();
    }

    private async Task ReviewAsync(Key key, Entry entry)
    {
        if (!isNeeded(key.Node, key.Id) || !await entry.Tokens.CheckAsync(callers).ConfigureAwait(false))
            Drop(key, entry);
    }

    private void Drop(Key key, Entry entry)
    {
        lock (_gate)
        {
            if (_entries.GetValueOrDefault(key) != entry)
                return;
            _entries.Remove(key);
            stored?.Remove(key.Node, key.Id);
        }

        entry.End();
    }

    private sealed record Key(string Node, string Id);

    /// <summary>Either an open stream, or what it has left.</summary>
    private sealed class Entry(ServedTokens tokens)
    {
        public ServedTokens Tokens => tokens;

        public ProxyPlan? Far { get; init; }

        public Action? AskToKeep { get; init; }

        public KeptInputs? Inputs { get; init; }

        public ITimer? Timer { get; set; }

        public void End()
        {
            Timer?.Dispose();
            Inputs?.Dispose();
        }
    }
}
