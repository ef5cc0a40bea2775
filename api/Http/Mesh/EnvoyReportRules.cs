using Praetor.Api.Http.Mesh.Troubles;
using Praetor.Api.ProxyConfig;
using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Proxies;
using Praetor.Runtime;

namespace Praetor.Api.Http.Mesh;

/// <summary>How the leader keeps and shows an <see cref="EnvoyReport"/> (mesh 14). Owners of services can send any object. Pure.</summary>
internal static class EnvoyReportRules
{
    /// <summary>An Envoy without a stream goes on serving, and its agent may be unable to say so again.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.MaxValue;

    /// <summary>How long the cause of a disconnect can be looked up after a built-in proxy has taken over.</summary>
    public static readonly TimeSpan Afterlife = TimeSpan.FromMinutes(15);

    /// <summary>An agent may miss one report.</summary>
    private static readonly TimeSpan s_silence = EnvoyReports.Interval * 2.5;

    /// <summary>When an Envoy moves to another agent, the former agent may notice it late. Its reports then do not count.</summary>
    public static bool Replaces(ProxyReport report, ProxyReport? before)
    {
        if (before?.Read() is not { } held || !IsConnected(before, held, report.Arrived))
            return true;
        SortedList<string, object?> given = report.Read()!;
        return Equals(given.GetValueOrDefault("Agent"), held.GetValueOrDefault("Agent"))
            || (given.GetValueOrDefault("Connected") is true && SinceOf(given) >= SinceOf(held));
    }

    /// <summary>Returns what a reader of the proxy's service and node may see.</summary>
    public static SortedList<string, object?> Shown(ProxyReport report, Authorizer rights, Moment now)
    {
        SortedList<string, object?> shown = report.Read()!;
        shown.Remove(ProxyFacts.IntentionsMember);
        shown["Connected"] = IsConnected(report, shown, now);
        if (shown.GetValueOrDefault("Agent") is not string agent || !rights.NodeRead(agent))
            shown.Remove("Agent");
        // Any name or text may mention any service that the proxy calls.
        bool seesAll = rights.ServiceReadAll || (shown.GetValueOrDefault("Services") is List<object?> { Count: > 0 } services
            ? services.TrueForAll(each => each is string { Length: > 0 } service && rights.ServiceRead(service))
            : rights.Allows(ProxyRights.Needed(report.Service)));
        shown.Remove("Services");
        if (!seesAll || shown.GetValueOrDefault("Details") is not SortedList<string, object?> details)
            shown.Remove("Details");
        else
            ProblemJson.Show(details, problem => problem.ShownTo(rights));
        return shown;
    }

    /// <summary>False once the agent has been silent for so long that its Envoy counts as disconnected.</summary>
    public static bool IsRecent(ProxyReport report, Moment now) => now - report.Arrived <= s_silence;

    private static bool IsConnected(ProxyReport report, SortedList<string, object?> content, Moment now) =>
        content.GetValueOrDefault("Connected") is true && IsRecent(report, now);

    private static DateTimeOffset SinceOf(SortedList<string, object?> content) =>
        content.GetValueOrDefault("Since") is string text && GoTime.TryParse(text, out DateTimeOffset since) ? since : default;
}
