namespace Praetor.Tests.Simulation.Move;

/// <summary>The writers and lock contenders of a datacenter, and what they were told. Half of their requests pass no front.</summary>
internal sealed class ModelClients(MoveScenario world, ModelDatacenter datacenter, ModelEntry first)
{
    private const int Contenders = 3;
    private const int Writer = Contenders + 1;

    private readonly HashSet<ModelEntry> _acquired = [];
    private ModelEntry _acknowledged = first;
    private int _believer;

    public ModelEntry Acknowledged => _acknowledged;

    public bool HasWrittenToPraetor { get; private set; }

    public void Tick()
    {
        int client = world.OneIn(2) ? Writer : world.Random.Next(1, Writer);
        ModelHost? front = world.OneIn(2) ? world.Pick(datacenter.Hosts) : null;
        if (front is { IsUp: false } or { Duty.Holds: true })
            return;
        if (front is { Duty.IsSwitched: true })
        {
            if (datacenter.Leader is { } leader && front.Reaches(leader.Host))
                Acknowledge(datacenter.State = Entry(datacenter.State, term: 0, client), isByConsul: false);
            return;
        }

        foreach (ModelHost server in datacenter.Servers)
        {
            if (!world.OneIn(4))
                server.Consul!.Write(client);
        }
    }

    /// <summary>A contender asks for the lock, or gives it up. It ceases to rely on the lock when it sends that.</summary>
    public ModelEntry Entry(ModelEntry last, long term, int client)
    {
        if (client == Writer)
            return last.Then(term, client, last.Holder);
        if (last.Holder == client)
        {
            _believer = _believer == client ? 0 : _believer;
            _acquired.RemoveWhere(entry => entry.Client == client);
            return last.Then(term, client, holder: 0);
        }

        ModelEntry next = last.Then(term, client, last.Holder == 0 ? client : last.Holder);
        if (last.Holder == 0)
            _acquired.Add(next);
        return next;
    }

    public void Acknowledge(ModelEntry entry, bool isByConsul)
    {
        if (_acquired.Remove(entry))
        {
            if (_believer != 0 && _believer != entry.Client)
                throw new InvalidOperationException($"two holders: {_believer} and {entry.Client} in {datacenter.Name}");
            _believer = entry.Client;
        }

        if (isByConsul ? world.HasSwitched && !datacenter.State.Contains(entry) : datacenter.Move.IsCopy)
            throw new InvalidOperationException($"two clusters: {datacenter.Name} has taken write {entry.Index} at {datacenter.Move}");
        if (!_acknowledged.Contains(entry))
        {
            CheckNothingIsLost(entry);
            _acknowledged = entry;
        }

        HasWrittenToPraetor |= !isByConsul;
    }

    public void CheckNothingIsLost(ModelEntry state)
    {
        if (!state.Contains(_acknowledged))
            throw new InvalidOperationException($"lost write: {datacenter.Name} lacks {_acknowledged.Index}, and is at {state.Index}");
    }
}
