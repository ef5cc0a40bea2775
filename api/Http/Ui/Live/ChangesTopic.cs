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

    /// <summary>Most names of a run.</summary>
    private const int MaxNames = 10;

    /// <summary>Has one row for each run of <see cref="ChangeRuns"/>, with further columns.</summary>
    public bool IsFolded { get; init; }

    public override IReadOnlyList<WatchTopic> Watches { get; } =
        [WatchTopic.Table(WatchTable.Nodes), WatchTopic.Table(WatchTable.Services), WatchTopic.Table(WatchTable.Checks), WatchTopic.KvPrefix([]), WatchTopic.Table(WatchTable.ConfigEntries)];

    public override string[] Columns =>
        ["id", "time", "kind", "name", "place", "from", "to", "times", "by", .. IsFolded ? ["count", "distinct", "names"] : (string[])[]];

    public override long IndexOf(StateRoot root) => root.Index;

    public override OrderedIndex<LiveRow> Render(StateRoot root, LiveRows? before, RecentChanges changes) => ReplaceAll(before,
        LinesOf(changes.All().Where(change => root.Viewer is not { } viewer || IsListed(change.Change, viewer.Rights, options)), IsFolded)
            .Take(MaxRows).Select(RowOf));

    /// <summary>Returns the changes of each line.</summary>
    public static IEnumerable<List<RecentChange>> LinesOf(IEnumerable<RecentChange> changes, bool isFolded) =>
        isFolded ? ChangeRuns.Of(changes) : changes.Select(static change => new List<RecentChange> { change });

    /// <summary>True if a caller may learn of a change. It tells the name of a key, which can need the right to list (acl 1).</summary>
    public static bool IsListed(StateChange change, Authorizer rights, HttpOptions options) => change.IsVisibleTo(rights)
        && (change.Thing != ChangedThing.Key || !options.Config.Acl.EnableKeyListPolicy
                || rights.MissingKey(AclLevel.List, Encoding.UTF8.GetBytes(change.Name)) is null);

    /// <summary>Returns the newest change of a line. For a run, it says only what holds for all.</summary>
    private static RecentChange HeadOf(List<RecentChange> line) => line is [var first, _, ..]
        ? first with
        {
            Change = first.Change with
            {
                Place = "",
                From = "",
                To = ChangeRuns.VerbOf(first.Change),
                By = ChangeRuns.WriterOf(first.Change),
            },
            Times = 1,
        }
        : line[0];

    private static List<string> NamesOf(List<RecentChange> line) => [.. line.Select(static each => each.Change.Name).Distinct()];

    private (byte[] Key, LiveRow Row) RowOf(List<RecentChange> line)
    {
        RecentChange change = HeadOf(line);
        byte[] key = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(key, change.Id);
        return (key, LiveRow.Of(change.Id.ToString(CultureInfo.InvariantCulture), json =>
        {
            Write(json, change);
            if (!IsFolded)
                return;
            List<string> names = NamesOf(line);
            json.Number(line.Count);
            json.Number(names.Count);
            json.StringListOrEmpty([.. names.Take(MaxNames)]);
        }));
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

    /// <summary>Writes a line as an object with the names of the columns.</summary>
    public static void WriteObject(GoJsonWriter json, List<RecentChange> line)
    {
        RecentChange change = HeadOf(line);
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
        if (line.Count > 1)
        {
            List<string> names = NamesOf(line);
            json.Member("count"u8, line.Count);
            json.Member("distinct"u8, names.Count);
            json.Name("names"u8);
            json.StringListOrEmpty([.. names.Take(MaxNames)]);
        }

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
