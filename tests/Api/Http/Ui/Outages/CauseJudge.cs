using System.Text.RegularExpressions;
using Praetor.Api.Http.Ui.Outages;

namespace Praetor.Tests.Http.Ui.Outages;

/// <summary>What a sentence of the overview is worth.</summary>
internal enum CauseWorth
{
    False,

    /// <summary>It is true, but about something else than the planted cause, or only about a part of that.</summary>
    True,
    NamesPlanted,
}

/// <summary>
/// Compares the sentence of a cause with what has really happened. It has no statistics. Two labels on exactly the same hosts or instances
/// are two names of one group, which nobody could tell apart.
/// </summary>
internal sealed partial class CauseJudge(DrawnOutage outage)
{
    private readonly Dictionary<string, DrawnHost> _hosts = outage.Estate.Hosts.ToDictionary(static host => host.Name);

    public CauseWorth WorthOf(Cause cause)
    {
        if (OfMeta().Match(cause.Text) is { Success: true } meta)
            return OfLabel(meta.Groups[1].Value, meta.Groups[2].Value, isDown: meta.Groups[3].Success);
        if (OfTag().Match(cause.Text) is { Success: true } tag)
            return OfTag(tag.Groups[1].Value, tag.Groups[2].Value);
        if (OfNode().Match(cause.Text) is { Success: true } node)
            return OfHost(_hosts[node.Groups[1].Value]);
        if (cause.Text.EndsWith(" fail alike", StringComparison.Ordinal))
            return OfAlike(cause);
        bool onlyCounts = cause.Text.EndsWith(" nodes are down", StringComparison.Ordinal);
        return onlyCounts && cause.Members.All(member => DownBy(member) is not null) ? CauseWorth.True : CauseWorth.False;
    }

    [GeneratedRegex(@" nodes with (\w+)=(\w+)( are down)?$")]
    private static partial Regex OfMeta();

    [GeneratedRegex(@" instances of (\w+) with tag (\w+) fail$")]
    private static partial Regex OfTag();

    [GeneratedRegex(@"^Node (\w+) is down$")]
    private static partial Regex OfNode();

    /// <summary>Returns the mishap behind more than half of the members; null if there is none.</summary>
    private static Mishap? Most(Cause cause, Func<Failure, Mishap?> behind) =>
        cause.Members.Select(behind).GroupBy(static each => each).FirstOrDefault(same => 2 * same.Count() > cause.Members.Count)?.Key;

    private Mishap? DownBy(Failure member) => _hosts[member.Node.Name].DownBy;

    private CauseWorth Of(Mishap? real) => real switch
    {
        null => CauseWorth.False,
        _ when real == outage.Planted => CauseWorth.NamesPlanted,
        _ => CauseWorth.True,
    };

    private CauseWorth OfHost(DrawnHost host) =>
        host.DownBy is { Kind: not DrawnOutage.LostHost } ? CauseWorth.True : Of(host.DownBy);

    private CauseWorth OfLabel(string key, string value, bool isDown)
    {
        List<DrawnHost> named = [.. _hosts.Values.Where(host => host.Meta.GetValueOrDefault(key) == value)];
        IEnumerable<Mishap> real = outage.Mishaps.Where(each => (each.Kind is DrawnOutage.SickPlace or DrawnOutage.SickHost) != isDown);
        if (real.FirstOrDefault(each => each.Hosts.SetEquals(named)) is { } whole)
            return Of(whole);
        // A rack of a zone that has failed does fail for its place.
        bool isPart = key == "rack" && outage.Planted is { } planted && real.Contains(planted) && planted.Hosts.IsSupersetOf(named)
            && planted.Hosts.DistinctBy(static host => host.Meta["zone"]).Count() == 1;
        return isPart ? CauseWorth.True : CauseWorth.False;
    }

    private CauseWorth OfTag(string service, string tag)
    {
        List<DrawnInstance> named = [.. _hosts.Values.SelectMany(static host => host.Instances)
            .Where(each => each.Service == service && each.Tags.Contains(tag))];
        if (outage.Planted is { Kind: DrawnOutage.BadVersion } version && version.Instances.SetEquals(named))
            return CauseWorth.NamesPlanted;
        // The tag is the name of the zone that has failed.
        bool isZone = outage.Planted is { Kind: DrawnOutage.SickPlace } place
            && place.Hosts.SetEquals(_hosts.Values.Where(host => host.Meta.GetValueOrDefault("zone") == tag));
        return isZone ? CauseWorth.True : CauseWorth.False;
    }

    /// <summary>It claims that one thing is behind most of these instances, and behind several services if it has several.</summary>
    private CauseWorth OfAlike(Cause cause)
    {
        DrawnInstance InstanceOf(Failure member) => _hosts[member.Node.Name].Instances.Single(each => each.Service == member.Hurt[0].Name);
        if (Most(cause, member => InstanceOf(member).FailsBy) is not { } real)
            return CauseWorth.False;
        List<DrawnInstance> members = [.. cause.Members.Select(InstanceOf)];
        int services = members.DistinctBy(static each => each.Service).Count();
        if (services > 1 && members.Where(each => each.FailsBy == real).DistinctBy(static each => each.Service).Count() < 2)
            return CauseWorth.False;
        bool isTold = real.Address is null ? real.Kind == DrawnOutage.Crash : cause.SharedOutput()?.OtherAddress == real.Address;
        return isTold ? Of(real) : CauseWorth.True;
    }
}
