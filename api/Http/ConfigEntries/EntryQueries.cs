using Praetor.Api.Http.Reads;
using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.State;
using Praetor.Core.State.ConfigEntries;

namespace Praetor.Api.Http.ConfigEntries;

/// <summary>One config entry.</summary>
internal sealed class EntryQuery : BlockingQuery
{
    private readonly EntryKind _kind;
    private readonly string _name;

    public EntryQuery(EntryKind kind, string name)
    {
        _kind = kind;
        _name = name;
        Topic = WatchTopic.Named(WatchKind.ConfigEntry, $"{kind.Name}/{name}");
        Guard = request => request.Caller.RefuseIfMissing(EntryAccess.MissingRead(request.Caller.Authorizer, kind.Name, name));
    }

    public override WatchTopic Topic { get; }

    public override long IndexOf(StateRoot root) => Find(root)?.ModifyIndex ?? root.ConfigEntries.IndexOf(_kind.Name);

    public override object? ContentOf(StateRoot root) => Find(root) is null ? Missing : null;

    public override ReadOutcome Render(StateRoot root, GoJsonWriter json)
    {
        if (Find(root) is not { Entry: not null } record)
            return ReadOutcome.Refused(404, $"Config entry not found for {GoQuote.Quote(_kind.Name)} / {GoQuote.Quote(_name)}");
        record.Show(json);
        return ReadOutcome.Found;
    }

    private EntryRecord? Find(StateRoot root) => root.ConfigEntries.Find(_kind.Name, _name);
}

/// <summary>The config entries of a kind, or of all kinds, that the caller may read.</summary>
/// <param name="kind">The kind; null for all.</param>
/// <param name="filter">Selects entries.</param>
/// <param name="rights">The caller's rights when the request begins.</param>
internal sealed class EntryListQuery(EntryKind? kind, Predicate<ConfigEntry> filter, Authorizer rights) : BlockingQuery
{
    public override WatchTopic Topic { get; } = kind is null ? WatchTopic.Table(WatchTable.ConfigEntries) : WatchTopic.Named(WatchKind.ConfigEntryKind, kind.Name);

    public override long IndexOf(StateRoot root) => kind is null ? root.ConfigEntries.Index : root.ConfigEntries.IndexOf(kind.Name);

    /// <summary>Changes of hidden entries do not end a wait. Each entry has a different index.</summary>
    public override object ContentOf(StateRoot root)
    {
        HashCode content = default;
        foreach (EntryRecord record in All(root).Where(record => EntryAccess.MissingRead(rights, record.Kind, record.Name) is null))
            content.Add(record.ModifyIndex);
        return content.ToHashCode();
    }

    public override RowList Rows(StateRoot root) => RowList.Of(
        All(root).Where(record => root.Viewer?.Sees(record) != false),
        record => record.Entry is { } entry && filter(entry),
        static (json, record) => record.Show(json));

    private IEnumerable<EntryRecord> All(StateRoot root) => kind is null ? EntryKinds.All.SelectMany(each => root.ConfigEntries.All(each.Name)) : root.ConfigEntries.All(kind.Name);
}
