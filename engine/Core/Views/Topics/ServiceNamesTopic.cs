using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.Mvcc;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.Views.Topics;

/// <summary>
/// The names of all services, which tell an agent that a name does not exist. The topic's name is empty. A part is one name in lower case,
/// which is also the key of its row. The state for queries is empty.
/// </summary>
internal sealed class ServiceNamesTopic : TopicKind
{
    public static readonly ServiceNamesTopic Instance = new();

    /// <summary>For other rights, each registration would cost a search through the instances for each token.</summary>
    public override Authorizer? RightsFor(string name, ViewRights rights) =>
        name.Length == 0 && rights.Caller.Authorizer is { NodeReadAll: true, ServiceReadAll: true } ? Authorizer.Everything : null;

    public override void FindChanges(StateRoot before, StateRoot after, IChangedTopics changed)
    {
        foreach ((_, ServiceGroup? was, ServiceGroup? now) in
            OrderedIndexDifference.Between(before.Catalog.ByName.Groups, after.Catalog.ByName.Groups))
        {
            if (was is null || now is null)
                changed.AddRows("", CatalogKey.Lower((now ?? was)!.Name));
        }
    }

    /// <summary>The list always exists, and no answer shows its index.</summary>
    public override ViewHead HeadOf(StateRoot root, string name) => new(1);

    public override void AddRows(StateRoot root, string name, string? part, RowList rows)
    {
        if (part is null)
        {
            foreach ((_, ServiceGroup group) in root.Catalog.ByName.Groups.Scan([]))
                rows.Add(CatalogKey.Lower(group.Name), "");
        }
        else if (root.Catalog.ByName.Groups.TryGet(CatalogKey.Of(part), out _))
        {
            rows.Add(part, "");
        }
    }

    public override ViewEnd Write(FieldWriter writer, object row, IRecordHeap values)
    {
        writer.Text((string)row);
        return ViewEnd.None;
    }

    public override object Read(string key, ref FieldReader reader) => reader.Text();

    public override StateRoot Build(string name, ViewHead head, IEnumerable<KeyValuePair<string, object>> rows) => StateRoot.Empty;

    public override StateRoot WithTables(StateRoot built, ViewHead head, TableIndexes tables) => built;

    public override WatchTopic[] WatchTopicsOf(string name) => [];
}
