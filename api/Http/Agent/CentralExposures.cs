using Praetor.Core.Background;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Agent;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Subscriptions;
using Praetor.Runtime.Watches;

namespace Praetor.Api.Http.Agent;

/// <summary>Reads what config entries say that the sidecars of a service expose (mesh 6). Thread-safe.</summary>
/// <param name="cache">Keeps the entries current.</param>
internal sealed class CentralExposures(ResponseCache cache) : ICentralDefaults
{
    /// <summary>A token with new rights sees other entries at the same index, which ends no wait.</summary>
    private static readonly TimeSpan s_wait = TimeSpan.FromMinutes(1);

    /// <summary>Asks once, without the cache. Returns null if there is no answer.</summary>
    public static async Task<CentralExposure?> AskAsync(DatacenterCall ask, string service, string token, CancellationToken cancellation)
    {
        async Task<DatacenterAnswer<ConfigEntry[]>> AskOneAsync(Topic<ConfigEntry[]> question) =>
            (await ask(question.Request() with { Token = token }, cancellation).ConfigureAwait(false)).As(question.FromBody!);

        Task<DatacenterAnswer<ConfigEntry[]>[]> asked = Task.WhenAll(QuestionsOf(service).Select(AskOneAsync));
        await ((Task)asked).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return asked.IsCompletedSuccessfully ? ExposureIn(await asked.ConfigureAwait(false), service) : null;
    }

    /// <inheritdoc/>
    public async Task<CentralExposure?> ReadAsync(string service, string token, CentralExposure? known, CancellationToken cancellation)
    {
        Topic<ConfigEntry[]>[] questions = QuestionsOf(service);
        DatacenterAnswer<ConfigEntry[]>[] answers = await ReadAllAsync(questions, token, cancellation).ConfigureAwait(false);
        CentralExposure? now = ExposureIn(answers, service);
        if (now is null || now != known)
            return now;
        Task[] Changes(CancellationToken ended) => [.. questions.Select((each, i) => ReadOneAsync(each, token, answers[i].Index, ended))];
        await Waits.FirstOfAsync(Changes, cancellation).ConfigureAwait(false);
        return ExposureIn(await ReadAllAsync(questions, token, cancellation).ConfigureAwait(false), service);
    }

    /// <summary>A name that a filter cannot quote is looked up among all entries.</summary>
    private static Topic<ConfigEntry[]>[] QuestionsOf(string service) =>
    [
        ReceivedEntries.TopicOf(ProxyDefaults.Description, null),
        ReceivedEntries.TopicOf(ServiceDefaults.Description, service.AsSpan().ContainsAny('"', '\\') ? null : [service]),
    ];

    private static CentralExposure? ExposureIn(DatacenterAnswer<ConfigEntry[]>[] answers, string service)
    {
        if (Array.Exists(answers, static answer => answer.Value is null))
            return null;
        var proxy = new ServiceProxy { DestinationServiceName = service };
        var bare = new ServiceRecord { Name = service, Kind = ServiceKinds.ConnectProxy, Proxy = proxy };
        ServiceProxy merged = CentralConfig.Merge(bare, new ReceivedEntries([.. answers.SelectMany(static each => each.Value!)])).Proxy!;
        return new(merged.ExposeChecks, [.. (merged.ExposePaths ?? []).Select(static path => path.ListenerPort)]);
    }

    private Task<DatacenterAnswer<ConfigEntry[]>[]> ReadAllAsync(
        Topic<ConfigEntry[]>[] questions, string token, CancellationToken cancellation) =>
        Task.WhenAll(questions.Select(each => ReadOneAsync(each, token, afterIndex: 0, cancellation)));

    private async Task<DatacenterAnswer<ConfigEntry[]>> ReadOneAsync(
        Topic<ConfigEntry[]> question, string token, long afterIndex, CancellationToken cancellation)
    {
        try
        {
            TimeSpan wait = afterIndex == 0 ? TimeSpan.Zero : s_wait;
            return (await cache.ReadAsync(question, token, afterIndex, wait, cancellation).ConfigureAwait(false)).Answer;
        }
        catch (TooManyWaitersException full)
        {
            return DatacenterAnswer.Failed(full.Message).As(question.FromBody!);
        }
    }
}
