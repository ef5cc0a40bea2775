using static Praetor.Api.Http.Ui.Outages.Cause;

namespace Praetor.Api.Http.Ui.Outages;

/// <summary>Finds the instances whose checks say the same (ui 4.1). Pure.</summary>
internal sealed class AlikeOutputs(Failures failures)
{
    /// <summary>Fewer instances with one address in their outputs are no group.</summary>
    private const int LeastInstances = 3;

    /// <summary>The line of a service says enough about fewer of its instances.</summary>
    private const int LeastOfOneService = 4;

    /// <summary>Fewer services with the same words, and no address in them, may each have failed by itself.</summary>
    private const int LeastServices = 4;

    /// <summary>Returns the groups that name the same address of another host.</summary>
    public IEnumerable<Cause> ByAddress() => failures.Instances.Where(static each => each.Pattern.OtherAddress is not null)
        .GroupBy(static each => each.Pattern.Specific).Select(static same => Of([.. same])).OfType<Cause>();

    /// <summary>Returns the texts and patterns that take whole services. Single instances say "connection refused" any day.</summary>
    public List<Cause> ByWords(List<InstanceFailure> instances)
    {
        if (!instances.Exists(static each => each.Service.Running.MostlyFails))
            return [];
        var causes = new List<Cause>();
        var explained = new HashSet<Failure>();
        void Add(IEnumerable<Cause?> found)
        {
            causes.AddRange(found.OfType<Cause>());
            explained.UnionWith(causes.SelectMany(static cause => cause.Members));
        }

        IEnumerable<InstanceFailure> left = instances.Where(each => !explained.Contains(each));
        Add(left.Where(static each => each.Pattern.Specific is not null).GroupBy(static each => each.Pattern.Specific)
            .Where(same => IsMostOf(same, instances)).Select(OfServices));
        Add(left.GroupBy(static each => each.Pattern.General).Where(TakesWholeServices).Select(OfServices));
        Add(left.GroupBy(static each => each.Pattern.General).SelectMany(Taken).Where(StandsOut).Select(static ofOne => Of([.. ofOne])));
        return causes;
    }

    private static Sample SampleOf(IGrouping<HurtService, InstanceFailure> ofOne) => new(ofOne.Count(), ofOne.Key.Running.Size);

    /// <summary>Returns the failures of each service of which they are at least half.</summary>
    private static IEnumerable<IGrouping<HurtService, InstanceFailure>> Taken(IEnumerable<InstanceFailure> same) =>
        same.Where(static each => each.Service.Running.MostlyFails).GroupBy(static each => each.Service)
            .Where(static ofOne => SampleOf(ofOne).MostlyFails);

    /// <summary>True if a text is most of an outage, and most of its services are down.</summary>
    private static bool IsMostOf(IEnumerable<InstanceFailure> same, List<InstanceFailure> all)
    {
        if (2 * same.Count() <= all.Count)
            return false;
        HashSet<HurtService> services = [.. same.Select(static each => each.Service)];
        return 2 * services.Count(static service => service.Harm == Harm.Down) > services.Count;
    }

    /// <summary>A service that would be most of the group keeps its own line, since the same words may be all that it shares.</summary>
    private static Cause? OfServices(IEnumerable<InstanceFailure> same)
    {
        List<IGrouping<HurtService, InstanceFailure>> taken = [.. Taken(same)];
        int all = taken.Sum(static ofOne => ofOne.Count());
        taken.RemoveAll(ofOne => 2 * ofOne.Count() >= all);
        return taken.Count >= LeastServices ? Of([.. taken.SelectMany(static ofOne => ofOne)]) : null;
    }

    /// <summary>Returns the cause of instances with one output; null if they are too few.</summary>
    private static Cause? Of(List<InstanceFailure> members)
    {
        HurtService first = members[0].Service;
        int services = members.DistinctBy(static each => each.Service).Count();
        if (members.Count < (services > 1 ? LeastInstances : LeastOfOneService))
            return null;
        return services > 1
            ? new Cause($"{Number(members.Count)} instances of {Number(services)} services fail alike", members)
            : new Cause($"{Number(members.Count)} of {Number(first.Instances)} instances of {first.Name} fail alike", members);
    }

    private bool StandsOut(IGrouping<HurtService, InstanceFailure> ofOne) => failures.StandsOut(SampleOf(ofOne));

    /// <summary>True if the further instances of its services stand out. One of each fails by definition.</summary>
    private bool TakesWholeServices(IEnumerable<InstanceFailure> same)
    {
        List<Sample> services = [.. same.GroupBy(static each => each.Service).Select(SampleOf)];
        Sample further = services.Aggregate(default(Sample), static (sum, each) => sum + each - new Sample(1, 1));
        return services.Count(static each => each is { MostlyFails: true, Failing: > 1 }) >= LeastServices && failures.StandsOut(further);
    }
}
