namespace Praetor.Tests.Simulation.Move;

/// <summary>A log up to one entry, and the state after it. Consul's log goes on as Praetor's after the import.</summary>
internal sealed class ModelEntry(ModelHost[] voters, ModelHost[] others)
{
    public ModelEntry? Previous { get; private init; }

    public long Index { get; private init; }

    public long Term { get; private init; }

    public ModelHost[] Voters => voters;

    public ModelHost[] Others => others;

    /// <summary>Index of the entry that has set the servers.</summary>
    public long ServersIndex { get; private init; }

    /// <summary>The client that holds the lock; 0 for none.</summary>
    public int Holder { get; private init; }

    /// <summary>The client that has sent the entry; 0 for Consul itself.</summary>
    public int Client { get; private init; }

    public ModelEntry Then(long term, int client, int holder) => new(voters, others)
    {
        Previous = this,
        Index = Index + 1,
        Term = term,
        ServersIndex = ServersIndex,
        Client = client,
        Holder = holder,
    };

    public ModelEntry Then(ModelHost[] nextVoters, ModelHost[] nextOthers) =>
        new(nextVoters, nextOthers) { Previous = this, Index = Index + 1, Term = Term, ServersIndex = Index + 1, Holder = Holder };

    public bool Contains(ModelEntry entry)
    {
        ModelEntry at = this;
        while (at.Index > entry.Index)
            at = at.Previous!;
        return at == entry;
    }
}
