using Praetor.Api.Proxy.Observing;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Proxies;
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
    private const int MaxTextLength = 400;
    private const double MaxRate = 1e9;

    /// <summary>Of each list. Proxies send no more, and a short item takes many times its size here.</summary>
    private const int MaxItems = 200;

    private readonly List<ProxyFault> _faults = [];
    private readonly List<ReportedUpstream> _upstreams = [];

    public ProxyFacts(ProxyReport report)
    {
        SortedList<string, object?> content = report.Read() ?? [];
        if (report.IsOfEnvoy)
        {
            ReadEnvoy(content);
            return;
        }

        var certificates = content.GetValueOrDefault("Certificates") as SortedList<string, object?> ?? [];
        bool Holds(string name) => GoTime.TryParse(TextOf(certificates, name), out DateTimeOffset end) && end > report.Arrived.Wall;
        foreach (ProxyProblem problem in ProblemJson.Read(content).Where(IsFault).Take(MaxItems))
            _faults.Add(ProxyFault.OfProblem(problem with { Text = Cut(problem.Text), Subject = Cut(problem.Subject) }, report, Holds));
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

    /// <summary>True if an Envoy's stream was open.</summary>
    public bool IsConnected { get; private set; }

    /// <summary>Returns what a fault does to the calls to one cluster, or to all if the name is empty.</summary>
    public Harm HarmOf(ProxyFault fault, string cluster)
    {
        if (!fault.Closes)
            return fault.Harm;
        List<ReportedUpstream> concerned = _upstreams.FindAll(each => cluster.Length == 0 || each.Name == cluster);
        return concerned.TrueForAll(static each => each.IsClosed) ? Harm.Outage
            : concerned.Exists(static each => each.IsClosed) ? Harm.Partial : Harm.Risk;
    }

    /// <summary>An Envoy goes on with what it had, so the harm is not known. Its own words may name any service, and stay out.</summary>
    private void ReadEnvoy(SortedList<string, object?> content)
    {
        IsConnected = content.GetValueOrDefault("Connected") is true;
        if (ListOf(content, "Counts").OfType<SortedList<string, object?>>().Any(static each => RateOf(each, "Refused") > 0))
            _faults.Add(new ProxyFault(TroubleCause.Configuration, "has refused a part of its configuration", Harm.Risk));
        else if (content.GetValueOrDefault("Details") is SortedList<string, object?> details && ProblemJson.Read(details).Any(IsFault))
            _faults.Add(new ProxyFault(TroubleCause.Configuration, "lacks a part of its configuration", Harm.Risk));
    }

    private static bool IsFault(ProxyProblem problem) => problem.Kind != ProblemKind.NoView;

    private static string Cut(string text) => text.Length <= MaxTextLength ? text : $"{text[..MaxTextLength]}...";

    private static string TextOf(SortedList<string, object?> item, string name) => Cut(item.GetValueOrDefault(name) as string ?? "");

    private static List<object?> ListOf(SortedList<string, object?> item, string name) =>
        item.GetValueOrDefault(name) as List<object?> ?? [];

    private static double RateOf(SortedList<string, object?> item, string name) =>
        item.GetValueOrDefault(name) is double rate ? Math.Clamp(rate, 0, MaxRate) : 0;
}
