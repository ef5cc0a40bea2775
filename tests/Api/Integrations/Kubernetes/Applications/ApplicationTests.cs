using Praetor.Api.Integrations.Kubernetes;

namespace Praetor.Tests.Integrations.Kubernetes.Applications;

/// <summary>Drawn applications without and with the mesh. PRAETOR_SIM_FROM and PRAETOR_SIM_SEEDS select the seeds.</summary>
[Seeded]
public sealed class ApplicationTests
{
    private static readonly SyncRules s_byKubernetes = new() { HasMesh = true, Routing = MeshRouting.Kubernetes };
    private static readonly SyncRules s_byAccounts = s_byKubernetes with { Routing = MeshRouting.Accounts };

    [Fact]
    public void An_allowed_call_arrives_where_it_would_without_the_mesh_and_no_other_does()
    {
        List<Finding> findings = [];
        Dictionary<Promise, int> counts = [];
        foreach (int seed in Enumerable.Range(TestRun.Setting("PRAETOR_SIM_FROM", 1), TestRun.Setting("PRAETOR_SIM_SEEDS", 60)))
        {
            if (Environment.GetEnvironmentVariable("PRAETOR_SIM_EXPORT") is [_, ..] folder)
                File.WriteAllText(Path.Combine(folder, $"{seed}.json"), Export.Of(seed, s_byKubernetes));
            findings.AddRange(new Judge(seed, s_byKubernetes, counts).Findings().DistinctBy(static finding => finding.Fault));
        }

        TestContext.Current.TestOutputHelper!.WriteLine(string.Join(", ", counts));
        IEnumerable<string> report = findings.GroupBy(static finding => finding.Fault)
            .SelectMany(static kind => kind.Take(5).Select(static finding => finding.Text).Prepend($"{kind.Key} in {kind.Count()} seeds:"));
        Assert.True(findings.Count == 0, string.Join('\n', report));
    }

    [Fact]
    public void Tmp()
    {
        foreach (int seed in Enumerable.Range(1, 60))
            TestContext.Current.TestOutputHelper!.WriteLine($"{seed} " + string.Join(' ', new Judge(seed, s_byAccounts, []).Findings().TakeWhile(f => f.Step == 0).GroupBy(f => f.Fault).Select(g => $"{g.Key}={g.Count()}")));
    }

    /// <summary>That routing ignores selectors, leads every port to the first, and has no way between the pods of one account.</summary>
    [Theory]
    [InlineData(Fault.WrongPod)]
    [InlineData(Fault.WrongPort)]
    [InlineData(Fault.LostWithinAccount)]
    [InlineData(Fault.PlainText)]
    [InlineData(Fault.DeniedPasses)]
    [InlineData(Fault.NoAffinity)]
    public void The_judge_finds_the_faults_of_routing_by_accounts(Fault fault) => Assert.Contains(
        Enumerable.Range(1, 50).SelectMany(static seed => new Judge(seed, s_byAccounts, []).Findings()),
        finding => finding.Fault == fault);
}
