using Praetor.Api.Grpc.Patches;
using Praetor.Api.MeshTopics;
using Praetor.Core;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Agent;
using Praetor.Runtime.Datacenters;

namespace Praetor.Api.Move.Rehearsal;

/// <summary>Has the copy make the plan of a local proxy, with the token that would read it after the switch.</summary>
internal static class ProxyTrial
{
    public const string Route = "local proxies";

    public static async Task<LocalFinding> RunAsync(
        LocalService proxy, LocalSetup setup, DatacenterCall copy, DatacenterCall consul, CancellationToken limit)
    {
        string token = setup.Tokens.OfRegistration(proxy.Token, proxy.Source);
        var request = new WantedPlan(setup.Node.NodeName, proxy.Record.Id, IsForEnvoy: true);
        Task<DatacenterAnswer> asked = copy(request with { Token = token }, limit).AsTask();
        await ((Task)asked).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        DatacenterAnswer answer = asked.IsCompletedSuccessfully ? await asked.ConfigureAwait(false)
            : DatacenterAnswer.Failed(asked.Exception?.InnerException?.Message ?? "no answer");
        // The copy may be older than a registration, or than its token.
        if (answer.Failure is { Rejection: Rejection.NotFound } or { Rejection: Rejection.Forbidden, Kind: FailureKind.UnknownToken })
        {
            return await IsDeletedAsync(token, consul, limit).ConfigureAwait(false)
                ? new(Route, proxy.Record.Id, Outcome.Different, ["the token of its registration does not exist"])
                : new(Route, proxy.Record.Id, Outcome.Newer, []);
        }

        if (answer.Status is not (200 or 403))
            return new(Route, proxy.Record.Id, Outcome.Failed, [$"the copy gives no plan: {answer.Text.Trim()}"]);
        string[] problems = answer.ValueOf(static body => PlanReader.Read(body.Span)) is { } plan
            ? [.. ProblemsOf(plan)]
            : [$"the token of its registration is refused: {answer.Text.Trim()}"];
        return new(Route, proxy.Record.Id, problems.Length > 0 ? Outcome.Different : Outcome.Equal, problems);
    }

    /// <summary>Consul refuses this request only for a token that it does not know.</summary>
    private static async Task<bool> IsDeletedAsync(string token, DatacenterCall consul, CancellationToken limit) =>
        token.Length > 0 && (await consul(new("GET", "/v1/acl/token/self") { Token = token }, limit).ConfigureAwait(false)).Status == 403;

    private static IEnumerable<string> ProblemsOf(ProxyPlan plan) => plan.Problems.Select(static each => each.Text).Concat(
        ProxyPatch.In(plan.Envoy?.ConfigJson, plan.Envoy?.Extensions)
            .Concat((plan.Envoy?.Upstreams ?? []).SelectMany(static each => ProxyPatch.In(each.ConfigJson)))
            .Select(PatchRules.Problem).OfType<string>());
}
