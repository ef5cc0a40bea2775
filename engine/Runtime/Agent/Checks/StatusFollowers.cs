namespace Praetor.Runtime.Agent.Checks;

/// <summary>Alias checks by the service that they follow, so that a change wakes only those that it concerns. Thread-safe.</summary>
internal sealed class StatusFollowers
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, HashSet<Action>> _byService = new(StringComparer.Ordinal);

    /// <summary>Calls <paramref name="wake"/> after each change of that service or of the node's checks. It must not block.</summary>
    public void Add(string serviceId, Action wake)
    {
        lock (_gate)
        {
            if (!_byService.TryGetValue(serviceId, out HashSet<Action>? followers))
                _byService[serviceId] = followers = [];
            followers.Add(wake);
        }
    }

    /// <summary>Undoes <see cref="Add"/>.</summary>
    public void Remove(string serviceId, Action wake)
    {
        lock (_gate)
        {
            if (_byService.TryGetValue(serviceId, out HashSet<Action>? followers) && followers.Remove(wake) && followers.Count == 0)
                _byService.Remove(serviceId);
        }
    }

    /// <summary>A service or one of its checks came, went or changed. The empty id means a check of the node, which all follow.</summary>
    public void Wake(string serviceId)
    {
        Action[] woken;
        lock (_gate)
        {
            woken = serviceId.Length == 0
                ? [.. _byService.Values.SelectMany(static followers => followers)]
                : _byService.GetValueOrDefault(serviceId)?.ToArray() ?? [];
        }

        foreach (Action wake in woken)
            wake();
    }
}
