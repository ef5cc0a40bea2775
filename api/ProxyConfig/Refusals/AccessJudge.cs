using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Plans.Access;
using Praetor.Core.Mesh.Supply;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Subscriptions;

namespace Praetor.Api.ProxyConfig.Refusals;

/// <summary>Marks the intentions of the proxies outside an agent, and judges these marks after a refusal. Thread-safe.</summary>
/// <param name="keys">Make the marks.</param>
/// <param name="subscriptions">Of the agent.</param>
/// <param name="agentToken">Returns its token. Secret.</param>
/// <param name="find">Returns a registration by its node and id, from the agent or else from a server's catalog; or null.</param>
internal sealed class AccessJudge(
    AccessKeys keys, SubscriptionHub subscriptions, Func<string> agentToken, Func<string, string, ServiceRecord?> find)
{
    private readonly KnownAccess _known = new();

    public SubscriptionHub Subscriptions => subscriptions;

    /// <summary>Reads the intentions of refused proxies, and reports them. Secret.</summary>
    public string AgentToken => agentToken();

    /// <summary>Returns a proxy's registration; null if there is none.</summary>
    public ServiceRecord? Find(string node, string id) => find(node, id) is { Kind.Length: > 0 } proxy ? proxy : null;

    /// <summary>True if a proxy is registered for a subject. Otherwise the holder of its mark must cause no report about that id.</summary>
    public bool IsRegistered(string node, string id, AccessSubject subject) => Find(node, id) is { } proxy
        && AccessSubject.OfAny(proxy.Kind, ProxyRights.ServiceOf(proxy)).Name.Equals(subject.Name, StringComparison.OrdinalIgnoreCase);

    /// <summary>True if this agent has made a mark for a proxy.</summary>
    public bool HasSealed(AccessMark mark, string id) => keys.Of(mark, id) is not null;

    /// <inheritdoc cref="AccessKeys.For"/>
    public AccessKey KeyFor(bool isLocal) => keys.For(isLocal);

    /// <inheritdoc cref="KnownAccess.Add"/>
    public ProxyAccess Remember(AccessSubject subject, ProxyAccess access) => _known.Add(subject, access);

    /// <summary>Begins to compare a mark with the present intentions. Null if the mark is of an unknown key, or of another proxy.</summary>
    /// <param name="id">Of the proxy.</param>
    /// <param name="mark">What it has shown.</param>
    /// <param name="deniesByDefault">See <see cref="ProxySource.DeniesByDefault"/>.</param>
    /// <param name="changed">Called on any thread.</param>
    public WatchedMark? Watch(string id, AccessMark mark, bool deniesByDefault, Action changed)
    {
        if (keys.Of(mark, id) is not { } key)
            return null;
        var comparison = new AccessComparison(key, mark);
        _known.Of(mark.Subject).ForEach(comparison.Learn);
        return new(comparison, new AccessWatch(subscriptions, agentToken, mark.Subject, changed) { DeniesByDefault = deniesByDefault });
    }
}

/// <summary>The verdict about a mark. Immutable.</summary>
/// <param name="Verdict">The verdict.</param>
/// <param name="Unchanged">The hashes of the present intentions that the proxy has.</param>
internal sealed record MarkVerdict(AccessVerdict Verdict, string[] Unchanged)
{
    public static MarkVerdict Unknown { get; } = new(AccessVerdict.Unknown, []);
}

/// <summary>One mark, while it is compared with the present intentions. For one caller at a time.</summary>
internal sealed class WatchedMark(AccessComparison comparison, AccessWatch watch) : IDisposable
{
    private (ProxyAccess? Present, MarkVerdict Verdict) _last = (null, MarkVerdict.Unknown);

    public AccessMark Mark => comparison.Mark;

    /// <summary>Returns the verdict; null until the first attempt to read the intentions has ended.</summary>
    public MarkVerdict? Judge()
    {
        if (watch.Read(out bool isPending) is not { } present)
            return isPending ? null : MarkVerdict.Unknown;
        if (_last.Present != present)
            _last = (present, new(comparison.Compare(present), comparison.Unchanged(present)));
        return _last.Verdict;
    }

    public void Dispose() => watch.Dispose();
}
