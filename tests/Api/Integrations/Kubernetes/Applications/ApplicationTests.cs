using Praetor.Api.Integrations.Kubernetes;

namespace Praetor.Tests.Integrations.Kubernetes.Applications;

/// <summary>Drawn applications without and with the mesh. PRAETOR_SIM_FROM and PRAETOR_SIM_SEEDS select the seeds.</summary>
[Seeded]
public sealed class ApplicationTests
{
    private static readonly SyncRules s_byKubernetes = new() { HasMesh = true };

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

    /// <summary>A sync without routes leaves callers only the accounts of pods, which the judge must notice.</summary>
    [Theory]
    [InlineData(Fault.WrongPod, 14)]
    [InlineData(Fault.WrongPort, 14)]
    [InlineData(Fault.LostWithinAccount, 14)]
    [InlineData(Fault.PlainText, 14)]
    [InlineData(Fault.FromNowhere, 14)]
    [InlineData(Fault.DeniedPasses, 12)]
    [InlineData(Fault.NoAffinity, 32)]
    public void The_judge_finds_the_faults_of_a_mesh_without_routes(Fault fault, int seed) =>
        Assert.Contains(new Judge(seed, new SyncRules(), []).Findings(), finding => finding.Fault == fault && finding.Step == 0);
}
