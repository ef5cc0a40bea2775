using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Praetor.Api.Proxy.Clusters;
using Praetor.Api.Proxy.Listeners;
using Praetor.Api.Proxy.Observing;
using Praetor.Api.Proxy.Routing;
using Praetor.Api.Proxy.Security;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Core.Filtering;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Plans.Pods;
using Praetor.Core.Mesh.Proxies;

namespace Praetor.Api.Proxy;

/// <summary>Turns setups into rules, and owns the parts that outlast a plan. A part that cannot be made is logged, and what needs it refuses calls. Not thread-safe.</summary>
internal sealed class PlanParts(ProxyServices services)
{
    private static readonly DutyState s_accessLogs = DutyState.Lapsing("access logs");

    private readonly Kept<Cluster> _clusters = new(static cluster => cluster.Remove());
    private readonly Kept<AccessLog?> _logs = new(static log => log?.Dispose());
    private readonly Kept<Credential?> _credentials = new();
    private readonly Kept<X509Certificate2?> _roots = new();
    private readonly Kept<TokenVerifier> _verifiers = new(static verifier => verifier.Stop());
    private readonly Kept<TextTest?> _patterns = new();
    private readonly Kept<RateLimiter> _limiters = new();
    private readonly Kept<EntranceStats> _entranceStats = new();
    private readonly LogPace _logFailures = new(services.Time);
    private readonly HashSet<string> _brokenClusters = [];
    private Dictionary<string, Cluster> _clustersByName = [];
    private Dictionary<string, Credential?> _credentialsByName = [];
    private Dictionary<string, Cluster> _byServerName = [];
    private ProxySetup? _setup;
    private TrustBundle? _local;
    private volatile StatGroup[] _stats = [];
    private volatile IReadOnlyList<PlanEndpoint> _routes = [];

    public ProxyPlan Plan => _setup!.Plan;

    /// <summary>Limits the time of all expressions together. Optional.</summary>
    public RegexUse? Regexes { get; init; }

    public AccessLog? Log { get; private set; }

    public IReadOnlyCollection<Cluster> Clusters => _clusters.All;

    /// <summary>The clusters and entrances of the last setup that could not be made.</summary>
    public List<ProxyProblem> Problems { get; private set; } = [];

    /// <summary>Any thread may read this.</summary>
    public IReadOnlyList<StatGroup> Stats => _stats;

    /// <summary>The newest routes of pods. They are no instances, and so have no cluster. Any thread may read this.</summary>
    public IReadOnlyList<PlanEndpoint> Routes => _routes;

    public IEnumerable<CertificateStatus> Certificates =>
        _credentialsByName.Keys.Order(StringComparer.Ordinal).Where(name => Credential(name) is not null).Select(name => new CertificateStatus(name, Credential(name)!.ExpiresAt));

    /// <summary>The clusters that a client may choose by server name. Those with TLS are left out: they would lend it the proxy's identity.</summary>
    public IReadOnlyDictionary<string, Cluster> ByServerName => _byServerName;

    /// <summary>Updates the clusters, and returns the rules of the listeners. Call <see cref="Complete"/> once they are in force.</summary>
    public List<ListenerRules> Compile(ProxySetup setup)
    {
        _setup = setup;
        Problems = [];
        _brokenClusters.Clear();
        _local = BundleOf("", Plan.TrustDomain, setup.Roots);
        _credentialsByName = setup.Certificates.Keys.ToDictionary(static name => name, name => CredentialOf(name, setup.Certificates[name]));
        Log = Plan.AccessLogs is { } logs ? _logs.Get(logs.ToString(), () => Try("access logs", () => new AccessLog(logs, NoteLogFailure))) : null;
        Log?.Open();
        (_clustersByName, _byServerName) = ([], new(StringComparer.OrdinalIgnoreCase));
        foreach (PlanCluster cluster in Plan.Clusters.OrderBy(static cluster => cluster.Members.Count))
        {
            if (!TakeRoutes(cluster))
                AddOrEmpty(cluster);
        }

        List<ListenerRules> listeners = [.. Plan.Listeners.Select(RulesOf)];
        // The socket of :: takes both families by itself.
        foreach (ListenerRules first in listeners.FindAll(static each => each.Plan.SecondAddress is not ("" or Hosts.Any4)))
            listeners.Add(first with { Plan = first.Plan with { Address = first.Plan.SecondAddress, SecondAddress = first.Plan.Address } });
        if (Plan.PrometheusAddress.Length > 0 && Try("envoy_prometheus_bind_addr", MetricsListener) is { } metrics)
            listeners.Add(metrics);
        listeners.AddRange(setup.Pages.Select(RulesOf));
        return listeners;
    }

