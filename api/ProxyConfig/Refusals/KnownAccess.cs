using Praetor.Core.Memory;
using Praetor.Core.Mesh.Plans.Access;

namespace Praetor.Api.ProxyConfig.Refusals;

/// <summary>
/// The intentions behind recent marks, which proxies of one service share. With them, an addition closes no refused proxy. Thread-safe.
/// </summary>
/// <param name="maxBytes">Most memory for all.</param>
internal sealed class KnownAccess(long maxBytes = 16 << 20)
{
    /// <summary>A refused proxy is compared within seconds, and its comparison then keeps what it needs.</summary>
    private const int MaxVersions = 4;

    private const int BytesOfAPart = 512;

    private readonly Lock _gate = new();
    private readonly Dictionary<AccessSubject, LinkedListNode<Versions>> _bySubject = [];
    private readonly LinkedList<Versions> _oldestFirst = new();

    /// <summary>Requires the lock.</summary>
    private MemoryAccount Account => field ??= new(MemoryLedger.OfProcess, AccountKind.Plans, Trim) { CeilingBytes = maxBytes };

    /// <summary>Keeps the intentions of a new mark, and returns an equal object that others have.</summary>
    public ProxyAccess Add(AccessSubject subject, ProxyAccess access)
    {
        string[] hashes = access.Hashes;
        lock (_gate)
        {
            List<ProxyAccess> all = Remove(subject)?.All ?? [];
            access = all.Find(each => each.Hashes.AsSpan().SequenceEqual(hashes)) ?? access;
            var versions = new Versions(subject, [access, .. all.Where(each => each != access).Take(MaxVersions - 1)]);
            _bySubject[subject] = _oldestFirst.AddLast(versions);
            Account.Add(versions.Bytes);
            Trim(Account.RoomBytes);
            return access;
        }
    }

    public List<ProxyAccess> Of(AccessSubject subject)
    {
        lock (_gate)
            return _bySubject.GetValueOrDefault(subject)?.Value.All ?? [];
    }

    private void Trim(long roomBytes)
    {
        lock (_gate)
        {
            while (Account.Bytes > roomBytes && _oldestFirst.First is { } oldest)
                Remove(oldest.Value.Subject);
        }
    }

    private Versions? Remove(AccessSubject subject)
    {
        if (!_bySubject.Remove(subject, out LinkedListNode<Versions>? node))
            return null;
        _oldestFirst.Remove(node);
        Account.Add(-node.Value.Bytes);
        return node.Value;
    }

    /// <summary>The newest first. The list is never changed.</summary>
    private sealed record Versions(AccessSubject Subject, List<ProxyAccess> All)
    {
        public long Bytes { get; } = BytesOfAPart * All.Sum(static one => 1L + one.Services.Sum(each => 1L + each.Plan.Intentions.Count));
    }
}
