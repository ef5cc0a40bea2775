using Praetor.Core.Codec;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.PreparedQueries;
using Praetor.Core.State.Sessions;

namespace Praetor.Core.Import;

/// <summary>Sessions, and prepared queries, which may end with one (consul-snapshot 4.3, 4.5).</summary>
internal sealed partial class SessionImport(ImportContext context)
{
    private readonly List<SessionRecord> _sessions = [];
    private readonly List<PreparedQuery> _queries = [];

    /// <summary>Valid after <see cref="Finish"/>.</summary>
    public SessionFates Fates { get; } = new();

    public void Add(PackMap from)
    {
        long ttlNs = 0;
        if (from.Text("TTL") is { Length: > 0 } ttl && (!GoDuration.TryParse(ttl, out ttlNs, out _) || ttlNs is < 0 or > TimeSpan.SecondsPerDay * GoDuration.Second))
            throw new FormatException("TTL has an unexpected value");
        SessionRecord session = ReadSession(from, ttlNs);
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

        PreparedQuery query = ReadQuery(from.Having("ID"));
        if (query.IsTemplate && QueryTemplate.RefusalOf(query) is { } refusal)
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
            if (query.Session.Length == 0 || Fates.Kept.Contains(query.Session))
                context.State.Queries.Restore(query);
            else
                context.Report.LeftOut.Add("prepared queries without their session", query.Name);
        }

        context.State.Sessions.RestoreIndex(context.IndexOf("sessions"));
        context.State.Queries.RestoreIndex(context.IndexOf("prepared-queries"));
    }

    [Mapping(Except = "Checks")]
    private static partial SessionRecord ReadSession(PackMap from, long ttlNs);

    private static string IdOfSession(PackMap from) =>
        from.Text("ID") is { Length: SessionRecord.MaxIdChars } id ? id : throw new FormatException("ID is not a UUID");

    private static SessionBehavior BehaviorOfSession(PackMap from) =>
        from.Text("Behavior") == "delete" ? SessionBehavior.Delete : SessionBehavior.Release;

    private static string[] NodeChecksOfSession(PackMap from) => [.. from.Texts("NodeChecks") ?? [], .. from.Texts("Checks") ?? []];

    private static BoundServiceCheck[] ServiceChecksOfSession(PackMap from) =>
        from.Objects("ServiceChecks", static check => new BoundServiceCheck(check.Text("ID"), "")) ?? [];

    [Mapping]
    private static partial PreparedQuery ReadQuery(PackMap from);

    private static QueriedService ServiceOfQuery(PackMap from) => ReadService(from.Inner("Service"));

    [Mapping(Except = "SamenessGroup")]
    private static partial QueriedService ReadService(PackMap from);
}
