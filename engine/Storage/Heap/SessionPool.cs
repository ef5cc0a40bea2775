using System.Collections.Concurrent;
using Praetor.Core;

namespace Praetor.Storage.Heap;

/// <summary>Sessions of FASTER, each for one operation at a time. A thread gets back the one that it used last. Thread-safe.</summary>
internal sealed class SessionPool<T>(Func<T> create) : IDisposable where T : class, IDisposable
{
    /// <summary>Reads from disk overlap, and need further sessions. So many of those are kept.</summary>
    private const int MaxShared = 64;

    private readonly Lock _gate = new();
    private readonly ConcurrentQueue<T> _shared = new();
    private PerThread<Spare> _spares = new();

    public T Rent() => _spares.Own?.Swap(null) ?? (_shared.TryDequeue(out T? session) ? session : create());

    public void Return(T session)
    {
        if ((_spares.Own ?? AddSpare()).Swap(session) is not { } further)
            return;
        if (_shared.Count < MaxShared)
            _shared.Enqueue(further);
        else
            further.Dispose();
    }

    public void Dispose()
    {
        foreach (Spare? spare in _spares.All)
            spare?.Swap(null)?.Dispose();
        while (_shared.TryDequeue(out T? session))
            session.Dispose();
    }

    private Spare AddSpare()
    {
        lock (_gate)
            return _spares.Add(new Spare());
    }

    private sealed class Spare
    {
        private T? _session;

        public CachePadding Padding { get; }

        public T? Swap(T? session) => Interlocked.Exchange(ref _session, session);
    }
}
