using Praetor.Api.Dns.Answers;
using Praetor.Core.Caching;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.Rosters;

namespace Praetor.Api.Dns.Draws;

/// <summary>The prepared instances of a service, and the pools that are asked for. Not thread-safe.</summary>
internal sealed class InstanceTable
{
    /// <summary>Each change is shown to all pools, and a question searches them.</summary>
    public const int MaxPools = 64;

    private const int EmptyBytes = 900;
    private const int EntryBytes = 44;

    /// <summary>An unused pool is dropped after one change for each instance, plus this number.</summary>
    private const int SpareChanges = 64;

    private readonly Dictionary<long, InstanceAnswers> _instances = [];
    private readonly NameTally _tags = new();
    private readonly NameTally _ports = new();
    private readonly List<PoolBuilder> _pools = [];
    private long _instanceBytes;

    /// <summary>Estimated memory with the pools for addresses and SRV records. With less, they would replace each other.</summary>
    public long LeastBytes => OwnBytes + (2L * UrnBuilder.LotBytes * _instances.Count);

    /// <summary>True if most instances have gone, whose room the dictionaries still have.</summary>
    public bool IsSparse => _instances.Capacity > (4 * _instances.Count) + SpareChanges;

    private long OwnBytes => EmptyBytes + _instanceBytes + _tags.Bytes + _ports.Bytes;

    /// <summary>False if no instance has the tag, or none the port.</summary>
    public bool MayHave(in Wish wish) => _tags.Allows(wish.Tag) && _ports.Allows(wish.Port);

    /// <summary>Follows a change of an instance's checks.</summary>
    public void SetHealth(RosterEntry entry, InstanceHealth health)
    {
        InstanceAnswers before = _instances[entry.VersionOfService()];
        if (health != before.Health)
            ShowPools(before, _instances[entry.VersionOfService()] = before.With(health));
    }

    public void Add(RosterEntry entry, InstanceAnswers instance)
    {
        _instances.Add(entry.VersionOfService(), instance);
        Count(instance, 1);
        ShowPools(null, instance);
    }

    public void Remove(RosterEntry entry)
    {
        if (!_instances.Remove(entry.VersionOfService(), out InstanceAnswers? instance))
            return;
        Count(instance, -1);
        ShowPools(instance, null);
    }

    /// <summary>Returns the pool for a wish. A missing one is made only if <paramref name="mayVisitAll"/>.</summary>
    public Pool? PoolOf(in Wish wish, bool mayVisitAll)
    {
        foreach (PoolBuilder known in _pools)
        {
            if (known.Serves(wish))
                return known.Publish();
        }

        if (!mayVisitAll)
            return null;
        var pool = new PoolBuilder(wish.Rule, wish.Tag.ToString(), wish.Port.ToString());
        foreach ((_, InstanceAnswers instance) in _instances)
            pool.Count(instance, 1);
        // The last ones are dropped first: the oldest pools of tags and ports.
        int firstPart = _pools.FindIndex(static each => each.IsPart);
        _pools.Insert(!pool.IsPart ? 0 : firstPart < 0 ? _pools.Count : firstPart, pool);
        return pool.Publish();
    }

    /// <summary>Drops the pools that are idle or too many, and returns the others. It adds all its memory to the bytes.</summary>
    public Pool[] Publish(ReadBudget budget, ref long bytes)
    {
        bytes += OwnBytes;
        var pools = new Pool[_pools.Count];
        int kept = 0;
        for (int i = 0; i < pools.Length && kept < MaxPools; i++)
        {
            PoolBuilder pool = _pools[i];
            pools[kept] = pool.Publish();
            if (pool.IdleChanges > _instances.Count + SpareChanges || !budget.Fits(bytes + pool.Bytes))
                continue;
            bytes += pool.Bytes;
            _pools[kept++] = pool;
        }

        _pools.RemoveRange(kept, pools.Length - kept);
        Array.Resize(ref pools, kept);
        return pools;
    }

    private void ShowPools(InstanceAnswers? before, InstanceAnswers? after)
    {
        foreach (PoolBuilder pool in _pools)
        {
            pool.Count(before, -1);
            pool.Count(after, 1);
            pool.IdleChanges++;
        }
    }

    private void Count(InstanceAnswers instance, int sign)
    {
        _instanceBytes += sign * (EntryBytes + instance.Bytes);
        // Instances may share their node, which then counts once.
        instance.Node.Users += sign;
        if (instance.Node.Users == (sign > 0 ? 1 : 0))
            _instanceBytes += sign * instance.Node.Bytes;
        foreach (ref string tag in instance.LowerTags.AsSpan())
            tag = _tags.Count(tag, sign);
        foreach (ServicePort port in instance.Ports ?? [])
            _ports.Count(port.Name.ToLowerInvariant(), sign);
    }
}
