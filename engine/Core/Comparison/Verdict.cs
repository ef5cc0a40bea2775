using Praetor.Core.Codec;
using Praetor.Core.Consensus;

namespace Praetor.Core.Comparison;

/// <summary>How a server's state relates to the others. Wire format: existing values never change.</summary>
public enum Likeness : byte
{
    /// <summary>Too few servers have a digest at the same index.</summary>
    NotCompared = 0,

    /// <summary>It equals that of another server, and that of a majority of the voters.</summary>
    Equal = 1,

    /// <summary>A majority of all voters, on its release and not set aside, agree in every table, and it differs from them.</summary>
    Outvoted = 2,

    /// <summary>It differs from a server of its release, and there is no such majority.</summary>
    Undecided = 3,

    /// <summary>It differs only from servers of other releases.</summary>
    BetweenReleases = 4,
}

/// <summary>The result of one comparison for one server. Each server judges itself.</summary>
/// <param name="Likeness">The result.</param>
/// <param name="Index">The index of the marker.</param>
/// <param name="Tables">The tables that differ.</param>
/// <param name="Majority">The ids of the voters that have outvoted it.</param>
public sealed record Verdict(
    [Field(1)] Likeness Likeness, [Field(2)] long Index, [Field(3)] IReadOnlyList<string> Tables, [Field(4)] IReadOnlyList<string> Majority)
{
    /// <summary>The verdict before the first comparison.</summary>
    public static Verdict None { get; } = new(Likeness.NotCompared, 0, [], []);

    /// <summary>True if no further report can change it.</summary>
    [Field(FieldStyle.Unstored)] public bool IsClear => Likeness is Likeness.Equal or Likeness.Outvoted;

    /// <summary>Judges a server's digest. Pure.</summary>
    /// <param name="id">The id of that server.</param>
    /// <param name="release">Its release.</param>
    /// <param name="own">Its digest.</param>
    /// <param name="servers">The configuration. A voter without a report counts against every majority.</param>
    /// <param name="reports">The reports of the other servers, by id.</param>
    public static Verdict Of(
        string id, string release, StateDigest own, ClusterConfiguration servers, IReadOnlyDictionary<string, ComparisonReport> reports)
    {
        List<Witness> witnesses = [];
        foreach ((string other, ComparisonReport report) in reports)
        {
            if (report.At(own.Index) is { } digest)
                witnesses.Add(new Witness(other, digest, servers.IsVoter(other), report.Release == release, report.Standing.IsSetAside));
        }

        List<Witness> agreeing = witnesses.FindAll(each => each.Digest.AgreesWith(own));
        int votes = agreeing.Count(static each => each.IsVoter) + (servers.IsVoter(id) ? 1 : 0);
        if (agreeing.Count > 0 && votes >= servers.Majority)
            return new Verdict(Likeness.Equal, own.Index, [], []);

        List<Witness> differing = [.. witnesses.Except(agreeing)];
        // Without the votes of those that are set aside, a majority always stays in service.
        List<Witness> judges = differing.FindAll(static each => each is { IsVoter: true, HasSameRelease: true, IsSetAside: false });
        foreach (Witness judge in judges)
        {
            string[] majority = [.. judges.Where(each => each.Digest.AgreesWith(judge.Digest)).Select(static each => each.Id)];
            if (majority.Length >= servers.Majority)
                return new Verdict(Likeness.Outvoted, own.Index, [.. own.DifferencesFrom(judge.Digest)], majority);
        }

        if (differing.Count == 0)
            return None with { Index = own.Index };
        Likeness likeness = differing.Exists(static each => each.HasSameRelease) ? Likeness.Undecided : Likeness.BetweenReleases;
        return new Verdict(likeness, own.Index, [.. differing.SelectMany(each => own.DifferencesFrom(each.Digest)).Distinct()], []);
    }

    private sealed record Witness(string Id, StateDigest Digest, bool IsVoter, bool HasSameRelease, bool IsSetAside);
}
