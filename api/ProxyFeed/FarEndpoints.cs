using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Api.MeshTopics;
using Praetor.Core;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Supply;
using Praetor.Core.State.Catalog;
using Praetor.Core.Subscriptions;
using Praetor.Runtime.Datacenters;

namespace Praetor.Api.ProxyFeed;

/// <summary>
/// Follows what the servers of this datacenter cannot plan: results of prepared queries, and instances in other datacenters (dataplane
/// 5.6, 6.2). A <see cref="FarSupply"/> decides what the proxy gets of it.
/// </summary>
internal sealed class FarEndpoints(FollowedInputs inputs, Followers follow)
{
    private static readonly TimeSpan s_queryInterval = TimeSpan.FromSeconds(5);

    private readonly FarSupply _supply = new();

    /// <summary>Returns the clusters of a plan with their endpoints.</summary>
    /// <param name="plan">The plan.</param>
    /// <param name="inUse">Its endpoints stay while no others are known. Optional.</param>
    /// <param name="isPlanCurrent">False while the plan's source fails.</param>
    public PlanCluster[] Complete(ProxyPlan plan, ProxyPlan? inUse, bool isPlanCurrent)
    {
        var seen = new FarEvent(plan, [.. plan.Clusters.Select(cluster => ReportOf(cluster, plan))], inUse)
        {
            IsPlanCurrent = isPlanCurrent,
            WallMs = inputs.Time.GetUtcNow().ToUnixTimeMilliseconds(),
        };
        PlanCluster[] clusters = _supply.Step(seen, inputs.Alarm.NowMs);
        inputs.WakeAt(_supply.WakeAtMs);
        return clusters;
    }

    private static FoundInstances? InstancesOf(Followed<FoundInstances> input) => input.IsRefused ? FoundInstances.None : input.Value;

    private static Contact ContactOf(Followed<FoundInstances> input) => input switch
    {
        { Failure.Kind: FailureKind.DatacenterFailed } => Contact.Failed,
        { Failure.Kind: FailureKind.UnknownDatacenter } => Contact.Absent,
        { IsRefused: true } or { Value: not null, Failure: null } => Contact.Answers,
        _ => Contact.Silent,
    };

    private FarReport? ReportOf(PlanCluster cluster, ProxyPlan plan)
    {
        if (cluster.Query.Length > 0)
            return OfQuery(cluster, plan);
        return cluster.Remote is { } remote ? OfRemote(remote) : null;
    }

    private FarReport OfQuery(PlanCluster cluster, ProxyPlan plan)
    {
        var query = new WantedQuery(cluster.Query, plan.TrustDomain, plan.Datacenter, cluster.Remote?.Datacenter ?? "");
        Followed<FoundInstances> result = inputs.Get($"prepared query {query.Name}", $"{query.Name}\0{query.Far}\0{query.TrustDomain}",
            follow.Polled(query, query.Read, s_queryInterval));
        FoundInstances? found = InstancesOf(result);
        return new FarReport(ContactOf(result), found?.Endpoints) { Identities = found?.Identities ?? [] };
    }

    private FarReport OfRemote(PlanRemote remote)
    {
        // Terminating gateways lead to all subsets.
        string filter = remote.Subset is { Filter.Length: > 0 } subset ? $"Service.Kind == \"{ServiceKinds.TerminatingGateway}\" or ({subset.Filter})" : "";
        Followed<FoundInstances> instances =
            Health(new(remote.Service, remote.Datacenter, filter, remote.Subset?.OnlyPassing == true, InMesh: true));
        return new FarReport(ContactOf(instances), InstancesOf(instances)?.Endpoints)
        {
            Gateways = remote.GatewayMode == "remote" ? GatewaysOf(remote.Datacenter) : null,
        };
    }

    private PlanEndpoint[]? GatewaysOf(string datacenter)
    {
        string target = new ApiQuery("/v1/catalog/services").With("dc", datacenter).With("filter", $"ServiceKind == \"{ServiceKinds.MeshGateway}\"").ToString();
        var request = new DatacenterRequest("GET", target) { Datacenter = datacenter };
        if (inputs.Get($"mesh gateways of {datacenter}", target, follow.Blocking(request, ReadNames)).Value is not { } names)
            return null;
        string filter = $"Service.Kind == \"{ServiceKinds.MeshGateway}\"";
        FoundInstances?[] found = [.. names.Select(name => InstancesOf(Health(new(name, datacenter, filter, OnlyPassing: false))))];
        return found.Any(static each => each is null) ? null : [.. found.SelectMany(static each => each!.Endpoints)];
    }

    private Followed<FoundInstances> Health(WantedInstances wanted) => inputs.Get(
        $"instances of {wanted.Service} in {wanted.Datacenter}",
        wanted.ToString(),
        wanted.TopicOf(SubscriptionPolicy.Instances, static all => new FoundInstances(all, [])) is var topic
            ? follow.Topic<FoundInstances>(new(topic.Path, topic.View, topic.FromState!, topic.FromBody!) { Datacenter = topic.Datacenter })
            : null!);

    private static string[] ReadNames(ReadOnlyMemory<byte> answer)
    {
        using var json = JsonDocument.Parse(answer);
        return [.. json.RootElement.Members().Select(static member => member.Name)];
    }
}
