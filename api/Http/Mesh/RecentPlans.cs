using Praetor.Core.Acl;
using Praetor.Core.Memory;
using Praetor.Core.Mesh.Plans;

namespace Praetor.Api.Http.Mesh;

/// <summary>
/// The plans that proxies have just received, until they ask for the next change. A plan is only found with the rights that it was
/// made for. One that is lost costs a new plan. Thread-safe.
/// </summary>
/// <param name="maxBytes">Most memory for all plans.</param>
internal sealed class RecentPlans(long maxBytes = 50_000_000)
{
    /// <summary>What an answer or an unshared endpoint of a plan needs.</summary>
    public const int PartBytes = 100;

    /// <summary>A proxy asks again within a fraction of a second. An old plan keeps old instances from being collected.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly Dictionary<Key, LinkedListNode<Kept>> _byKey = [];
    private readonly LinkedList<Kept> _oldestFirst = new();

    /// <summary>Requires the lock.</summary>
    private MemoryAccount Account => field ??= new(MemoryLedger.OfProcess, AccountKind.Plans, Trim) { CeilingBytes = maxBytes };

    /// <summary>Keeps a plan that was sent.</summary>
    public void Put(string proxy, Authorizer rights, PlannedProxy plan, TimeProvider time)
    {
        long parts = plan.AnswerCount + (rights.NodeReadAll && rights.ServiceReadAll ? 0 : plan.EndpointCount);
        var kept = new Kept(new Key(proxy, rights, plan.ContentHash!), plan.WithoutPlan(), parts * PartBytes, time.GetTimestamp());
        lock (_gate)
        {
            Remove(kept.Key);
            _byKey.Add(kept.Key, _oldestFirst.AddLast(kept));
            Account.Add(kept.Bytes);
            while (_oldestFirst.First?.Value is { } oldest && time.GetElapsedTime(oldest.SentAt) > Lifetime)
                Remove(oldest.Key);
            Trim(Account.RoomBytes);
        }
    }

    /// <summary>Removes and returns the plan of a version; null if it is not known.</summary>
    public PlannedProxy? Take(string proxy, Authorizer rights, string version)
    {
        lock (_gate)
            return Remove(new Key(proxy, rights, version));
    }

    private void Trim(long roomBytes)
    {
        lock (_gate)
        {
            while (Account.Bytes > roomBytes && _oldestFirst.First is { } oldest)
                Remove(oldest.Value.Key);
        }
    }

    private PlannedProxy? Remove(Key key)
    {
        if (!_byKey.Remove(key, out LinkedListNode<Kept>? node))
            return null;
        _oldestFirst.Remove(node);
        Account.Add(-node.Value.Bytes);
        return node.Value.Plan;
    }

    private sealed record Key(string Proxy, Authorizer Rights, string Version);

    private sealed record Kept(Key Key, PlannedProxy Plan, long Bytes, long SentAt);
}
