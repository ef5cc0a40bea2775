using Praetor.Api.Http.Ui.Outages;
using Praetor.Core.State;

namespace Praetor.Tests.Http.Ui.Outages;

/// <summary>How the causes of the overview fare in the outages of some seeds.</summary>
internal sealed class CauseTally
{
    private readonly List<(string Kind, bool IsNamed)> _planted = [];

    public CauseTally(int firstSeed, int seeds)
    {
        for (int seed = firstSeed; seed < firstSeed + seeds; seed++)
        {
            DrawnOutage outage = DrawnOutage.Of(seed);
            StateRoot root = outage.Estate.ToState();
            List<Cause> found = new CauseFinder(root, new Failures(root.Catalog, long.MaxValue)).Find();
            ILookup<CauseWorth, Cause> causes = found.ToLookup(new CauseJudge(outage).WorthOf);
            False.AddRange(causes[CauseWorth.False].Select(cause => $"seed {seed}: {cause.Text}"));
            if (outage.Planted is { } planted)
                _planted.Add((planted.Kind, causes.Contains(CauseWorth.NamesPlanted)));
        }
    }

    /// <summary>Each false cause, with its seed.</summary>
    public List<string> False { get; } = [];

    public double NamedShare => (double)Named(_planted) / _planted.Count;

    public override string ToString() => $"{False.Count} false, {Named(_planted)} of {_planted.Count} planted are named: "
        + string.Join(", ", _planted.GroupBy(static each => each.Kind).OrderBy(static same => same.Key, StringComparer.Ordinal)
            .Select(static same => $"{same.Key} {Named(same)} of {same.Count()}"));

    private static int Named(IEnumerable<(string Kind, bool IsNamed)> planted) => planted.Count(static each => each.IsNamed);
}
