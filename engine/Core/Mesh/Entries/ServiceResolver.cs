using System.Text.RegularExpressions;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Fields;
using Praetor.Core.State;

namespace Praetor.Core.Mesh.Entries;

/// <summary>
/// Decides which instances receive the calls to a service: it defines subsets such as versions, redirects, failover, timeouts and load
/// balancing. The entry has the name of the service, and works with every protocol. The caller's proxy applies it last, after any router
/// and splitter (mesh 4.5).
/// </summary>
public sealed partial class ServiceResolver() : ConfigEntry(Description), IDocument
{
    private const string AnySubset = "*";

    /// <summary>The kind.</summary>
    public static readonly EntryKind<ServiceResolver> Description = new("service-resolver", EntryRights.Service, Fields);

    /// <summary>
    /// How long a caller's proxy waits for a connection to an instance, including the TLS handshake. It cannot be negative.
    /// </summary>
    /// <remarks>In nanoseconds; 0 stands for the default.</remarks>
    [Field(FieldStyle.AsText | FieldStyle.First, Default = "5s")] public long ConnectTimeoutNs { get; private set; }

    /// <summary>
    /// How long a caller's proxy waits for the whole response to an HTTP request, including retries; <c>"0s"</c> means no limit. If it is
    /// not set, the default limits only the wait for the response's headers. The <c>RequestTimeout</c> of a router's route takes
    /// precedence.
    /// </summary>
    /// <remarks>In nanoseconds; 0 stands for the default, and -1 for no limit.</remarks>
    [Field(FieldStyle.AsText | FieldStyle.First, Type = nameof(FieldTypes.Timeout), Default = "15s")]
    public long RequestTimeoutNs { get; private set; }

    /// <summary>
    /// The subset that receives the calls that name none. It must be a key of <c>Subsets</c>. Without it, these calls go to all instances.
    /// </summary>
    public string DefaultSubset { get; private set; } = "";

    /// <summary>
    /// Groups of the service's instances by name, which routers, splitters and failover can refer to. A name has up to 63 lower-case
    /// letters, digits and hyphens, with no hyphen at either end. Calls to a subset without healthy instances fail unless it has a
    /// <c>Failover</c>.
    /// </summary>
    public IReadOnlyDictionary<string, ResolverSubset>? Subsets { get; private set; }

    /// <summary>
    /// Sends all calls to another service, subset, datacenter or peer instead; the intentions of the new target apply. It needs at least
    /// one field, and <c>ServiceSubset</c> needs <c>Service</c>. It cannot be combined with <c>Failover</c>, and a loop of redirects is
    /// refused.
    /// </summary>
    public ResolverRedirect? Redirect { get; private set; }

    /// <summary>
    /// Where calls go while no instance is healthy, as a map whose keys are subsets, or <c>*</c> for all other calls to the service. Each
    /// value needs <c>Targets</c>, or at least one of <c>Service</c>, <c>ServiceSubset</c> and <c>Datacenters</c>. It cannot be combined
    /// with <c>Redirect</c>.
    /// </summary>
    public IReadOnlyDictionary<string, ResolverFailover>? Failover { get; private set; }

    /// <summary>Only Consul Enterprise can prefer nearby instances; a <c>Mode</c> in it is refused.</summary>
    public LocalityPriority? PrioritizeByLocality { get; private set; }

    /// <summary>How a caller's proxy chooses among the healthy instances.</summary>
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
    /// <summary>
    /// A filter expression that selects the instances, such as <c>Service.Meta.version == "v2"</c>. It has the selectors of
    /// <c>/v1/health/service</c>. Without it, the subset has all instances.
    /// </summary>
    public string Filter { get; private set; } = "";

    /// <summary>
    /// Uses only instances whose checks all pass. Otherwise instances with a warning also get calls; critical ones never do.
    /// </summary>
    public bool OnlyPassing { get; internal set; }

    internal static ResolverSubset Of(string filter, bool onlyPassing) => new() { Filter = filter, OnlyPassing = onlyPassing };
}

/// <summary>The instances that a route, a redirect or a failover leads to.</summary>
public abstract class SubsetReference : IDocument
{
    /// <summary>The service that receives the calls. Without it, this is the service that the entry is named after.</summary>
    public string Service { get; internal set; } = "";

    /// <summary>
    /// A subset that the <c>service-resolver</c> of the receiving service defines. Without it, that resolver's <c>DefaultSubset</c>
    /// applies.
    /// </summary>
    public string ServiceSubset { get; internal set; } = "";
}

/// <summary>Another service that answers instead.</summary>
public sealed partial class ResolverRedirect : SubsetReference
{
    /// <summary>Only Consul Enterprise has this; a value is refused.</summary>
    public string Namespace { get; private set; } = "";

    /// <summary>Only Consul Enterprise has this; a value is refused.</summary>
    public string Partition { get; private set; } = "";

    /// <summary>The datacenter whose instances receive the calls. It cannot be combined with <c>Peer</c>.</summary>
    public string Datacenter { get; private set; } = "";

    /// <summary>
    /// The peer whose exported service receives the calls. It requires <c>Service</c>, and cannot be combined with <c>ServiceSubset</c> or
    /// <c>Datacenter</c>.
    /// </summary>
    public string Peer { get; private set; } = "";

    /// <summary>Only Consul Enterprise has this; a value is refused.</summary>
    [Field(FieldStyle.OneWord)] public string SamenessGroup { get; private set; } = "";
}

/// <summary>What answers when no instance is healthy: one service, the same one in other datacenters, or a list of targets.</summary>
public sealed partial class ResolverFailover : SubsetReference
{
    /// <summary>Only Consul Enterprise has this; a value is refused.</summary>
    public string Namespace { get; private set; } = "";

    /// <summary>The datacenters to try, in order. The first with a healthy instance receives the calls.</summary>
    public IReadOnlyList<string>? Datacenters { get; private set; }

    /// <summary>
    /// The targets to try, in order; each may name its own service, subset, datacenter or peer. A target's own failover is not followed.
    /// The list cannot be combined with <c>Service</c>, <c>ServiceSubset</c> or <c>Datacenters</c> beside it.
    /// </summary>
    public IReadOnlyList<FailoverTarget>? Targets { get; private set; }

    /// <summary>Only Consul Enterprise orders failover targets by a policy; a <c>Mode</c> in it is refused.</summary>
    public FailoverPolicy? Policy { get; private set; }

    /// <summary>Only Consul Enterprise has this; a value is refused.</summary>
    [Field(FieldStyle.OneWord)] public string SamenessGroup { get; private set; } = "";
}

/// <summary>One target of a failover. Empty fields are those of the service itself.</summary>
public sealed partial class FailoverTarget : SubsetReference
{
    /// <summary>Only Consul Enterprise has this; a value is refused.</summary>
    public string Partition { get; private set; } = "";

    /// <summary>Only Consul Enterprise has this; a value is refused.</summary>
    public string Namespace { get; private set; } = "";

    /// <summary>The datacenter of the target, if it is another one. It cannot be combined with <c>Peer</c>.</summary>
    public string Datacenter { get; private set; } = "";

    /// <summary>The peer that exports the target service. It cannot be combined with <c>ServiceSubset</c> or <c>Datacenter</c>.</summary>
    public string Peer { get; private set; } = "";
}