    /// <summary>Removes the parts that the last <see cref="Compile"/> has not used; without one, all.</summary>
    public void Complete()
    {
        _clusters.Complete();
        _logs.Complete();
        _credentials.Complete();
        _roots.Complete();
        _verifiers.Complete();
        _patterns.Complete();
        _limiters.Complete();
        _entranceStats.Complete();
        _stats = [.. _entranceStats.All.Select(static each => each.Group), .. Clusters.Select(static cluster => cluster.Stats.Group)];
    }

    public Cluster? Cluster(string name) => _clustersByName.GetValueOrDefault(name);

    /// <summary>Gives a cluster other endpoints. One that could not be set up stays empty, because it lacks its TLS.</summary>
    public void UpdateEndpoints(PlanCluster plan)
    {
        if (!TakeRoutes(plan) && !_brokenClusters.Contains(plan.Name))
            Cluster(plan.Name)?.UpdateEndpoints(plan);
    }

    public Credential? Credential(string name) => _credentialsByName.GetValueOrDefault(name);

    public MeshTrust TrustOf(PlanServerTls? tls) => new([_local!, .. BundlesOf(tls?.Peers ?? [])]);

    public TextTest? Pattern(string expression) => _patterns.Get(expression, () => Try(expression, () => TestOf(expression)));

    public TokenVerifier? Verifier(string name) => Plan.TokenProviders.FirstOrDefault(provider => provider.Name == name) is { } found
        ? _verifiers.Get(CompactJson.Of(json => PlanJson.Write(json, found)), () => new TokenVerifier(found, services.Time, services.Log))
        : null;

    public RateLimiter LimiterOf(InstanceRate rates) =>
        _limiters.Get(CompactJson.Of(json => PlanJson.Write(json, rates)), () => new RateLimiter(rates, Pattern, services.Time));

    public EntranceStats StatsOf(PlanListener listener, PlanEntrance entrance)
    {
        StatGroup group = StatLabels.Of(Plan, listener, entrance);
        return _entranceStats.Get(group.Labels, () => new EntranceStats(group));
    }

    private TextTest TestOf(string expression)
    {
        if (!CachedRegex.TryCreate(expression, out CachedRegex? regex, out string? error, Regexes?.MaxMatchTime))
            throw new FormatException(error);
        if (Regexes?.Bind(regex) is not { } limited)
            return regex.IsMatch;
        // Only a match looks at the limit, and compiling takes time, too.
        limited("");
        return text => limited(text.ToString());
    }

    /// <summary>Returns false for any other cluster than that of routes.</summary>
    private bool TakeRoutes(PlanCluster plan)
    {
        if (plan.Name != RouteTexts.Service)
            return false;
        _routes = plan.Endpoints;
        return true;
    }

    private ListenerRules RulesOf(PlanListener listener)
    {
        Entrance[] entrances = [.. listener.Entrances.Select(entrance => EntranceOrRefusal(entrance, listener))];
        return new ListenerRules(listener, entrances, Log) { Pods = PodRouter.Of(entrances, this) };
    }

    /// <summary>Adds a cluster, or an empty one in its place: the rest of the plan may have a deny.</summary>
    private void AddOrEmpty(PlanCluster plan)
    {
        try
        {
            Add(plan);
        }
        catch (Exception error) when (IsOfOnePart(error))
        {
            Problems.Add(new ProxyProblem($"the cluster {plan.Name} has no endpoints, because it cannot be set up: {error.Message}"));
            _brokenClusters.Add(plan.Name);
            Add(new PlanCluster(plan.Name));
        }
    }

