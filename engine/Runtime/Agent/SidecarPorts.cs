using Praetor.Core.State.Catalog;
using Praetor.Runtime.Agent.Store;

namespace Praetor.Runtime.Agent;

/// <summary>
/// Stores the ports that sidecars from configuration files were assigned, because <c>redirect-traffic</c> leads calls there. A sidecar
/// from the API has its port in its own file. Callers make one change at a time.
/// </summary>
internal sealed class SidecarPorts(RegistrationFiles files)
{
    private readonly StoredPorts _stored = new(files, "\0sidecar:");
    private readonly Dictionary<string, int> _ports = new(StringComparer.Ordinal);

    /// <summary>During a start: the services so far, and a stand-in for each sidecar that is yet to get its port back.</summary>
    public LocalSnapshot? WithReservedPorts { get; private set; }

    /// <summary>Takes the ports out of the results of the last run. Drops those whose sidecar is gone, or that a file names.</summary>
    public void TakeFrom(List<StoredCheckState> results, AgentDefinitions definitions)
    {
        ServiceRecord[] sidecars = [.. definitions.Services.Select(static each => Sidecar.Of(each)?.Service).OfType<ServiceRecord>()];
        HashSet<string> ids = [.. sidecars.Select(static each => each.Id)];
        IEnumerable<ServiceRecord> defined = definitions.Services.Select(static each => each.Service).Concat(sidecars);
        HashSet<int> named = [.. defined.Select(static each => each.Port)];
        foreach ((string id, int port, _) in _stored.TakeFrom(results))
        {
            if (ids.Contains(id) && port != 0 && named.Add(port))
            {
                _ports[id] = port;
                var standIn = new LocalService { Record = new ServiceRecord { Id = id, Name = id, Port = port } };
                WithReservedPorts = (WithReservedPorts ?? LocalSnapshot.Empty).WithService(id, standIn);
            }
            else
            {
                _stored.Remove(id);
            }
        }
    }

    /// <summary>All files are registered.</summary>
    public void EndLoading() => WithReservedPorts = null;

    /// <summary>Notes a service that was registered.</summary>
    /// <param name="service">The service.</param>
    /// <param name="isAssigned">The agent has chosen its port.</param>
    public void Note(LocalService service, bool isAssigned)
    {
        ServiceRecord record = service.Record;
        WithReservedPorts = WithReservedPorts?.WithService(record.Id, service);
        if (!isAssigned || service.Source != DefinitionSource.File)
        {
            Forget(record.Id);
        }
        else if (_ports.GetValueOrDefault(record.Id) != record.Port)
        {
            _ports[record.Id] = record.Port;
            _stored.Put(record.Id, record.Port);
        }
    }

    /// <summary>Forgets the port of a service, if one is stored.</summary>
    public void Forget(string id)
    {
        if (_ports.Remove(id))
            _stored.Remove(id);
    }
}
