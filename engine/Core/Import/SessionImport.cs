using Praetor.Core.Codec;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.PreparedQueries;
using Praetor.Core.State.Sessions;

namespace Praetor.Core.Import;

/// <summary>Sessions, and prepared queries, which may end with one (consul-snapshot 4.3, 4.5).</summary>
internal sealed class SessionImport(ImportContext context)
{
    private readonly List<SessionRecord> _sessions = [];
    private readonly List<PreparedQuery> _queries = [];

    /// <summary>Valid after <see cref="Finish"/>.</summary>
    public SessionFates Fates { get; } = new();

    /// <summary>True if a session is imported. Valid after <see cref="Finish"/>.</summary>
    public bool Has(string session) => Fates.Kept.Contains(session);

    /// <summary>True if a session is left out, and its keys end with it.</summary>
    public bool DeletesKeysOf(string session) => Fates.Deleting.Contains(session);

    public void Add(PackMap from)
    {
        long ttlNs = 0;
        if (from.Text("TTL") is { Length: > 0 } ttl && (!GoDuration.TryParse(ttl, out ttlNs, out _) || ttlNs is < 0 or > TimeSpan.SecondsPerDay * GoDuration.Second))
            throw new FormatException("TTL has an unexpected value");
        var session = new SessionRecord
        {
            Id = from.Text("ID") is { Length: SessionRecord.MaxIdChars } id ? id : throw new FormatException("ID is not a UUID"),
            Name = from.Text("Name"),
            Node = from.Text("Node"),
            LockDelayNs = from.Long("LockDelay"),
            Behavior = from.Text("Behavior") == "delete" ? SessionBehavior.Delete : SessionBehavior.Release,
            Ttl = from.Text("TTL"),
            TtlNs = ttlNs,
            NodeChecks = [.. from.Texts("NodeChecks") ?? [], .. from.Texts("Checks") ?? []],
            ServiceChecks = Array.ConvertAll(from.Objects("ServiceChecks", static check => check.Text("ID")) ?? [], static check => new BoundServiceCheck(check, "")),
            CreateIndex = from.CreateIndex,
            ModifyIndex = from.ModifyIndex,
        };
        context.Claim("session ID", session.Id);
        context.Raise("sessions", session.ModifyIndex);
        _sessions.Add(session);
    }

    public void AddQuery(PackMap from)
    {
        if (!context.Admits(from.Inner("Service")))
        {
            from.Members.Clear();
            return;
        }

        PackMap template = from.Inner("Template");
        var query = new PreparedQuery
        {
            Id = from.Required("ID"),
            Name = from.Text("Name"),
            Session = from.Text("Session"),
            Token = from.Text("Token"),
            TemplateType = template.Text("Type"),
            TemplateRegexp = template.Text("Regexp"),
            RemoveEmptyTags = template.Flag("RemoveEmptyTags"),
            Service = Queried(from.Inner("Service")),
            DnsTtl = from.Inner("DNS").Text("TTL"),
            CreateIndex = from.CreateIndex,
            ModifyIndex = from.ModifyIndex,
        };
        if (query.IsTemplate && !QueryTemplate.TryCompile(query, out _, out string? refusal))
            throw new FormatException($"prepared query {GoQuote.Quote(query.Name)}: {refusal}");
        context.Claim("query ID", query.Id);
        if (!query.IsUnnamed)
            context.Claim("query name", query.Name);
        context.Raise("prepared-queries", query.ModifyIndex);
        _queries.Add(query);
    }

    public void Finish()
    {
        CatalogBatch catalog = context.State.Catalog;
        foreach (SessionRecord session in _sessions)
        {
            if (catalog.HasNode(session.Node) && session.BoundChecks.All(check => catalog.FindCheck(session.Node, check) is not null))
            {
                context.State.Sessions.Restore(session);
                Fates.Kept.Add(session.Id);
                continue;
            }

            context.Report.LeftOut.Add("sessions without their node or check", $"{session.Node}/{session.Name}");
            if (session.Behavior == SessionBehavior.Delete)
                Fates.Deleting.Add(session.Id);
        }

        foreach (PreparedQuery query in _queries)
        {
            if (query.Session.Length == 0 || Has(query.Session))
                context.State.Queries.Restore(query);
            else
                context.Report.LeftOut.Add("prepared queries without their session", query.Name);
        }

        context.State.Sessions.RestoreIndex(context.IndexOf("sessions"));
        context.State.Queries.RestoreIndex(context.IndexOf("prepared-queries"));
    }

    private static QueriedService Queried(PackMap from) => new()
    {
        Name = from.Text("Service"),
        NearestN = from.Inner("Failover").Int("NearestN"),
        FailoverDatacenters = from.Inner("Failover").Texts("Datacenters"),
        FailoverTargets = from.Inner("Failover").Objects("Targets", static target => new FailoverTarget(target.Text("Peer"), target.Text("Datacenter"))),
        OnlyPassing = from.Flag("OnlyPassing"),
        IgnoreCheckIds = from.Texts("IgnoreCheckIDs"),
        Near = from.Text("Near"),
        Tags = from.Texts("Tags"),
        NodeMeta = from.TextMap("NodeMeta"),
        ServiceMeta = from.TextMap("ServiceMeta"),
        Connect = from.Flag("Connect"),
        Peer = from.Text("Peer"),
    };
}
