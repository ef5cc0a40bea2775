using System.Globalization;
using Praetor.Api.Hosting.Gossip;
using Praetor.Core.Acl;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Core.Doctor;
using Praetor.Core.Gossip;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Agent;

namespace Praetor.Api.Hosting.Doctor;

/// <summary>
/// Brings each <see cref="LocalTrouble"/> to the doctor. Client agents take no calls, so they list the worst in a gossip tag. Every reader
/// of the node sees that tag, so it has hashes of the ids, which the leader looks up in the catalog.
/// </summary>
internal static class RegistrationTroubles
{
    /// <summary>Entries of the form KIND:HASH, and KIND:NAME for a failing duty. An agent without troubles lacks the tag.</summary>
    public const string Tag = "unsynced";

    private const int MaxInTag = 4;
    private const int MaxOwn = 20;
    private const string AskThere = "(`praetor doctor` at that agent tells more)";

    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1);

    /// <summary>Keeps the tag of a client agent up to date, and that of its duties. It sleeps while there is no trouble.</summary>
    public static void Publish(AgentContext context, LocalAgent agent, GossipPools pools) =>
        context.Duties.Loop("registration troubles", async cancellation =>
        {
            while (true)
            {
                Task[] news = [agent.NextTrouble, context.Failures.Next];
                List<string> entries = [.. agent.Troubles().Select(EntryOf).Distinct().Take(MaxInTag)];
                List<string> duties = context.Failures.Lasting();
                // A tag that does not fit is left out whole, so a name must not lengthen one with troubles.
                if (entries.Count == 0 && duties is [var duty, .. var others])
                {
                    entries.Add($"{CodeOf(SymptomKind.FailingDuty)}:{duty}");
                    duties = others;
                }

                pools.PublishFinding(FailingDuties.Tag, FailingDuties.TagOf(duties));
                pools.PublishFinding(Tag, string.Join(',', entries));
                if (entries.Count == 0 && !context.Failures.HasFailingStates)
                    await Task.WhenAny(news).WaitAsync(cancellation).ConfigureAwait(false);
                await context.Time.Delay(s_pause, cancellation).ConfigureAwait(false);
            }
        });

    /// <summary>The troubles of this agent, as far as some rights may know them.</summary>
    public static IEnumerable<Symptom> Own(AgentContext context, string node, Authorizer rights) =>
        context.Troubles().Take(MaxOwn).Select(trouble => new Symptom(trouble.Kind, node,
            rights.ServiceReadAll || (trouble.ServiceName.Length > 0 && rights.ServiceRead(trouble.ServiceName))
                ? trouble.Text
                : "service:read on all services shows the details"))
            .Concat(FailingDuties.Own(context, node, rights));

    /// <summary>The troubles that client agents have published.</summary>
    public static IEnumerable<Symptom> OfClients(IReadOnlyList<Member> members, CatalogTables catalog, Authorizer rights) =>
        members.Where(static member => member.Status == MemberStatus.Alive).SelectMany(member =>
            (member.Tags.GetValueOrDefault(Tag)?.Split(',') ?? []).Take(MaxInTag)
                .Select(entry => Read(entry, member.Name, catalog, rights)).Concat(FailingDuties.OfClient(member)))
            .OfType<Symptom>();

    private static string EntryOf(LocalTrouble trouble) => $"{CodeOf(trouble.Kind)}:{UsedSecrets.MarkOf(trouble.Id)}";

    private static string CodeOf(SymptomKind kind) => ((int)kind).ToString(CultureInfo.InvariantCulture);

    private static Symptom? Read(string entry, string node, CatalogTables catalog, Authorizer rights)
    {
        if (entry.Split(':') is not [var code, var mark, ..] || !byte.TryParse(code, CultureInfo.InvariantCulture, out byte number))
            return null;
        if ((SymptomKind)number == SymptomKind.FailingDuty)
            return new(SymptomKind.FailingDuty, node, mark);
        if ((SymptomKind)number is not (SymptomKind.RefusedRegistration or SymptomKind.LeftHealthy or SymptomKind.RepeatedId))
            return null;
        string subject = (rights.NodeRead(node) ? SubjectOf(mark, node, catalog, rights) : null) ?? "a registration";
        var kind = (SymptomKind)number;
        return new(kind, node,
            $"{(kind == SymptomKind.RepeatedId ? "it concerns" : "the catalog refuses to update")} {subject} {AskThere}");
    }

    private static string? SubjectOf(string mark, string node, CatalogTables catalog, Authorizer rights)
    {
        foreach (ServiceRecord service in catalog.ServicesOfNode(node))
        {
            if (UsedSecrets.MarkOf(service.Id) == mark && rights.ServiceRead(service.Name))
                return $"service {GoQuote.Quote(service.Id)}";
        }

        foreach (CheckRecord check in catalog.ChecksOfNode(node))
        {
            if (UsedSecrets.MarkOf(check.CheckId) == mark && CatalogRights.MayRead(rights, check))
                return LocalTrouble.NameOfCheck(check.CheckId, check.ServiceId);
        }

        return null;
    }
}
