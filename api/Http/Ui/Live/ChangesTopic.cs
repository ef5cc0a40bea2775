using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using Praetor.Api.Http.Pipeline;
using Praetor.Core.Acl;
using Praetor.Core.Json;
using Praetor.Core.Mvcc;
using Praetor.Core.State;
using Praetor.Runtime.Changes;

namespace Praetor.Api.Http.Ui.Live;

/// <summary>The newest changes that the caller may read about.</summary>
internal sealed class ChangesTopic(HttpOptions options) : LiveTopic
{
    private const int MaxRows = 200;

    public override IReadOnlyList<WatchTopic> Watches { get; } =
        [WatchTopic.Table(WatchTable.Nodes), WatchTopic.Table(WatchTable.Services), WatchTopic.Table(WatchTable.Checks), WatchTopic.KvPrefix([]), WatchTopic.Table(WatchTable.ConfigEntries)];

    public override string[] Columns { get; } = ["id", "time", "kind", "name", "place", "from", "to", "times", "by"];

    public override long IndexOf(StateRoot root) => root.Index;

    public override OrderedIndex<LiveRow> Render(StateRoot root, LiveRows? before, RecentChanges changes) => ReplaceAll(before,
        changes.All().Where(change => root.Viewer is not { } viewer || IsListed(change.Change, viewer.Rights, options))
            .Take(MaxRows).Select(RowOf));

    /// <summary>True if a caller may learn of a change. It tells the name of a key, which can need the right to list (acl 1).</summary>
    public static bool IsListed(StateChange change, Authorizer rights, HttpOptions options) => change.IsVisibleTo(rights)
        && (change.Thing != ChangedThing.Key || !options.Config.Acl.EnableKeyListPolicy
                || rights.MissingKey(AclLevel.List, Encoding.UTF8.GetBytes(change.Name)) is null);

    private static (byte[] Key, LiveRow Row) RowOf(RecentChange change)
    {
        byte[] key = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(key, change.Id);
        return (key, LiveRow.Of(change.Id.ToString(CultureInfo.InvariantCulture), json => Write(json, change)));
    }

    /// <summary>Writes the columns after the id.</summary>
    public static void Write(GoJsonWriter json, RecentChange change)
    {
        json.Number(change.Time.ToUnixTimeMilliseconds());
        json.String(NameOf(change.Change.Thing));
        json.String(change.Change.Name);
        json.String(change.Change.Place);
        json.String(change.Change.From);
        json.String(change.Change.To);
        json.Number(change.Times);
        json.String(change.Change.By);
    }

    /// <summary>Writes a change as an object with the names of the columns.</summary>
    public static void WriteObject(GoJsonWriter json, RecentChange change)
    {
        json.BeginObject();
        json.Member("id"u8, change.Id);
        json.Member("time"u8, change.Time.ToUnixTimeMilliseconds());
        json.Member("kind"u8, NameOf(change.Change.Thing));
        json.Member("name"u8, change.Change.Name);
        json.Member("place"u8, change.Change.Place);
        json.Member("from"u8, change.Change.From);
        json.Member("to"u8, change.Change.To);
        json.Member("times"u8, change.Times);
        json.Member("by"u8, change.Change.By);
        json.EndObject();
    }

    /// <summary>Name of a kind, as in <c>kind=</c>.</summary>
    public static string NameOf(ChangedThing thing) => thing switch
    {
        ChangedThing.Service => "service",
        ChangedThing.Node => "node",
        ChangedThing.Key => "key",
        ChangedThing.Session => "session",
        ChangedThing.Config => "config",
        _ => "acl",
    };
}
