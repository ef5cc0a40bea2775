namespace Praetor.Api.Hosting.Gossip;

/// <summary>
/// Chooses the holdings that fit into an agent's tag. Where programs come and go with tokens of their own, each change would be gossiped
/// to all members. So an agent that has seen too many lists only those that agents use, too. One call at a time.
/// </summary>
internal sealed class HoldingsReport
{
    public const int MaxEntries = 6;

    /// <summary>Enough for the old and the new tokens of some rotations.</summary>
    private const int MaxRemembered = 64, RememberedGenerations = 4;

    private readonly HashSet<Holding> _registered = [];

    /// <summary>Counted apart, so that proxies never push the token of a registration out of the tag.</summary>
    private readonly HashSet<Holding> _asking = [];

    /// <summary>Marks that an agent has used. A rotation replaces those, and a program may register with one after that.</summary>
    private readonly HashSet<string> _ofAgents = [];

    /// <summary>True once it has held a token that is no UUID.</summary>
    private bool _hasHadUnmarked;

    /// <summary>Returns the value of the tag.</summary>
    /// <param name="held">All holdings of the agent.</param>
    /// <param name="ofAgents">Marks of the <c>acl.tokens</c> of this agent and of others.</param>
    public string Next(HashSet<Holding> held, IReadOnlyCollection<string> ofAgents)
    {
        if (_ofAgents.Count > MaxRemembered + (RememberedGenerations * ofAgents.Count))
            _ofAgents.IntersectWith(held.Select(static each => each.Mark));
        _ofAgents.UnionWith(ofAgents);
        List<Holding> others = [.. held.Where(each => each.Holder != Holder.Recovery && !IsOfAgents(each))];
        _hasHadUnmarked |= others.RemoveAll(static each => each.Mark.Length == 0) > 0;
        // A proxy mostly has the token of its registration, which needs no second entry.
        HashSet<string> marks = [.. others.Where(static each => !each.IsAsker).Select(static each => each.Mark)];
        List<Holding> askers = others.FindAll(each => each.IsAsker && !marks.Contains(each.Mark));
        bool hasManyRegistered = HasSeenTooMany(_registered, held.Where(static each => each.Holder == Holder.Api));
        bool hasManyAskers = hasManyRegistered || HasSeenTooMany(_asking, askers);
        List<string> entries =
        [
            .. EntriesOf(held.Where(static each => each.Holder == Holder.Recovery)),
            .. EntriesOf(held.Where(each => each.Holder != Holder.Recovery && IsOfAgents(each))),
            .. EntriesOf(others.Where(each => !each.IsAsker && !(hasManyRegistered && each.Holder == Holder.Api))),
            .. EntriesOf(hasManyAskers ? [] : askers),
        ];
        bool isWhole = !hasManyAskers && !_hasHadUnmarked && entries.Count <= MaxEntries;
        return string.Join(',', isWhole ? entries : entries.Take(MaxEntries).Append(Holding.More));
    }

    /// <summary>True if agents use its token, or have done so.</summary>
    public bool IsOfAgents(Holding holding) => _ofAgents.Contains(holding.Mark);

    /// <summary>Notes a token that agents have used before this one started.</summary>
    public void Remember(string mark) => _ofAgents.Add(mark);

    private static bool HasSeenTooMany(HashSet<Holding> seen, IEnumerable<Holding> present)
    {
        if (seen.Count <= MaxEntries)
            seen.UnionWith(present);
        return seen.Count > MaxEntries;
    }

    private static IEnumerable<string> EntriesOf(IEnumerable<Holding> holdings) =>
        holdings.Select(static each => each.Entry).Order(StringComparer.Ordinal);
}
