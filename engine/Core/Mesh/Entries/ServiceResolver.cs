using System.Text.RegularExpressions;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Fields;
using Praetor.Core.State;

namespace Praetor.Core.Mesh.Entries;

/// <summary>Decides which instances answer for a service: subsets, redirects, failover, balancing (mesh 4.5).</summary>
public sealed partial class ServiceResolver() : ConfigEntry(Description), IDocument
{
    private const string AnySubset = "*";

    /// <summary>The kind.</summary>
    public static readonly EntryKind<ServiceResolver> Description = new("service-resolver", EntryRights.Service, Fields);

    /// <inheritdoc/>
    public override int Level => RequestTimeoutNs < 0 ? FeatureLevel.Consul2 : 0;

    /// <summary>Time to connect to an instance in nanoseconds; 0 for the default.</summary>
    [Field(FieldStyle.AsText | FieldStyle.First, Default = "5s")] public long ConnectTimeoutNs { get; private set; }

    /// <summary>Time for a request in nanoseconds; 0 for the default, -1 for no limit.</summary>
    [Field(FieldStyle.AsText | FieldStyle.First, Type = nameof(FieldTypes.Timeout), Default = "15s")]
    public long RequestTimeoutNs { get; private set; }

    /// <summary>The subset for calls that name none. Optional.</summary>
    public string DefaultSubset { get; private set; } = "";

    /// <summary>Named groups of instances; null if there are none.</summary>
    public IReadOnlyDictionary<string, ResolverSubset>? Subsets { get; private set; }

    /// <summary>Another service that answers instead. Optional.</summary>
    public ResolverRedirect? Redirect { get; private set; }

    /// <summary>What answers when no instance is healthy, by subset or <c>*</c>; null if nothing does.</summary>
    public IReadOnlyDictionary<string, ResolverFailover>? Failover { get; private set; }

    /// <summary>Always refused.</summary>
    public LocalityPriority? PrioritizeByLocality { get; private set; }

    /// <summary>How requests are divided among instances. Optional.</summary>
    public LoadBalancer? LoadBalancer { get; private set; }

    /// <summary>True if the entry changes nothing (mesh 5).</summary>
    public bool IsDefault => DefaultSubset.Length == 0 && Subsets is null && Redirect is null && Failover is null && ConnectTimeoutNs == 0 && RequestTimeoutNs == 0 && LoadBalancer is null;

    /// <inheritdoc/>
    public override IEnumerable<string> ReferencedServices =>
        (Redirect is { Peer.Length: 0 } redirect ? [redirect.Service] : Enumerable.Empty<string>())
        .Concat((Failover?.Values ?? []).SelectMany(static failover => (failover.Targets ?? []).Where(static target => target.Peer.Length == 0).Select(static target => target.Service).Prepend(failover.Service)))
        .Where(static name => name.Length > 0);

    /// <summary>Finds the failover of a subset, or that of all.</summary>
    public ResolverFailover? FailoverOf(string subset) => Failover is null ? null : Failover.GetValueOrDefault(subset) ?? Failover.GetValueOrDefault(AnySubset);

    internal override void Validate(EntryProblems problems)
    {
        problems.AddIf(Name.Length == 0, "Name is required");
        foreach ((string name, ResolverSubset subset) in Subsets ?? s_noSubsets)
        {
            problems.AddIf(name.Length == 0, "Subset defined with empty name");
            problems.AddIf(name.Length > 0 && !SubsetName().IsMatch(name),
                $"Subset {GoQuote.Quote(name)} is invalid: must be 63 characters or fewer, begin or end with lower case alphanumeric characters, and contain lower case alphanumeric characters or '-' in between");
            problems.CheckFilter($"Filter for subset {GoQuote.Quote(name)}", subset.Filter);
        }

        problems.AddIf(DefaultSubset.Length > 0 && !HasSubset(DefaultSubset), $"DefaultSubset {GoQuote.Quote(DefaultSubset)} is not a valid subset");
        ValidateRedirect(problems);
        foreach ((string subset, ResolverFailover failover) in Failover ?? s_noFailover)
            ValidateFailover($"Bad Failover[{GoQuote.Quote(subset)}]", subset, failover, problems);
        problems.AddIf(ConnectTimeoutNs < 0, $"Bad ConnectTimeout '{GoDuration.Format(ConnectTimeoutNs)}', must be >= 0");
        problems.AddIf(RequestTimeoutNs < -1, $"Bad RequestTimeout '{GoDuration.Format(RequestTimeoutNs)}', must be >= 0");
        // The text ends with a space (mesh 4.2).
        problems.AddIfEnterprise(PrioritizeByLocality is { Mode.Length: > 0 }, "", "Prioritize-by-locality requires Consul Enterprise ");
        LoadBalancer?.Validate(problems);
    }