    /// <summary>Makes an entrance, or one that refuses the same clients. Without any, these could match another entrance.</summary>
    private Entrance EntranceOrRefusal(PlanEntrance plan, PlanListener listener)
    {
        try
        {
            return new Entrance(plan, listener, this);
        }
        catch (Exception error) when (IsOfOnePart(error))
        {
            Problems.Add(new($"a part of the listener {listener.Name} refuses calls, because it cannot be set up: {error.Message}"));
            var refusing = new PlanEntrance
            {
                ServerNames = plan.ServerNames,
                Addresses = plan.Addresses,
                DestinationPort = plan.DestinationPort,
                ServicePort = plan.ServicePort,
            };
            return new Entrance(refusing, listener, this);
        }
    }

    /// <summary>
    /// True if a failure is to be caught, so that only its part of the plan is left out. Nothing is caught while <see cref="Regexes"/>
    /// is set: its caller limits the time for regular expressions, and must get the exception that ends this time.
    /// </summary>
    private bool IsOfOnePart(Exception error) => error is not OutOfMemoryException && Regexes is null;

    private void Add(PlanCluster plan)
    {
        Cluster cluster = _clusters.Get(plan.Name, () => new Cluster(plan, new ClusterStats(StatLabels.Of(Plan, plan.Name)), services));
        Cluster[] members = [.. plan.Members.Select(Cluster).OfType<Cluster>()];
        cluster.Update(plan, plan.Tls is { } tls ? new ClientTls(tls, Credential(tls.Certificate), TrustOf(tls)) : null, members);
        _clustersByName[plan.Name] = cluster;
        if (members.Append(cluster).All(static each => each.Tls is null))
            _byServerName[plan.Name] = cluster;
    }

    private MeshTrust TrustOf(PlanClientTls tls) => new(tls.Peer.Length > 0 ? [.. BundlesOf([tls.Peer])] : [_local!]);

    /// <summary>A peer states its trust domain itself. One that two peers claim identifies neither.</summary>
    private IEnumerable<TrustBundle> BundlesOf(IReadOnlyList<string> names)
    {
        PlanPeer[] peers = [.. Plan.Peers.Where(peer => names.Contains(peer.Name))];
        return peers.Where(peer => peers.Count(other => string.Equals(other.TrustDomain, peer.TrustDomain, StringComparison.OrdinalIgnoreCase)) == 1)
            .Select(peer => BundleOf(peer.Name, peer.TrustDomain, peer.Roots));
    }

    private Credential? CredentialOf(string name, ProxyCertificate source) => _credentials.Get(source.ChainPem, () => Try(name, () => new Credential(source)));

    /// <summary>A root may be followed by its chain. The CAs above it also sign others, so they vouch for no identity.</summary>
    private TrustBundle BundleOf(string peer, string trustDomain, IReadOnlyList<string> pems) => new(peer, trustDomain,
        [.. pems.Select(pem => _roots.Get(pem, () => Try($"roots of {trustDomain}", () => X509Certificate2.CreateFromPem(pem))))
            .OfType<X509Certificate2>()]);

    private ListenerRules MetricsListener() => RulesOf(new PageListener("envoy_prometheus_metrics_listener",
        GoAddress.ParseEndPoint(Plan.PrometheusAddress), request => MetricsPage.AnswerTo(request, Stats)));

    private ListenerRules RulesOf(PageListener page)
    {
        var entrance = new PlanEntrance { Protocol = "http", Hosts = [] };
        var listener = new PlanListener(page.Name, $"{page.Address.Address}", page.Address.Port)
        {
            IsInbound = true,
            Entrances = [entrance],
        };
        return new ListenerRules(listener, [new Entrance(entrance, listener, this) { Log = null, Page = page.Page }], null);
    }

    private void NoteLogFailure(Exception error)
    {
        s_accessLogs.Set(error.Message);
        if (_logFailures.IsDue())
            ProxyLog.Unusable(services.Log, "access logs", error.Message);
    }

    private T? Try<T>(string part, Func<T> make) where T : class
    {
        try
        {
            return make();
        }
        catch (Exception error) when (error is FormatException or JsonException or InvalidOperationException
            || Security.Credential.IsUnreadable(error) || IsOfOnePart(error))
        {
            ProxyLog.Unusable(services.Log, part, error.Message);
            return null;
        }
    }
}
