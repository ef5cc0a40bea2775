using Praetor.Api.Proxy.Observing;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.Mesh.Supply;
using Praetor.Core.Mesh.Xds;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.Http.Mesh.Troubles;

/// <summary>The calls of one proxy to one cluster. <paramref name="Calls"/> and <paramref name="Failures"/> are per second.</summary>
internal sealed record ReportedUpstream(
    string Name, string Service, string Protocol, double Calls, double Failures, Harm Harm, bool IsClosed)
{
    /// <summary>How many of its recent calls got status 403.</summary>
    public Harm Forbidden { get; init; }

    public double ErrorPercent => PercentOf(Failures, Calls);

    public static double PercentOf(double failures, double calls) =>
        failures <= 0 ? 0 : Math.Round(Math.Min(100, 100 * failures / calls), 1);
}

/// <summary>
/// What verdicts need of a report. Owners of services can send any object, so nothing in it is taken for granted. Immutable.
/// </summary>
internal sealed class ProxyFacts
{
    public const string TokenRefused = "its token is refused";
    public const string NotConnected = "is not connected, so it learns of no change";
    public const string WithoutAuthorizer = "passes calls without its external authorizer";

    /// <summary>Has hashes of intentions. Readers of reports do not get it, since they could test guesses against it.</summary>
    public const string IntentionsMember = "Intentions";

    private const string Unsupplied = "gets no new configuration";
    private const int MaxTextLength = 400;
    private const double MaxRate = 1e9;

    /// <summary>Of each list. Proxies send no more, and a short item takes many times its size here.</summary>
    private const int MaxItems = 200;

    private readonly List<ProxyFault> _faults = [];
    private readonly List<ReportedUpstream> _upstreams = [];

    public ProxyFacts(ProxyReport report)
    {
        SortedList<string, object?> content = report.Read() ?? [];
        TokenRefusal = RefusalReport.In(content);
        Intentions = [.. (content.GetValueOrDefault(IntentionsMember) as List<object?> ?? []).OfType<string>()];
        IsInAgent = content.GetValueOrDefault("InAgent") is true;
        Behind = GoTime.TryParse(TextOf(content, "BehindSince"), out DateTimeOffset since) ? $" (behind since {TimeOf(since)})" : "";
        if (report.IsOfEnvoy)
        {
            ReadEnvoy(content, report);
            return;
        }

        var certificates = content.GetValueOrDefault("Certificates") as SortedList<string, object?> ?? [];
        bool Holds(string name) => GoTime.TryParse(TextOf(certificates, name), out DateTimeOffset end) && end > report.Arrived.Wall;
        List<ProxyProblem> problems = [.. ProblemJson.Read(content).Where(IsFault).Take(MaxItems)];
        LacksAuthorizer = problems.Exists(IsOfAuthorizer);
        HasClosedListener = problems.Exists(Closes);
        foreach (ProxyProblem problem in problems)
        {
            ProxyFault fault = ProxyFault.OfProblem(Cut(problem), report, Holds);
            _faults.Add(IsOfSupply(problem) ? fault with { Since = Behind } : fault);
        }

        ReadSupply(problems.Exists(IsOfSupply));
        foreach (string name in certificates.Keys.Take(MaxItems).Where(name => !Holds(name)))
            _faults.Add(ProxyFault.OfCertificate(name, TroubleCause.Certificate, Cut($"has an expired certificate: {name}"), report));
        foreach (SortedList<string, object?> each in ListOf(content, "Upstreams").OfType<SortedList<string, object?>>().Take(MaxItems))
        {
            Harm ShareOf(string name) => TextOf(each, name) switch { "all" => Harm.Outage, "some" => Harm.Partial, _ => Harm.None };
            Harm harm = ShareOf("Failing");
            var upstream = new ReportedUpstream(TextOf(each, "Name").Split('~')[^1], TextOf(each, "Service"), TextOf(each, "Protocol"),
                RateOf(each, "CallsPerSecond"), RateOf(each, "FailuresPerSecond"), harm, each.GetValueOrDefault("Closed") is true)
            {
                Forbidden = ShareOf("Forbidden"),
            };
            if (upstream.Name.Length == 0 || upstream.Service.Length == 0)
                continue;
            _upstreams.Add(upstream);
            string error = TextOf(each, "Mismatch") is { Length: > 0 } mismatch ? mismatch : TextOf(each, "LastError");
            if (harm != Harm.None)
                _faults.Add(ProxyFault.OfCalls(upstream, TextOf(each, "Cause"), error, report));
            if (upstream.Forbidden == Harm.Outage && !MeshPorts.IsApplication(upstream.Name)
                && report.Kind is not (ServiceKinds.TerminatingGateway or ServiceKinds.MeshGateway))
            {
                _faults.Add(ProxyFault.OfForbidden(upstream));
            }
        }
    }

