using System.Globalization;

namespace Praetor.Api.Http.Ui.Outages;

/// <summary>Failures that have something in common.</summary>
/// <param name="Text">What that is, and how many they are, such as <c>40 of 40 nodes with rack=r7 are down</c>.</param>
/// <param name="Members">The failures.</param>
internal sealed record Cause(string Text, IReadOnlyList<Failure> Members)
{
    /// <summary>A few members may fail for reasons of their own.</summary>
    private const double MostMembers = 0.8;

    /// <summary>The time of a large cause is that of so many members.</summary>
    private const int SampledMembers = 101;

    /// <summary>The pair of node meta that its nodes have. Optional.</summary>
    public (string Key, string Value)? Meta { get; init; }

    /// <summary>The services that it hurts.</summary>
    public HashSet<HurtService> Services { get => field ??= [.. Members.SelectMany(static member => member.Hurt)]; init; }

    public int DownServices => Services.Count(static service => service.Harm == Harm.Down);

    public int Instances => Members.Sum(static member => member.Hurt.Count);

    /// <summary>Writes a count as the texts of causes have it.</summary>
    public static string Number(int value) => value.ToString("N0", CultureInfo.InvariantCulture);

    /// <summary>Returns what most members say; null if they differ.</summary>
    public (string Text, string? OtherAddress)? SharedOutput()
    {
        if (Shared(static pattern => pattern.Specific) is { Specific: { } specific } exact)
            return (specific, exact.OtherAddress);
        return Shared(static pattern => pattern.General) is { } general ? (general.General, null) : null;
    }

    /// <summary>Returns the median of the members' times, so that one which has failed long before does not date the cause.</summary>
    public long Since(Func<Failure, long> sinceOf)
    {
        int step = (Members.Count / SampledMembers) + 1;
        List<long> times = [.. Members.Where((_, at) => at % step == 0).Select(sinceOf).OrderBy(Math.Abs)];
        return times[times.Count / 2];
    }

    private OutputPattern? Shared(Func<OutputPattern, string?> textOf)
    {
        IGrouping<string?, OutputPattern> usual =
            Members.Select(static member => member.Pattern).GroupBy(textOf).MaxBy(static same => same.Count())!;
        return usual.Key is not null && usual.Count() >= MostMembers * Members.Count ? usual.First() : null;
    }
}
