using Praetor.Api.Grpc.Ads;
using Praetor.Api.ProxyFeed;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Chains;
using Praetor.Core.State;
using Praetor.Core.Views;
using Praetor.Core.Views.Topics;
using Praetor.Runtime.Datacenters;

namespace Praetor.Api.Grpc.Proxyless;

/// <summary>Follows the chain and the instances of one service, as one token sees them.</summary>
internal sealed class FollowedService(string service, Followers follow, AdsResources shared, TimeProvider time, AdsLog log)
{
    private ServiceResources? _resources;
    private EncodedService? _encoded;
    private HashSet<string> _problems = [];

    /// <summary>A follower. It also publishes after a failure, which may mean that the token is gone.</summary>
    public async Task RunAsync(Action<Followed<ServiceResources>> publish, CancellationToken stopping)
    {
        var inputs = new FollowedInputs(time);
        await using (inputs.ConfigureAwait(false))
        {
            var pace = new LoopPace(time, stopping);
            while (await pace.NextRoundAsync().ConfigureAwait(false))
            {
                inputs.BeginRound();
                HashSet<string> problems = [];
                ServiceResources? next = Compose(inputs, problems);
                await inputs.EndRoundAsync().ConfigureAwait(false);
                problems.UnionWith(inputs.Failures.Select(static failure => failure.Text));
                LogNew(problems);
                bool isNew = next is not null && (next.Layout != _resources?.Layout || !next.Endpoints.SequenceEqual(_resources.Endpoints));
                if (isNew)
                    _resources = next;
                if (isNew || inputs.Failures.Any())
                    publish(new(_resources));
                await inputs.ChangeAsync(stopping).ConfigureAwait(false);
            }
        }
    }

    /// <summary>True if asking again will not help. An unknown token ends the streams instead, and their clients keep all.</summary>
    private static bool IsRefused(DatacenterFailure? failure) => failure is { IsFinal: true, Kind: not FailureKind.UnknownToken };

    private static DatacenterAnswer<DiscoveryChain> ChainIn(StateRoot root) =>
        (ServiceChain)root.Computed! is var found && found.Chain is { } chain ? new(chain) : new(new DatacenterFailure(found.Refusal));

    /// <summary>Returns null while inputs are missing, so that clients keep their resources.</summary>
    private ServiceResources? Compose(FollowedInputs inputs, HashSet<string> problems)
    {
        string path = $"/v1/discovery-chain/{Uri.EscapeDataString(service)}";
        var question = new WatchedQuestion<DiscoveryChain>(path, new(ViewKind.Chain, service),
            ChainIn, static answer => ChainReader.Read(answer.Span));
        Followed<DiscoveryChain> input = inputs.Get("its discovery chain", path, follow.Topic(question));
        DiscoveryChain? chain = IsRefused(input.Failure) ? null : input.Value;
        if (chain is null && !IsRefused(input.Failure))
            return null;
        if (_encoded is null || !Equals(_encoded.Chain, chain))
            _encoded = new EncodedService(service, chain, shared);
        problems.UnionWith(_encoded.Problems);
        Dictionary<string, TargetInstances?> found = [];
        bool lacksLocal = false;
        foreach (ChainTarget target in _encoded.Targets)
        {
            bool isFar = target.Name.Datacenter != chain!.Datacenter;
            TargetInstances? instances = found[target.Id] = InstancesOf(inputs, target, isFar);
            lacksLocal |= instances is null && !isFar;
            if (instances?.Problem is { } problem)
                problems.Add($"target {GoQuote.Quote(target.Id)}: {problem}");
        }

        // A datacenter that does not answer counts as empty after a moment. It must not hold back the instances here.
        return lacksLocal || inputs.IsWaiting ? null : _encoded.With(target => found[target.Id] ?? TargetInstances.None);
    }

    private TargetInstances? InstancesOf(FollowedInputs inputs, ChainTarget target, bool isFar)
    {
        var wanted = new WantedInstances(
            target.Name.Service, isFar ? target.Name.Datacenter : "", target.Subset?.Filter ?? "", target.Subset?.OnlyPassing == true);
        Followed<TargetInstances> input = inputs.Get(
            $"instances of {GoQuote.Quote(target.Id)}", wanted.ToString(), wanted.Follow(follow, static all => new TargetInstances(all)));
        return IsRefused(input.Failure) ? TargetInstances.None : input.Value;
    }

    private void LogNew(HashSet<string> problems)
    {
        foreach (string problem in problems.Where(problem => !_problems.Contains(problem)))
            log.ServiceProblem(service, problem);
        _problems = problems;
    }
}
