using Praetor.Api.MeshTopics;
using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.Mesh.Xds;

namespace Praetor.Api.ProxyConfig;

/// <summary>The stream of one Envoy, as far as reports need it. Thread-safe.</summary>
internal interface IEnvoyStream
{
    /// <summary>The id of the proxy.</summary>
    string Id { get; }

    /// <summary>The node that the proxy is registered on.</summary>
    string Node { get; }

    /// <summary>The token of its reports. Secret.</summary>
    string Token { get; }

    /// <summary>Such as 1.35.2; empty if Envoy has not sent it.</summary>
    string Version { get; }

    DateTimeOffset Since { get; }

    /// <summary>The ids of the mesh's keys that have signed the chain of the agent's port. Empty for a file, and without TLS.</summary>
    string MeshSigners { get; }

    /// <summary>What is left out of its configuration, or keeps it from being built.</summary>
    IReadOnlyList<ProxyProblem> Problems { get; }

    /// <summary>Why the agent has ended the stream. Null while it is open, and empty if Envoy or the network has ended it.</summary>
    string? EndCause { get; }

    /// <summary>False for the silent stream of an Envoy whose token is refused.</summary>
    bool IsServed => true;

    /// <summary>False if neither a token nor a mark shows that it is of this proxy. Anybody can open such a stream.</summary>
    bool IsProven => true;

    /// <summary>The intentions that it was last sent, and whether its plan is current.</summary>
    ProxyStanding Standing => ProxyStanding.None;

    /// <summary>Changes whenever problems or status may have, but not for endpoints that are sent and accepted. Cheap.</summary>
    int Revision { get; }

    IReadOnlyList<XdsStatus> Status();
}

/// <summary>What remains of a stream whose end the leader has got. It is reported on, because another leader does not know it.</summary>
internal sealed class EndedEnvoy(IEnvoyStream stream) : IEnvoyStream
{
    public string Id { get; } = stream.Id;

    public string Node { get; } = stream.Node;

    public string Token { get; } = stream.Token;

    public string Version { get; } = stream.Version;

    public DateTimeOffset Since { get; } = stream.Since;

    public string MeshSigners { get; } = stream.MeshSigners;

    public IReadOnlyList<ProxyProblem> Problems { get; } = stream.Problems;

    public string? EndCause { get; } = stream.EndCause;

    public int Revision => 0;

    public IReadOnlyList<XdsStatus> Status() => [];
}

/// <summary>What an agent reports to the leader about one Envoy (mesh 14). Its size is bounded.</summary>
internal static class EnvoyReport
{
    private const int MaxNames = 50;
    private const int MaxNameLength = 128;
    private const int MaxTexts = 20;
    private const int MaxServices = 200;

    private static readonly string[] s_types = ["secrets", "clusters", "endpoints", "listeners", "routes"];

    /// <summary>Returns the report. It does not refer to the stream.</summary>
    public static OwnReport Of(IEnvoyStream envoy, IReadOnlyList<XdsStatus> status, string agent)
    {
        var (end, version, since) = (envoy.EndCause, envoy.Version, envoy.Since);
        string signers = envoy.MeshSigners;
        ProxyProblem[] problems = [.. envoy.Problems.Where(static each => each.IsReported)];
        bool isRepeated = envoy is EndedEnvoy, isConnected = end is null && envoy.IsServed;
        // Nothing watches an Envoy whose stream has ended, and it may have stopped.
        ProxyStanding standing = end is null ? envoy.Standing : ProxyStanding.None;
        string kept = status.Any(static each => each.KeepsOldRules) ? "intentions"
            : status.Any(static each => each.Refused.Count > each.Absent.Count) ? "others" : "nothing";
        return new(envoy.Node, envoy.Id, IsOfEnvoy: true, () => JsonValues.Object(
        [
            ("Connected", isConnected), ("Agent", agent), ("Version?", version), ("Since", GoTime.Format(since)),
            ("Repeated?", isRepeated), ("KeepsOld", kept), ("MeshSigners", signers),
            ("Counts", status.Select(CountsOf)), ("Services", ServicesOf(status)),
            ("Details", DetailsOf(status, problems, end, standing.FarMembers)),
            .. standing.Members,
        ]));
    }

    private static object CountsOf(XdsStatus status) => JsonValues.Object(("Type", TypeOf(status)), ("Accepted", status.Accepted.Count),
        ("Pending", status.Pending.Count), ("Refused", status.Refused.Count), ("Missing", status.Missing.Count));

    private static object DetailsOf(IReadOnlyList<XdsStatus> status, IReadOnlyList<ProxyProblem> problems, string? end,
        IReadOnlyList<FarMember> far)
    {
        object Names(Func<XdsStatus, IReadOnlyList<string>> of) =>
            JsonValues.Map(status.Where(each => of(each).Count > 0), TypeOf, each => of(each).Take(MaxNames).Select(Short));

        // Listeners before clusters: one fault of TLS can have all clusters refused.
        IEnumerable<object> refused = status.Reverse().SelectMany(each => each.Refused.Select(refusal => JsonValues.Object(
            ("Type", TypeOf(each)), ("Name", Short(refusal.Name)), ("Words", XdsRefusal.Clean(refusal.Words)),
            ("Absent?", each.Absent.Contains(refusal.Name)))));
        IEnumerable<object> members = far.OrderByDescending(static each => each.IsAvoided).Take(MaxNames)
            .Select(static each => (each with { Name = Short(each.Name), LostPeer = Short(each.LostPeer) }).ToJson());
        return ProblemJson.ObjectOf([.. problems.Take(MaxTexts).Select(static each => each with { Text = XdsRefusal.Clean(each.Text) })],
            ("EndCause", end is { Length: > 0 } ? XdsRefusal.Clean(end) : null),
            ("Accepted", Names(static each => each.Accepted)),
            ("Pending", Names(static each => each.Pending)),
            ("Missing", Names(static each => each.Missing)),
            (FarMember.Member, far.Count > 0 ? members : null),
            ("Refused", refused.Take(MaxTexts)));
    }

    private static string TypeOf(XdsStatus status) => s_types[(int)status.Type];

    /// <summary>The services that a reader must be able to read. An empty name stands for all.</summary>
    private static string[] ServicesOf(IReadOnlyList<XdsStatus> status)
    {
        string[] services = [.. status.Where(static each => each.Type == XdsType.Cluster)
            .SelectMany(static each => each.Accepted.Concat(each.Pending).Concat(each.Refused.Select(static refusal => refusal.Name)))
            .Select(LiveReports.ServiceOf).OfType<string>().Distinct().Take(MaxServices + 1)];
        return services.Length > MaxServices || Array.Exists(services, static service => service.Length > MaxNameLength) ? [""] : services;
    }

    /// <summary>Without the trust domain, which is most of a cluster's name. Envoy chooses the names that are missing.</summary>
    private static string Short(string name)
    {
        int end = name.IndexOf(".internal.", StringComparison.Ordinal) is >= 0 and int domain ? domain : name.Length;
        return end <= MaxNameLength ? name[..end] : name[..(MaxNameLength - (char.IsLowSurrogate(name[MaxNameLength]) ? 1 : 0))] + "...";
    }
}
