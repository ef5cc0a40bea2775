using System.Collections.Immutable;
using Praetor.Core.State.Catalog;

namespace Praetor.Runtime.Agent;

/// <summary>Ports in use, each with the number of its users. Finds a free port without reading all used ones. Immutable.</summary>
internal sealed class UsedPorts
{
    /// <summary>No port is used.</summary>
    public static readonly UsedPorts Empty =
        new(ImmutableSortedSet.Create<Use>(Comparer<Use>.Create(static (left, right) => left.Port.CompareTo(right.Port))));

    private readonly ImmutableSortedSet<Use> _uses;

    private UsedPorts(ImmutableSortedSet<Use> uses) => _uses = uses;

    /// <summary>Moves one user from a port to another. 0 means no port.</summary>
    public UsedPorts Replace(int from, int to) => from == to ? this : AddUsers(from, -1).AddUsers(to, 1);

    /// <summary>Frees the ports of one service, and takes those of another. Both are optional.</summary>
    public UsedPorts Replace(ServiceRecord? from, ServiceRecord? to)
    {
        UsedPorts used = Replace(from?.GivenPort ?? 0, to?.GivenPort ?? 0);
        if (ReferenceEquals(from?.Ports, to?.Ports))
            return used;
        foreach (ServicePort port in from?.Ports ?? [])
            used = used.AddUsers(port.Port, -1);
        foreach (ServicePort port in to?.Ports ?? [])
            used = used.AddUsers(port.Port, 1);
        return used;
    }

    /// <summary>Frees some ports, and takes others.</summary>
    public UsedPorts ReplaceAll(IEnumerable<int> from, IEnumerable<int> to)
    {
        if (from.SequenceEqual(to))
            return this;
        UsedPorts freed = from.Aggregate(this, static (used, port) => used.AddUsers(port, -1));
        return to.Aggregate(freed, static (used, port) => used.AddUsers(port, 1));
    }

    /// <summary>The lowest port from <paramref name="min"/> on that is not used. The caller checks its upper limit.</summary>
    public int FirstFree(int min)
    {
        int first = _uses.IndexOf(new Use(min, 0));
        if (first < 0)
            return min;
        // Binary search for the first gap: before it, port and position rise together.
        (int low, int high) = (first + 1, _uses.Count);
        while (low < high)
        {
            int middle = (low + high) / 2;
            if (_uses[middle].Port - min == middle - first)
                low = middle + 1;
            else
                high = middle;
        }

        return min + (low - first);
    }

    private UsedPorts AddUsers(int port, int users)
    {
        if (port == 0)
            return this;
        _uses.TryGetValue(new Use(port, 0), out Use use);
        ImmutableSortedSet<Use> others = _uses.Remove(use);
        return new UsedPorts(use.Users + users == 0 ? others : others.Add(new Use(port, use.Users + users)));
    }

    private sealed record Use(int Port, int Users);
}
