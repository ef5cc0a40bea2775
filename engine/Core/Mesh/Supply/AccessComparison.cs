using Praetor.Core.Mesh.Plans.Access;

namespace Praetor.Core.Mesh.Supply;

/// <summary>
/// Compares the intentions behind a mark with the present ones. Where it has learned what a digest stands for, only a change that may
/// deny counts. Elsewhere any change does. Not thread-safe.
/// </summary>
/// <param name="key">Has sealed the mark.</param>
/// <param name="mark">Of the proxy.</param>
public sealed class AccessComparison(AccessKey key, AccessMark mark)
{
    /// <summary>The digests of the mark, each with its intentions once these are known.</summary>
    private readonly Dictionary<string, ServiceAccess?> _held = mark.Digests.Distinct(StringComparer.Ordinal)
        .ToDictionary(static digest => digest, static ServiceAccess? (_) => null, StringComparer.Ordinal);

    public AccessMark Mark => mark;

    /// <summary>Takes intentions that the proxy may have.</summary>
    public void Learn(ProxyAccess some)
    {
        foreach (ServiceAccess access in some.Services)
        {
            string digest = key.DigestOf(mark.Seal, access);
            if (_held.ContainsKey(digest))
                _held[digest] = access;
        }
    }

    /// <summary>Judges the proxy by the intentions that a server has just given to its agent.</summary>
    public AccessVerdict Compare(ProxyAccess present)
    {
        Learn(present);
        AccessVerdict[] verdicts = [.. _held.Values.Select(held => VerdictOf(held, present))];
        if (verdicts.Contains(AccessVerdict.MayDeny))
            return AccessVerdict.MayDeny;
        return verdicts.Contains(AccessVerdict.Unknown) ? AccessVerdict.Unknown : AccessVerdict.Admits;
    }

    /// <summary>Returns the hashes of those present intentions that the proxy has exactly. Call it after <see cref="Compare"/>.</summary>
    public string[] Unchanged(ProxyAccess present) =>
        [.. _held.Values.OfType<ServiceAccess>().Where(held => present.Find(held.Service)?.Hash == held.Hash).Select(static it => it.Hash)];

    private static AccessVerdict VerdictOf(ServiceAccess? held, ProxyAccess present)
    {
        if (held is not null && present.Find(held.Service) is { } now)
            return now.MayDeny(held) ? AccessVerdict.MayDeny : AccessVerdict.Admits;
        // The intentions have changed, or the service has left its gateway, or it is one that the agent may not read.
        return present.HasHidden ? AccessVerdict.Unknown : AccessVerdict.MayDeny;
    }
}