    private static readonly Dictionary<string, ResolverSubset> s_noSubsets = [];
    private static readonly Dictionary<string, ResolverFailover> s_noFailover = [];

    private bool HasSubset(string name) => Subsets?.ContainsKey(name) == true;

    private void ValidateRedirect(EntryProblems problems)
    {
        if (Redirect is not { } to)
            return;
        problems.AddIfEnterprise(to.Namespace.Length > 0, "", "Redirect: Setting Namespace requires Consul Enterprise");
        problems.AddIfEnterprise(to.Partition.Length > 0, "", "Redirect: Setting Partition requires Consul Enterprise");
        problems.AddIfEnterprise(to.SamenessGroup.Length > 0, "", "Redirect: Setting SamenessGroup requires Consul Enterprise");
        problems.AddIf(Failover is not null, "Redirect and Failover cannot both be set");
        problems.AddIf(to is { Service: "", ServiceSubset: "", Namespace: "", Partition: "", Datacenter: "", Peer: "", SamenessGroup: "" }, "Redirect is empty");
        problems.AddIf(to is { Peer.Length: > 0, ServiceSubset.Length: > 0 }, "Redirect.Peer cannot be set with Redirect.ServiceSubset");
        problems.AddIf(to is { Peer.Length: > 0, Datacenter.Length: > 0 }, "Redirect.Peer cannot be set with Redirect.Datacenter");
        problems.AddIf(to is { ServiceSubset.Length: > 0, Service: "" }, "Redirect.ServiceSubset defined without Redirect.Service");
        problems.AddIf(to is { Peer.Length: > 0, Service: "" }, "Redirect.Peer defined without Redirect.Service");
        problems.AddIf(to.ServiceSubset.Length > 0 && to.Service == Name && !HasSubset(to.ServiceSubset),
            $"Redirect.ServiceSubset {GoQuote.Quote(to.ServiceSubset)} is not a valid subset of {GoQuote.Quote(to.Service)}");
    }

    private void ValidateFailover(string prefix, string subset, ResolverFailover failover, EntryProblems problems)
    {
        problems.AddIf(subset != AnySubset && !HasSubset(subset), $"{prefix}: not a valid subset subset");
        problems.AddIfEnterprise(failover.Namespace.Length > 0, prefix, ": Setting Namespace requires Consul Enterprise");
        problems.AddIfEnterprise(failover.SamenessGroup.Length > 0, prefix, ": Setting SamenessGroup requires Consul Enterprise");
        problems.AddIfEnterprise(failover.Policy is { Mode.Length: > 0 }, prefix, ": Setting failover policies requires Consul Enterprise");
        problems.AddIf(failover is { Service: "", ServiceSubset: "", Namespace: "", SamenessGroup: "", Targets: null, Datacenters: null },
            $"{prefix}: one of Service, ServiceSubset, Namespace, Targets, SamenessGroup, or Datacenters is required");
        string service = failover.Service.Length > 0 ? failover.Service : Name;
        problems.AddIf(failover.ServiceSubset.Length > 0 && service == Name && !HasSubset(failover.ServiceSubset),
            $"{prefix}: ServiceSubset {GoQuote.Quote(failover.ServiceSubset)} is not a valid subset of {GoQuote.Quote(service)}");
        problems.AddIf(failover.Datacenters?.Contains("") == true, $"{prefix}.Datacenters: found empty datacenter");
        if (failover.Targets is not { } targets)
            return;
        problems.AddIf(failover.Datacenters is not null, $"{prefix}: Targets cannot be set with Datacenters");
        problems.AddIf(failover.ServiceSubset.Length > 0, $"{prefix}: Targets cannot be set with ServiceSubset");
        problems.AddIf(failover.Service.Length > 0, $"{prefix}: Targets cannot be set with Service");
        for (int i = 0; i < targets.Count; i++)
        {
            FailoverTarget target = targets[i];
            string path = $"{prefix}.Targets[{i}]";
            problems.AddIf(target is { Peer.Length: > 0, ServiceSubset.Length: > 0 }, $"{path}: Peer cannot be set with ServiceSubset");
            problems.AddIf(target is { Peer.Length: > 0, Datacenter.Length: > 0 }, $"{path}: Peer cannot be set with Datacenter");
            problems.AddIfEnterprise(target.Partition.Length > 0, path, ": Setting Partition requires Consul Enterprise");
            problems.AddIfEnterprise(target.Namespace.Length > 0, path, ": Setting Namespace requires Consul Enterprise");
        }
    }

