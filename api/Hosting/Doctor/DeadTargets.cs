using System.Globalization;
using Praetor.Api.Hosting.Gossip;
using Praetor.Api.Logging;
using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.Doctor;
using Praetor.Core.Gossip;

namespace Praetor.Api.Hosting.Doctor;

/// <summary>
/// Brings a silent resolver, dead recursors, blocked destinations of the log, hung Docker checks and stuck watches to the doctor. Client
/// agents take no calls, so they list the kinds in a gossip tag. Every reader of the node sees that tag, so it has no names or addresses.
/// </summary>
internal static class DeadTargets
{
    /// <summary>The numbers of the kinds, with commas. An agent without such a fault lacks the tag.</summary>
    public const string Tag = "stalled";

    private const int MaxNameLength = 255;

    /// <summary>A hung engine holds up all of its checks, and each is a finding of its own.</summary>
    private const int MaxChecks = 5;

    private const string AskThere = "`praetor doctor` at that agent shows which";
    private const string Hidden = "agent:read and service:read on all services show which";

    private static readonly SymptomKind[] s_kinds =
        [SymptomKind.SilentResolver, SymptomKind.DeadRecursor, SymptomKind.BlockedLog, SymptomKind.OverdueCheck, SymptomKind.StuckWatch];

    /// <summary>A blocked writer cannot say that it is, so the agent looks.</summary>
    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(5);

    /// <summary>Keeps the tag of a client agent up to date.</summary>
    public static void Publish(AgentContext context, GossipPools pools) =>
        context.Duties.Timer("dead targets", () => pools.PublishFinding(Tag, TagOf(Found(context)))).Every(s_period);

    /// <summary>The faults of this agent, as far as some rights may know them.</summary>
    public static IEnumerable<Symptom> Own(AgentContext context, string node, Authorizer rights)
    {
        bool mayRead = rights.Allows(new AclRight(AclResource.Agent, AclLevel.Read, context.Config.NodeName)) && rights.ServiceReadAll;
        return Found(context).Select(each => each with
        {
            Node = node,
            Detail = mayRead || each.Kind is SymptomKind.BlockedLog or SymptomKind.StuckWatch ? each.Detail : Hidden,
        });
    }

    /// <summary>The faults that client agents have published. Each kind names a bounded number of them.</summary>
    public static IEnumerable<Symptom> OfClients(IReadOnlyList<Member> members) => s_kinds.SelectMany(kind => members
        .Where(member => member.Status == MemberStatus.Alive && HasPublished(member, kind))
        .Take(Thresholds.NamedNodes)
        .Select(member => new Symptom(kind, member.Name, AskThere)));

    private static bool HasPublished(Member member, SymptomKind kind) =>
        member.Tags.GetValueOrDefault(Tag)?.Split(',').Contains(CodeOf(kind)) == true;

    private static string TagOf(List<Symptom> found) => string.Join(',', found.Select(static each => CodeOf(each.Kind)).Distinct());

    private static string CodeOf(SymptomKind kind) => ((int)kind).ToString(CultureInfo.InvariantCulture);

    private static List<Symptom> Found(AgentContext context)
    {
        List<Symptom> found = [];
        if (context.Setup.Lookups?.DeadName is { } name)
            found.Add(new(SymptomKind.SilentResolver, "", $"for example {Quoted(name)}"));
        foreach (string recursor in context.DeadRecursors())
            found.Add(new(SymptomKind.DeadRecursor, "", recursor));
        AgentLog? log = (context.Loggers as RelayedLog)?.Target ?? context.Loggers as AgentLog;
        foreach (string sink in log?.BlockedSinks() ?? [])
            found.Add(new(SymptomKind.BlockedLog, "", sink));
        foreach (string check in context.OverdueChecks().Take(MaxChecks))
            found.Add(new(SymptomKind.OverdueCheck, "", Quoted(check)));
        found.AddRange(context.Watches?.Symptoms() ?? []);
        return found;
    }

    private static string Quoted(string name) => GoQuote.Quote(name[..Math.Min(name.Length, MaxNameLength)]);
}
