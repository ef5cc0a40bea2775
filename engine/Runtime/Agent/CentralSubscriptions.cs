using Praetor.Core.Acl;
using Praetor.Core.Background;
using Praetor.Core.Mesh.Entries;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Subscriptions;

namespace Praetor.Runtime.Agent;

/// <summary>
/// Subscribes to the central defaults of each proxy that has checks to expose, with the token of its registration. While they are unknown
/// or refused, the last ones stay in force. Call its methods, except for the disposal, only during a change of the agent.
/// </summary>
internal sealed class CentralSubscriptions(LocalAgent agent, AgentParts parts, SubscriptionHub hub) : IAsyncDisposable
{
    private static readonly TimeSpan s_applyRetry = TimeSpan.FromSeconds(5);

    private readonly Duties _duties = new(parts.Time, parts.Failures);
    private readonly Dictionary<string, Proxy> _proxies = new(StringComparer.Ordinal);
    private readonly List<Task> _firstReads = [];

    /// <summary>Starts or ends the subscriptions of a service that has changed, or whose destination has.</summary>
    public void Update(string id)
    {
        LocalSnapshot local = agent.Snapshot;
        (string Service, string Token, DefinitionSource Source)? wanted = null;
        if (local.Services.GetValueOrDefault(id) is { } service && local.NeedsCentralDefaults(service))
            wanted = (service.Record.Proxy!.DestinationServiceName, service.Token, service.Source);
        if (_proxies.GetValueOrDefault(id)?.Registration == wanted)
            return;
        if (_proxies.Remove(id, out Proxy? old))
        {
            old.HasEnded = true;
            old.Changed.Raise();
        }

        if (wanted is not { } registration)
            return;
        Proxy proxy = _proxies[id] = new Proxy(id, registration);
        _firstReads.Add(proxy.FirstRead.Task);
        _ = _duties.Loop("central defaults", stopping => RunAsync(proxy, stopping));
    }

    /// <summary>Completes when each proxy that has subscribed since the last call has applied its defaults, or has got none.</summary>
    public Task TakeFirstReads()
    {
        var all = Task.WhenAll(_firstReads);
        _firstReads.Clear();
        return all;
    }

    /// <summary>Forgets the first reads so far, so that the next registration waits only for its own.</summary>
    public void ForgetFirstReads() => _firstReads.Clear();

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _duties.DisposeAsync();

    private static ConfigEntry[]? EntriesOf(Subscriber<ConfigEntry[]> subscriber) =>
        subscriber.Take().Match(unknown: null, current: static entries => entries, stale: static entries => entries, refused: null);

    private string TokenOf(Proxy proxy) => parts.Tokens.OfRegistration(proxy.Registration.Token, proxy.Registration.Source);

    private async Task RunAsync(Proxy proxy, CancellationToken stopping)
    {
        while (!proxy.HasEnded)
            await SubscribeAsync(proxy, TokenOf(proxy), stopping).ConfigureAwait(false);
        proxy.FirstRead.TrySetResult();
    }

    /// <summary>Applies each change, until the proxy has ended or has another token.</summary>
    private async Task SubscribeAsync(Proxy proxy, string token, CancellationToken stopping)
    {
        string service = proxy.Registration.Service;
        using Subscriber<ConfigEntry[]> ofAll = hub.Subscribe(ReceivedEntries.OfAllProxies, token, proxy.Changed.Raise);
        using Subscriber<ConfigEntry[]> ofService = hub.Subscribe(CentralExposure.TopicOf(service), token, proxy.Changed.Raise);
        CentralExposure? applied = null;
        // The agent's tokens may change, or a server may come. It is kept across rounds, so that no change falls between two.
        Task access = agent.NextAccessChange;
        var pace = new LoopPace(parts.Time, stopping);
        while (await pace.NextRoundAsync().ConfigureAwait(false))
        {
            Task change = Task.WhenAny(proxy.Changed.Next, access);
            if (proxy.HasEnded || TokenOf(proxy) != token)
                return;
            ConfigEntry[]? general = EntriesOf(ofAll);
            ConfigEntry[]? own = EntriesOf(ofService);
            CentralExposure? exposure = general is null || own is null ? applied : CentralExposure.Of(service, [.. general, .. own]);
            if (exposure != applied && await TryApplyAsync(proxy, token, exposure!, stopping).ConfigureAwait(false))
                applied = exposure;
            if (!ofAll.Taken.IsPending && !ofService.Taken.IsPending)
                proxy.FirstRead.TrySetResult();
            // No event tells that the disk works again, or that the token can be resolved.
            TimeSpan limit = exposure == applied ? Timeout.InfiniteTimeSpan : s_applyRetry;
            await change.WithinAsync(limit, parts.Time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (access.IsCompleted)
            {
                access = agent.NextAccessChange;
                ofAll.RetryNow();
                ofService.RetryNow();
            }
        }
    }

    /// <summary>An entry that the token may not read looks like a missing one, and must not end an exposure.</summary>
    private async Task<bool> TryApplyAsync(Proxy proxy, string token, CentralExposure exposure, CancellationToken stopping)
    {
        bool endsExposure = !exposure.ExposesChecks && agent.Snapshot.Services.GetValueOrDefault(proxy.Id)?.Central?.ExposesChecks == true;
        return (!endsExposure || await MayReadAsync(token, proxy.Registration.Service, stopping).ConfigureAwait(false))
            && await agent.TrySetCentralAsync(proxy.Id, exposure, () => proxy.HasEnded, stopping).ConfigureAwait(false);
    }

    private async Task<bool> MayReadAsync(string token, string service, CancellationToken stopping)
    {
        try
        {
            Caller caller = await parts.Callers.CallerAsync(token, stopping).ConfigureAwait(false);
            return caller.Authorizer.ServiceRead(service);
        }
        catch (Exception) when (!stopping.IsCancellationRequested)
        {
            // The token is unknown, or cannot be resolved now.
            return false;
        }
    }

    /// <summary>A proxy, with the service behind it, and the token and source of its registration.</summary>
    private sealed class Proxy(string id, (string Service, string Token, DefinitionSource Source) registration)
    {
        public volatile bool HasEnded;

        public string Id => id;

        public (string Service, string Token, DefinitionSource Source) Registration => registration;

        public ChangeSignal Changed { get; } = new();

        public TaskCompletionSource FirstRead { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