    public IReadOnlyList<ProxyFault> Faults => _faults;

    public IReadOnlyList<ReportedUpstream> Upstreams => _upstreams;

    /// <summary>The hashes of the intentions that it has in force.</summary>
    public HashSet<string> Intentions { get; }

    /// <summary>What its agent says about the refusal of its token; null for none.</summary>
    public RefusalReport? TokenRefusal { get; }

    /// <summary>True also for an Envoy whose stream has ended. Its report names the refusal only as a problem.</summary>
    public bool TellsOfRefusal => TokenRefusal is not null || Refusal == TokenRefused;

    /// <summary>Says since when its plan is not current, as the end of a sentence; empty if it does not tell.</summary>
    public string Behind { get; }

    public bool IsInAgent { get; }

    /// <summary>True if an Envoy's stream was open.</summary>
    public bool IsConnected { get; private set; }

    /// <summary>Why an Envoy gets no stream, as the end of a sentence; empty if that is not known.</summary>
    public string Refusal { get; private set; } = "";

    /// <summary>What a running proxy has not taken; empty for nothing. It follows the name of the proxy.</summary>
    public string Lag { get; private set; } = "";

    /// <summary>See <see cref="ProxyConfig.IEnvoyStream.MeshSigners"/>.</summary>
    public string MeshSigners { get; private set; } = "";

    /// <summary>True if a listener is left closed, because something that it needs is broken or missing.</summary>
    public bool HasClosedListener { get; private set; }

    /// <summary>True if calls pass without an external authorizer that is configured for them.</summary>
    public bool LacksAuthorizer { get; private set; }

    /// <summary>True if it may enforce old intentions, whatever <see cref="Intentions"/> says.</summary>
    public bool HasOldRules { get; private set; }

    /// <summary>True if it may send calls where an old configuration says.</summary>
    public bool HasOldWays { get; private set; }

    /// <summary>True if listeners or their routes were on their way to it.</summary>
    public bool AwaitsListeners { get; private set; }

    /// <summary>True if it cannot open a port, which an Envoy without a stream may hold.</summary>
    public bool LacksPort => _faults.Exists(static fault => fault.Cause == TroubleCause.Port);

    /// <summary>Returns a time as texts show it.</summary>
    public static string TimeOf(DateTimeOffset time) => GoTime.Format(time.AddTicks(-(time.Ticks % TimeSpan.TicksPerSecond)));

    /// <summary>Returns what a fault does to the calls to one cluster, or to all if the name is empty.</summary>
    public Harm HarmOf(ProxyFault fault, string cluster)
    {
        if (!fault.Closes)
            return fault.Harm;
        List<ReportedUpstream> concerned = _upstreams.FindAll(each => cluster.Length == 0 || each.Name == cluster);
        return concerned.TrueForAll(static each => each.IsClosed) ? Harm.Outage
            : concerned.Exists(static each => each.IsClosed) ? Harm.Partial : Harm.Risk;
    }

    /// <summary>Notes that a built-in proxy gets no plan. A refusal is a trouble of its own.</summary>
    private void ReadSupply(bool lacksPlan)
    {
        HasOldWays = lacksPlan || Behind.Length > 0;
        Lag = HasOldWays ? Unsupplied : "";
        if (HasOldWays && !lacksPlan && TokenRefusal is null)
            _faults.Add(new(TroubleCause.Configuration, Lag, Harm.Risk) { Since = Behind });
    }

