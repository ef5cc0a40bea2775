namespace Praetor.Api.Hosting.Gossip;

/// <summary>
/// Chooses the holdings that fit into an agent's tag. Where programs come and go with tokens of their own, each change would be gossiped
/// to all members. So an agent that has seen too many lists only those that agents use, too. One call at a time.
/// </summary>
internal sealed class HoldingsReport
{
    public const int MaxEntries = 6;

    /// <summary>Enough for the old and the new tokens of some rotations.</summary>
    private const int MaxRemembered = 64;

    private readonly HashSet<Holding> _seen = [];

    /// <summary>Marks that an agent has used. A rotation replaces those, and a program may register with one after that.</summary>
    private readonly HashSet<string> _ofAgents = [];

    /// <summary>Returns the value of the tag.</summary>
    /// <param name="held">All holdings of the agent.</param>
    /// <param name="ofAgents">Marks of the <c>acl.tokens</c> of this agent and of the servers.</param>
    public string Next(HashSet<Holding> held, IEnumerable<string> ofAgents)
    {
        if (_ofAgents.Count > MaxRemembered)
            _ofAgents.IntersectWith(held.Select(static each => each.Mark));
        _ofAgents.UnionWith(ofAgents);
        if (_seen.Count <= MaxEntries)
            _seen.UnionWith(held.Where(static each => each.Holder == Holder.Api));
        bool isBusy = _seen.Count > MaxEntries;
        List<string> entries =
        [
            .. EntriesOf(held.Where(IsUrgent)),
            .. EntriesOf(held.Where(each => !IsUrgent(each) && !(isBusy && each.Holder == Holder.Api))),
        ];
        return string.Join(',', isBusy || entries.Count > MaxEntries ? entries.Take(MaxEntries).Append(Holding.More) : entries);
    }

    private static IEnumerable<string> EntriesOf(IEnumerable<Holding> holdings) =>
        holdings.Select(static each => each.Entry).Order(StringComparer.Ordinal);

    private bool IsUrgent(Holding holding) => holding.Holder == Holder.Recovery || _ofAgents.Contains(holding.Mark);
}
