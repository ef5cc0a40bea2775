using System.Collections;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.Rosters;

namespace Praetor.Core.State.PreparedQueries;

/// <summary>Some instances of a view in an order of their own. Each access decodes one, since together they may not fit.</summary>
internal sealed class QueriedInstances(ServiceView view) : IReadOnlyList<ServiceInstance>
{
    public ServiceView View => view;

    public List<RosterEntry> Entries { get; } = new(view.Count);

    public int Count => Entries.Count;

    public ServiceInstance this[int index] => view.InstanceOf(Entries[index]);

    public IEnumerator<ServiceInstance> GetEnumerator()
    {
        for (int i = 0; i < Count; i++)
            yield return this[i];
    }

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
