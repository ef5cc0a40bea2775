using Praetor.Runtime.Agent.Store;

namespace Praetor.Runtime.Agent;

/// <summary>
/// The ports at which proxies expose checks (mesh 6). A check keeps its port for as long as it exists, also on disk and while no proxy
/// exposes it, because <c>redirect-traffic</c> has opened only that one. Callers make one change at a time.
/// </summary>
internal sealed class CheckPorts(RegistrationFiles files, AgentOptions options)
{
    // How a port is used. These texts are stored.
    private const string Idle = "idle", ByDefaults = "central", ByRegistration = "registered";

    /// <summary>Follows the stored use of a port that was taken over from Consul.</summary>
    private const string MovedSuffix = " moved";

    private readonly StoredPorts _stored = new(files, "\0port:");
    private readonly Dictionary<string, Holding> _byCheck = new(StringComparer.Ordinal);
    private readonly Dictionary<int, string> _holders = [];
    private UsedPorts _used = UsedPorts.Empty;

    /// <summary>The checks that central defaults may have exposed last.</summary>
    public IEnumerable<string> Central => _byCheck.Where(static each => each.Value.Use == ByDefaults).Select(static each => each.Key);

    private int Min => Math.Max(1, options.ExposeMinPort);

    /// <summary>Returns the port of a check; 0 if it has none.</summary>
    public int Of(string checkId) => _byCheck.GetValueOrDefault(checkId)?.Port ?? 0;

    /// <summary>Returns the check that has a port; null if it is free.</summary>
    public string? HolderOf(int port) => _holders.GetValueOrDefault(port);

    /// <summary>True if a check has had this port since a move from Consul.</summary>
    public bool IsFromMove(string checkId, int port) => _byCheck.GetValueOrDefault(checkId) is { IsMoved: true } held && held.Port == port;

    /// <summary>True for a port that the configuration allows.</summary>
    public bool IsInRange(int port) => port >= Min && port <= options.ExposeMaxPort;

    /// <summary>Takes the ports out of the results of the last run. A move from Consul leaves them in the results of the checks.</summary>
    public void TakeFrom(List<StoredCheckState> results)
    {
        foreach ((string id, int port, string use) in _stored.TakeFrom(results))
        {
            if (IsInRange(port) && HolderOf(port) is null)
                Hold(id, Holding.Parse(port, use));
            else
                _stored.Remove(id);
        }

        // Consul does not say why it exposes a check. A registration that asks for it corrects this.
        foreach (StoredCheckState moved in results.Where(each => IsInRange(each.ExposedPort)).DistinctBy(static each => each.ExposedPort))
            Set(moved.CheckId, new(moved.ExposedPort, ByDefaults, IsMoved: true));
    }

    /// <summary>Frees the ports of the checks that a start has not found.</summary>
    public void KeepOnly(LocalSnapshot local)
    {
        foreach (string id in _byCheck.Keys.Where(id => !local.Checks.ContainsKey(id)).ToList())
            Free(id);
    }

    /// <summary>Stores the port of a check, and how it is used now.</summary>
    public void Note(LocalCheck check)
    {
        string id = check.Record.CheckId;
        if (check.Record.ExposedPort != 0)
            Set(id, new(check.Record.ExposedPort, check.IsCentrallyExposed ? ByDefaults : ByRegistration, check.HasPortFromMove));
        else if (_byCheck.TryGetValue(id, out Holding? held))
            Set(id, held with { Use = Idle });
    }

    /// <summary>Gives a check a certain port. The check that had it has none afterwards.</summary>
    public void Give(string checkId, int port) => Set(checkId, new(port, ByRegistration));

    /// <summary>Frees the port of a check, if it has one.</summary>
    public void Free(string checkId)
    {
        if (Release(checkId))
            _stored.Remove(checkId);
    }

    /// <summary>Returns a port for a check that has none; 0 if there is none. In a full range, it is that of another check.</summary>
    /// <param name="local">All services and checks.</param>
    /// <param name="isCentral">Only defaults ask for the port, so it must not be one that a registration names.</param>
    public int Find(LocalSnapshot local, bool isCentral)
    {
        int port = _used.FirstFree(Min);
        while (isCentral && local.FirstUnconfiguredPort(port) is var next && next != port)
            port = _used.FirstFree(next);
        if (IsInRange(port))
            return port;
        IEnumerable<int> spare = PortsWhere((_, use) => use == Idle);
        if (isCentral)
            return spare.FirstOrDefault(each => local.FirstUnconfiguredPort(each) == each);
        // A registration would be refused. But a check that only defaults expose can go to its service, and a stored one may be gone.
        return spare
            .Concat(PortsWhere((_, use) => use == ByDefaults))
            .Concat(PortsWhere((id, _) => !local.Checks.ContainsKey(id)))
            .FirstOrDefault();
    }

    private IEnumerable<int> PortsWhere(Func<string, string, bool> fits) =>
        _byCheck.Where(each => fits(each.Key, each.Value.Use)).Select(static each => each.Value.Port).OrderDescending();

    private void Set(string checkId, Holding holding)
    {
        if (_byCheck.GetValueOrDefault(checkId) == holding)
            return;
        Release(checkId);
        if (HolderOf(holding.Port) is { } other)
            Free(other);
        Hold(checkId, holding);
        _stored.Put(checkId, holding.Port, holding.Text);
    }

    private void Hold(string checkId, Holding holding)
    {
        _byCheck[checkId] = holding;
        _holders[holding.Port] = checkId;
        _used = _used.Replace(0, holding.Port);
    }

    private bool Release(string checkId)
    {
        if (!_byCheck.Remove(checkId, out Holding? held))
            return false;
        _holders.Remove(held.Port);
        _used = _used.Replace(held.Port, 0);
        return true;
    }

    private sealed record Holding(int Port, string Use, bool IsMoved = false)
    {
        public string Text => IsMoved ? Use + MovedSuffix : Use;

        public static Holding Parse(int port, string text) =>
            text.EndsWith(MovedSuffix, StringComparison.Ordinal) ? new(port, text[..^MovedSuffix.Length], IsMoved: true) : new(port, text);
    }
}
