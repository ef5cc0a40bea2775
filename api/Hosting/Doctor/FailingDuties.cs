using Praetor.Core.Acl;
using Praetor.Core.Doctor;
using Praetor.Core.Gossip;

namespace Praetor.Api.Hosting.Doctor;

/// <summary>
/// Brings the duties that fail to the doctor. Client agents take no calls, so they list the names in gossip tags. Every reader of the node
/// sees those, so they have no causes.
/// </summary>
internal static class FailingDuties
{
    /// <summary>The names that are not in <see cref="RegistrationTroubles.Tag"/>, with commas.</summary>
    public const string Tag = "failing";

    private const int MaxInTag = 3;

    public static string TagOf(IEnumerable<string> duties) => string.Join(',', duties.Take(MaxInTag));

    /// <summary>The duties of this agent. A cause may quote a file, so it needs the right that shows the log.</summary>
    public static IEnumerable<Symptom> Own(AgentContext context, string node, Authorizer rights)
    {
        bool mayRead = rights.Allows(new AclRight(AclResource.Agent, AclLevel.Read, context.Config.NodeName));
        return from duty in context.Failures.Lasting()
               from cause in (mayRead ? context.Failures.CausesOf(duty) : []).DefaultIfEmpty("")
               select DutyChecks.SymptomOf(node, duty, cause);
    }

    /// <summary>The duties that a client agent has published in <see cref="Tag"/>.</summary>
    public static IEnumerable<Symptom> OfClient(Member member) =>
        (member.Tags.GetValueOrDefault(Tag)?.Split(',') ?? []).Take(MaxInTag).Select(duty => DutyChecks.SymptomOf(member.Name, duty));
}
