using Praetor.Api.Grpc.Ads;
using Praetor.Api.MeshTopics;
using Praetor.Api.ProxyConfig;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Chains;
using Praetor.Core.Subscriptions;
using Praetor.Runtime;
using Praetor.Runtime.Subscriptions;

namespace Praetor.Api.Grpc.Proxyless;

/// <summary>Composes the resources of one service from its chain and its instances, as one token sees them.</summary>
internal sealed class ServiceComposer(string service, SubscriptionHub hub, string token, AdsResources shared, AdsLog log)
{
    private ServiceResources? _resources;
    private EncodedService? _encoded;
    private HashSet<string> _problems = [];

    /// <summary>Publishes each change. It also publishes each failure, which may mean that the token is gone.</summary>
    public async Task RunAsync(Subscription<ServiceResources> subscription, CancellationToken stopping)
    {
        var changed = new ChangeSignal();
        using var inputs = new SubscriptionGroup(hub, token, changed.Raise);
        var pace = new LoopPace(hub.Time, stopping);
        while (await pace.NextRoundAsync().ConfigureAwait(false))
        {
            Task change = changed.Next;
            inputs.BeginRound();
            HashSet<string> problems = [];
            ServiceResources? next = Compose(inputs, problems);
            inputs.EndRound();
            string[] failures = [.. inputs.Failures.Select(static failure => failure.Text)];
            problems.UnionWith(failures);
            LogNew(problems);
            if (next is not null && (next.Layout != _resources?.Layout || !next.Endpoints.SequenceEqual(_resources.Endpoints)))
                _resources = next;
            if (_resources is not null || failures.Length > 0)
                subscription.Publish(_resources, failures is [var first, ..] ? new DatacenterFailure(first) : null);
            await change.WaitAsync(stopping).ConfigureAwait(false);
        }
    }

    /// <summary>Returns null while inputs are unknown, so that clients keep their resources. A refused chain closes the service.</summary>
    private ServiceResources? Compose(SubscriptionGroup inputs, HashSet<string> problems)
    {
        SubscriptionState<DiscoveryChain> state = inputs.Get("its discovery chain", ProxyTopics.Chain(service));
        DiscoveryChain? chain = state.Match(unknown: null, current: static chain => chain, stale: static chain => chain, refused: null);
        if (chain is null && state.Refusal is null)
            return null;
        if (_encoded is null || !Equals(_encoded.Chain, chain))
            _encoded = new EncodedService(service, chain, shared);
        problems.UnionWith(_encoded.Problems);
        Dictionary<string, TargetInstances?> found = [];
        bool lacksLocal = false;
        foreach (ChainTarget target in _encoded.Targets)
        {
            bool isRemote = target.Name.Datacenter != chain!.Datacenter;
            TargetInstances? instances = found[target.Id] = InstancesOf(inputs, target, isRemote);
            lacksLocal |= instances is null && !isRemote;
            if (instances?.Problem is { } problem)
                problems.Add($"target {GoQuote.Quote(target.Id)}: {problem}");
        }

        // A datacenter that does not answer counts as empty after a moment. It must not hold back the instances here.
        return lacksLocal || inputs.IsWaiting ? null : _encoded.With(target => found[target.Id] ?? TargetInstances.None);
    }

    private static TargetInstances? InstancesOf(SubscriptionGroup inputs, ChainTarget target, bool isRemote)
    {
        var wanted = new WantedInstances(
            target.Name.Service, isRemote ? target.Name.Datacenter : "", target.Subset?.Filter ?? "", target.Subset?.OnlyPassing == true);
        Topic<TargetInstances> topic = wanted.TopicOf(SubscriptionPolicy.GrpcPrograms, static all => new TargetInstances(all));
        return inputs.Get($"instances of {GoQuote.Quote(target.Id)}", topic)
            .Match(unknown: null, current: static all => all, stale: static all => all, refused: TargetInstances.None);
    }

    private void LogNew(HashSet<string> problems)
    {
        foreach (string problem in problems.Where(problem => !_problems.Contains(problem)))
            log.ServiceProblem(service, problem);
        _problems = problems;
    }
}
