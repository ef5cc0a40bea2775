using Praetor.Core.Acl;

namespace Praetor.Api.Hosting.Gossip;

/// <summary>A program that follows the mesh at this agent with a token of its own configuration.</summary>
/// <param name="Holding">Its kind and its token.</param>
/// <param name="Name">A mark of its node and id; empty if it is unknown.</param>
internal sealed record Asker(Holding Holding, string Name);

/// <summary>
/// The <see cref="Asker"/>s of an agent. Each counts while it has an open call, and for a while afterwards, because it may be about to
/// connect again. Thread-safe.
/// </summary>
/// <param name="time">Clock.</param>
/// <param name="isOn">False without access control.</param>
internal sealed class Askers(TimeProvider time, bool isOn)
{
    /// <summary>Bounds the ended calls that are remembered. Open ones always count.</summary>
    public const int MaxRemembered = 16_384;

    /// <summary>A built-in proxy asks again within five seconds, and an Envoy that had a stream within one.</summary>
    public static readonly TimeSpan Linger = TimeSpan.FromSeconds(7);

    /// <summary>An Envoy that has found its agent down pauses for up to 30 seconds.</summary>
    public static readonly TimeSpan AfterStart = TimeSpan.FromSeconds(35);

    /// <summary>Longer than the pause between two blocking queries.</summary>
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly Dictionary<Asker, Calls> _all = [];

    /// <summary>Notes a call until the result is disposed. Null if it has no token.</summary>
    public IDisposable? Enter(Holder holder, string node, string id, string token)
    {
        if (!isOn || token is "" or AclBuiltIn.AnonymousSecret)
            return null;
        var asker = new Asker(new(holder, UsedSecrets.MarkIfRandom(token)), UsedSecrets.MarkOf($"{node}/{id}"));
        lock (_gate)
            CallsOf(asker).Open++;
        return new Call(this, asker);
    }

    /// <summary>Notes one that has asked the last process of this agent.</summary>
    public void Expect(Asker asker)
    {
        lock (_gate)
            CallsOf(asker).Keep(time.GetTimestamp(), AfterStart);
    }

    /// <summary>Returns those that count, and forgets the others. One that is back with another token no longer has the old one.</summary>
    public List<Asker> Present()
    {
        lock (_gate)
        {
            HashSet<string> connected = [.. _all.Where(static each => each.Value.Open > 0).Select(static each => each.Key.Name)];
            foreach ((Asker asker, Calls calls) in _all)
            {
                TimeSpan patience = connected.Contains(asker.Name) ? s_pause : calls.Patience;
                if (calls.Open == 0 && time.GetElapsedTime(calls.EndedAt) >= patience)
                    _all.Remove(asker);
            }

            return [.. _all.Keys];
        }
    }

    /// <summary>Requires the lock.</summary>
    private Calls CallsOf(Asker asker) => _all.GetValueOrDefault(asker) ?? (_all[asker] = new Calls());

    private void Leave(Asker asker)
    {
        lock (_gate)
        {
            Calls calls = _all[asker];
            calls.Open--;
            calls.Keep(time.GetTimestamp(), Linger);
            if (calls.Open == 0 && _all.Count > MaxRemembered)
                _all.Remove(asker);
        }
    }

    private sealed class Calls
    {
        public int Open { get; set; }

        public long EndedAt { get; private set; }

        public TimeSpan Patience { get; private set; }

        public void Keep(long from, TimeSpan patience)
        {
            EndedAt = from;
            Patience = patience;
        }
    }

    private sealed class Call(Askers askers, Asker asker) : IDisposable
    {
        public void Dispose() => askers.Leave(asker);
    }
}
