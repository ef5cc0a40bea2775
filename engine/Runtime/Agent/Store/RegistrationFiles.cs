using Microsoft.Extensions.Logging;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Runtime.Agent.Checks;

namespace Praetor.Runtime.Agent.Store;

/// <summary>Registrations on disk. Only those that came over HTTP are kept: a configuration file is the only home of what it defines (http-agent 2.9).</summary>
/// <param name="store">The disk.</param>
/// <param name="logger">Log.</param>
/// <param name="restoring">Fails while the file of a service is unreadable. Optional.</param>
internal sealed class RegistrationFiles(IAgentStore store, ILogger logger, DutyState? restoring)
{
    /// <summary>Paths of the unreadable files of services, until their services are registered again.</summary>
    private readonly List<string> _unreadable = [];

    /// <summary>Services of the last run, without those that cannot be read.</summary>
    public List<StoredService> Services()
    {
        List<StoredDocument> damaged = [];
        List<StoredService> services = Load(AgentFileKind.Service, AgentFiles.DecodeService, damaged);
        _unreadable.AddRange(damaged.Select(static file => file.Place).Where(FileAgentStore.IsOfAnId));
        TellUnreadable();
        return services;
    }

    /// <summary>Checks of the last run, with a <see cref="DamagedCheck"/> for each that cannot be read.</summary>
    public List<StoredCheck> Checks(List<StoredService> services)
    {
        List<StoredDocument> damaged = [];
        List<StoredCheck> checks = Load(AgentFileKind.Check, AgentFiles.DecodeCheck, damaged);
        return [.. checks, .. damaged.Select(file => DamagedCheck.For(file, services)).OfType<StoredCheck>()];
    }

    /// <summary>Results of the last run, expired or not, and what else is stored in their form.</summary>
    public List<StoredCheckState> Results() => Load(AgentFileKind.CheckState, AgentFiles.DecodeState);

    /// <summary>
    /// Takes the boot id of the last run out of its results, and queues this one. Returns true if they differ. The id is stored as
    /// an expired result of no check.
    /// </summary>
    public bool TakeBootId(List<StoredCheckState> results, string? bootId)
    {
        string? lastBoot = results.Find(static result => result.CheckId.Length == 0)?.Output;
        results.RemoveAll(static result => result.CheckId.Length == 0);
        if (bootId is not null && lastBoot != bootId)
            PutResult("", "", bootId, DateTimeOffset.UnixEpoch);
        return bootId is not null && lastBoot is not null && lastBoot != bootId;
    }

    /// <summary>Queues the result of a check, which counts at a start before <paramref name="expires"/>.</summary>
    public void PutResult(string checkId, string status, string output, DateTimeOffset expires) => store.Put(
        AgentFileKind.CheckState, checkId,
            AgentFiles.Encode(new StoredCheckState(checkId, status, output, expires.ToUnixTimeMilliseconds())));

    /// <summary>Queues the removal of a result.</summary>
    public void RemoveResult(string checkId) => store.Remove(AgentFileKind.CheckState, checkId);

    /// <summary>Queues a service's file.</summary>
    public void Put(LocalService service)
    {
        var stored = new StoredService(service.Record, service.Token, service.IsSidecar) { LostChecks = service.LostChecks };
        if (service.Source == DefinitionSource.Api)
            store.Put(AgentFileKind.Service, service.Record.Id, AgentFiles.Encode(stored));
        else
            RemoveService(service.Record.Id);
        if (_unreadable.RemoveAll(path => Path.GetFileName(path) == FileAgentStore.NameOf(service.Record.Id)) > 0)
            TellUnreadable();
    }

    /// <summary>Queues a check's file. It has no address of a proxy, because the proxy may be another one after a restart.</summary>
    public void Put(LocalCheck check)
    {
        if (check.Record.Type == DamagedCheck.Type)
            return;
        check = ExposedChecks.Direct(check);
        if (check.Source == DefinitionSource.Api)
            store.Put(AgentFileKind.Check, check.Record.CheckId, AgentFiles.Encode(new StoredCheck(check.Record, check.Spec, check.Token)));
        else
            RemoveCheck(check.Record.CheckId);
    }

    /// <summary>Queues the removal of a service's file.</summary>
    public void RemoveService(string id) => store.Remove(AgentFileKind.Service, id);

    /// <summary>Queues the removal of a check's file. Its last result stays, for the definition that takes its place.</summary>
    public void RemoveCheck(string id) => store.Remove(AgentFileKind.Check, id);

    /// <summary>Waits until everything queued is on disk.</summary>
    /// <returns>Null, or why it cannot be written.</returns>
    public async ValueTask<AgentRefusal?> FlushAsync()
    {
        try
        {
            await store.FlushAsync().ConfigureAwait(false);
            return null;
        }
        catch (IOException failure)
        {
            return AgentRefusal.Failed($"failed writing to disk: {failure.Message}");
        }
    }

    private void TellUnreadable() => restoring?.Set(_unreadable.Count > 0 ? string.Join(", ", _unreadable) : null);

    private List<T> Load<T>(AgentFileKind kind, Func<byte[], T> decode, List<StoredDocument>? damaged = null)
    {
        var decoded = new List<T>();
        foreach (StoredDocument document in store.Load(kind))
        {
            try
            {
                decoded.Add(decode(document.Json));
            }
            catch (Exception malformed) when (AgentFiles.IsMalformed(malformed))
            {
                AgentLog.FileUnreadable(logger, document.Place, GoQuote.Quote(malformed.Message));
                damaged?.Add(document);
            }
        }

        return decoded;
    }
}
