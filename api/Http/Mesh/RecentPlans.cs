using Praetor.Core.Acl;
using Praetor.Core.Mesh.Plans;

namespace Praetor.Api.Http.Mesh;

/// <summary>
/// The plans that proxies have just received, until they ask for the next change. A plan is only found with the rights that it was
/// made for. One that is lost costs a new plan. Thread-safe.
/// </summary>
/// <param name="maxSize">Limit of answers and unshared endpoints in all plans; each needs about 100 bytes.</param>
internal sealed class RecentPlans(int maxSize = 500_000)
{
    /// <summary>A proxy asks again within a fraction of a second. An old plan keeps old instances from being collected.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly Dictionary<Key, LinkedListNode<Kept>> _byKey = [];
    private readonly LinkedList<Kept> _oldestFirst = new();
    private long _size;

    /// <summary>Keeps a plan that was sent.</summary>
    public void Put(string proxy, Authorizer rights, PlannedProxy plan, TimeProvider time)
    {
        int size = plan.AnswerCount + (rights.NodeReadAll && rights.ServiceReadAll ? 0 : plan.EndpointCount);
        var kept = new Kept(new Key(proxy, rights, plan.ContentHash!), plan.WithoutPlan(), size, time.GetTimestamp());
        lock (_gate)
        {
            Remove(kept.Key);
            _byKey.Add(kept.Key, _oldestFirst.AddLast(kept));
            _size += size;
            while (_oldestFirst.First?.Value is { } oldest && (_size > maxSize || time.GetElapsedTime(oldest.SentAt) > Lifetime))
                Remove(oldest.Key);
        }
    }

    /// <summary>Removes and returns the plan of a version; null if it is not known.</summary>
    public PlannedProxy? Take(string proxy, Authorizer rights, string version)
    {
        lock (_gate)
            return Remove(new Key(proxy, rights, version));
    }

    private PlannedProxy? Remove(Key key)
    {
        if (!_byKey.Remove(key, out LinkedListNode<Kept>? node))
            return null;
        _oldestFirst.Remove(node);
        _size -= node.Value.Size;
        return node.Value.Plan;
    }

    private sealed record Key(string Proxy, Authorizer Rights, string Version);

    private sealed record Kept(Key Key, PlannedProxy Plan, int Size, long SentAt);
}
