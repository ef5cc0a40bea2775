using Praetor.Api.Grpc.Patches;
using Praetor.Api.ProxyFeed;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Agent;
using Praetor.Runtime.Datacenters;

namespace Praetor.Api.Move.Rehearsal;

/// <summary>Has the copy make the plan of each local proxy, with the token that would read it after the switch.</summary>
internal static class ProxyTrial
{
    public const string Route = "local proxies";

    public static async Task RunAsync(LocalSnapshot local, LocalSetup setup, DatacenterCall copy, Tally tally, CancellationToken limit)
    {
        foreach (LocalService proxy in local.Services.Values.Where(static each => each.Record.Kind.Length > 0))
        {
            DatacenterRequest request = new WantedPlan(setup.Node.NodeName, proxy.Record.Id, IsForEnvoy: true).RequestOf();
            Task<DatacenterAnswer> asked =
                copy(request with { Token = setup.Tokens.OfRegistration(proxy.Token, proxy.Source) }, limit).AsTask();
            await ((Task)asked).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            DatacenterAnswer answer = asked.IsCompletedSuccessfully ? await asked.ConfigureAwait(false) : DatacenterAnswer.Failed("");
            string[] problems = answer.Status == 200 ? [.. ProblemsOf(answer.Value as ProxyPlan ?? PlanReader.Read(answer.Body.Span))]
                : answer.Status == 403 ? [$"the token of its registration is refused: {answer.Text.Trim()}"]
                : [];
            // The copy may be older than a registration.
            Outcome outcome = problems.Length > 0 ? Outcome.Different
                : answer.Status switch { 200 => Outcome.Equal, 404 => Outcome.Newer, _ => Outcome.Failed };
            tally.Add(Route, outcome, problems.Select(problem => GoQuote.Printable($"{proxy.Record.Id}: {problem}")));
        }
    }

    private static IEnumerable<string> ProblemsOf(ProxyPlan plan) => plan.Problems.Select(static each => each.Text).Concat(
        ProxyPatch.In(plan.Envoy?.ConfigJson, plan.Envoy?.Extensions)
            .Concat((plan.Envoy?.Upstreams ?? []).SelectMany(static each => ProxyPatch.In(each.ConfigJson)))
            .Select(PatchRules.Problem).OfType<string>());
}