    [GeneratedRegex(@"^[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?\z")]
    private static partial Regex SubsetName();
}

/// <summary>A named group of instances.</summary>
public sealed partial class ResolverSubset : IDocument
{
    /// <summary>Filter for its instances; empty for all.</summary>
    public string Filter { get; private set; } = "";

    /// <summary>True if instances with a warning do not count.</summary>
    public bool OnlyPassing { get; internal set; }

    internal static ResolverSubset Of(string filter, bool onlyPassing) => new() { Filter = filter, OnlyPassing = onlyPassing };
}

/// <summary>The instances that a route, a redirect or a failover leads to.</summary>
public abstract class SubsetReference : IDocument
{
    /// <summary>The service; empty for that of the entry.</summary>
    public string Service { get; internal set; } = "";

    /// <summary>A subset of it. Optional.</summary>
    public string ServiceSubset { get; internal set; } = "";
}

/// <summary>Another service that answers instead.</summary>
public sealed partial class ResolverRedirect : SubsetReference
{
    /// <summary>Always refused.</summary>
    public string Namespace { get; private set; } = "";

    /// <summary>Always refused.</summary>
    public string Partition { get; private set; } = "";

    /// <summary>Another datacenter. Optional.</summary>
    public string Datacenter { get; private set; } = "";

    /// <summary>A peer. Optional.</summary>
    public string Peer { get; private set; } = "";

    /// <summary>Always refused.</summary>
    [Field(FieldStyle.OneWord)] public string SamenessGroup { get; private set; } = "";
}

/// <summary>What answers when no instance is healthy: one service, the same one in other datacenters, or a list of targets.</summary>
public sealed partial class ResolverFailover : SubsetReference
{
    /// <summary>Always refused.</summary>
    public string Namespace { get; private set; } = "";

    /// <summary>Datacenters in order; null for this one.</summary>
    public IReadOnlyList<string>? Datacenters { get; private set; }

    /// <summary>Targets in order; null if none were given.</summary>
    public IReadOnlyList<FailoverTarget>? Targets { get; private set; }

    /// <summary>Always refused.</summary>
    public FailoverPolicy? Policy { get; private set; }

    /// <summary>Always refused.</summary>
    [Field(FieldStyle.OneWord)] public string SamenessGroup { get; private set; } = "";
}

/// <summary>One target of a failover. Empty fields are those of the service itself.</summary>
public sealed partial class FailoverTarget : SubsetReference
{
    /// <summary>Always refused.</summary>
    public string Partition { get; private set; } = "";

    /// <summary>Always refused.</summary>
    public string Namespace { get; private set; } = "";

    /// <summary>Datacenter.</summary>
    public string Datacenter { get; private set; } = "";

    /// <summary>Peer.</summary>
    public string Peer { get; private set; } = "";
}