    /// <summary>An Envoy goes on with what it had, so the harm is seldom known. Its own words may name any service, and stay out.</summary>
    private void ReadEnvoy(SortedList<string, object?> content, ProxyReport report)
    {
        var details = content.GetValueOrDefault("Details") as SortedList<string, object?> ?? [];
        List<ProxyProblem> problems = [.. ProblemJson.Read(details).Where(IsFault).Take(MaxItems)];
        double Count(string state, string? type = null) => ListOf(content, "Counts").OfType<SortedList<string, object?>>()
            .Sum(each => type is null || TextOf(each, "Type") == type ? RateOf(each, state) : 0);
        IsConnected = content.GetValueOrDefault("Connected") is true;
        MeshSigners = TextOf(content, "MeshSigners");
        if (Version.TryParse(TextOf(content, "Version"), out Version? version) && version < XdsNode.OldestEnvoy)
            Refusal = $"its version {version} is too old";
        else if (TokenRefusal is not null || problems.Exists(static each => each is { IsOfToken: true, Kind: ProblemKind.Plan }))
            Refusal = TokenRefused;
        else
            Refusal = TextOf(details, "EndCause").Length > 0 ? "its agent has ended its stream" : "";
        (bool hasRefused, bool lacksPlan) = (Count("Refused") > 0, problems.Exists(static each => each.Kind == ProblemKind.Plan));
        string kept = hasRefused ? TextOf(content, "KeepsOld") : "nothing";
        HasOldRules = kept is not ("nothing" or "others");
        HasOldWays = lacksPlan || kept != "nothing" || Behind.Length > 0;
        AwaitsListeners = Count("Pending", "listeners") + Count("Pending", "routes") > 0;
        Lag = LagOf(hasRefused, problems);
        LacksAuthorizer = problems.Exists(IsOfAuthorizer);
        // Envoy opens its ports itself. So a problem with one means that its agent has left the listener out.
        HasClosedListener = problems.Exists(static each => Closes(each) || each.Kind == ProblemKind.Bind);
        if (LacksAuthorizer)
            _faults.Add(new(TroubleCause.Configuration, WithoutAuthorizer, Harm.Risk));
        if (Lag.Length > 0)
            _faults.Add(new(TroubleCause.Configuration, Lag, Harm.Risk) { Since = Behind });
        else if (problems.Count > 0)
            _faults.Add(new(TroubleCause.Configuration, "lacks a part of its configuration", Harm.Risk));
        _faults.AddRange(problems.Where(static each => each.Kind is ProblemKind.Calls or ProblemKind.Bind)
            .Select(each => ProxyFault.OfProblem(Cut(each), report, static _ => true)));
        // A listener that it has never had is a closed port. Where those of a gateway lead is not known here.
        string[] closed = [.. ListOf(details, "Refused").OfType<SortedList<string, object?>>().Take(MaxItems)
            .Where(static each => TextOf(each, "Type") == "listeners" && each.GetValueOrDefault("Absent") is true)
            .Select(static each => TextOf(each, "Name")).Where(static name => name.Contains(':'))];
        bool areAll = closed.Length == Count("Refused", "listeners") + Count("Accepted", "listeners") + Count("Pending", "listeners");
        if (areAll || report.Kind == ServiceKinds.ConnectProxy)
            _faults.AddRange(closed.Select(name => ProxyFault.OfListener(name, $"listener {name}: it has refused it", report)));
    }

    private string LagOf(bool hasRefused, List<ProxyProblem> problems)
    {
        if (hasRefused)
            return "has refused a part of its configuration";
        if (problems.Exists(static each => each.Kind == ProblemKind.Plan) || (Behind.Length > 0 && TokenRefusal is null))
            return Unsupplied;
        return problems.Exists(static each => each.Kind == ProblemKind.Broken) ? "has a broken override or extension" : "";
    }

    private static bool IsOfAuthorizer(ProxyProblem problem) => problem.Kind == ProblemKind.Authorizer;

    /// <summary>True if the plan cannot be had. The other problems of that kind have closed the listeners.</summary>
    private static bool IsOfSupply(ProxyProblem problem) =>
        problem.Kind == ProblemKind.Plan && (problem.Subject.Length > 0 || problem.IsOfToken);

    private static bool Closes(ProxyProblem problem) =>
        problem.Kind == ProblemKind.ClosedListener || (problem.Kind == ProblemKind.Plan && !IsOfSupply(problem));

    /// <summary>The problem that comes with <see cref="TokenRefusal"/> only repeats it.</summary>
    private bool IsFault(ProxyProblem problem) =>
        problem.Kind != ProblemKind.NoView && (TokenRefusal is null || problem is not { Kind: ProblemKind.Plan, IsOfToken: true });

    private static ProxyProblem Cut(ProxyProblem problem) => problem with { Text = Cut(problem.Text), Subject = Cut(problem.Subject) };

    private static string Cut(string text) => text.Length <= MaxTextLength ? text : $"{text[..MaxTextLength]}...";

    private static string TextOf(SortedList<string, object?> item, string name) => Cut(item.GetValueOrDefault(name) as string ?? "");

    private static List<object?> ListOf(SortedList<string, object?> item, string name) =>
        item.GetValueOrDefault(name) as List<object?> ?? [];

    private static double RateOf(SortedList<string, object?> item, string name) =>
        item.GetValueOrDefault(name) is double rate ? Math.Clamp(rate, 0, MaxRate) : 0;
}
