namespace Praetor.Api.Http.Mesh.Troubles;

/// <summary>The verdict about a call and its first line, from the harm and the doubts that are left (mesh 14). Pure.</summary>
internal static class CallSummary
{
    /// <summary>Nothing shows that any proxy of the caller runs.</summary>
    public const string Caller = "caller";

    /// <summary>The same for the called proxies.</summary>
    public const string End = "end";

    /// <summary>The example is not allowed, but the real requests may be.</summary>
    public const string Allow = "allow";

    /// <summary>The reverse.</summary>
    public const string Deny = "deny";

    /// <summary>A proxy of the caller does not report.</summary>
    public const string Callers = "callers";

    /// <summary>The instances are in another datacenter.</summary>
    public const string Datacenter = "datacenter";

    /// <summary>A called proxy does not report.</summary>
    public const string Instances = "instances";

    /// <summary>The gateway asks for something that the example does not show.</summary>
    public const string Gateway = "gateway";

    /// <summary>The caller's proxy counts no failed calls. That is so in a healthy mesh, and leaves the first line alone.</summary>
    public const string Envoy = "envoy";

    /// <summary>A proxy may not have the rule or the route that stops the call.</summary>
    public const string Outdated = "outdated";

    /// <summary>A called proxy may not have the rule that allows the call.</summary>
    public const string Unconfirmed = "unconfirmed";

    /// <summary>Beside one of those two: no fault is known, and the next reports may confirm the change.</summary>
    public const string Pending = "pending";

    /// <summary>An Envoy on the way has refused or lacks a part of its configuration, and does not tell whether calls fail.</summary>
    public const string Incomplete = "incomplete";

    /// <summary>True for a doubt that the next report may end.</summary>
    public static bool IsOfSilence(string doubt) => doubt is Caller or End or Callers or Instances or Pending;

    public static string VerdictOf(Harm harm, IReadOnlyCollection<string> doubts) =>
        IsUnknown(harm, doubts) ? "unknown" : harm switch { Harm.None => "well", Harm.Outage => "failing", _ => "degraded" };

    public static string Of(string source, string destination, Harm harm, IReadOnlyCollection<string> doubts) => harm switch
    {
        // Scripts look for "web reaches db", so no other line contains it.
        _ when IsUnknown(harm, doubts) => $"it is not known whether calls of {source} to {destination} arrive",
        Harm.None => $"{source} reaches {destination}{(doubts.Any(static each => each != Envoy) ? ", as far as is known" : "")}",
        Harm.Risk => $"a proxy between {source} and {destination} has a problem, but no call is known to fail",
        Harm.Partial => $"some calls of {source} to {destination} fail",
        _ => $"{source} does not reach {destination}",
    };

    private static bool IsUnknown(Harm harm, IReadOnlyCollection<string> doubts) =>
        harm < Harm.Outage && doubts.Any(static doubt => doubt is Caller or End or Allow or Outdated or Unconfirmed or Incomplete);
}
