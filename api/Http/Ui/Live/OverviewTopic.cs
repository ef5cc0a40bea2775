using Praetor.Api.Http.Ui.Outages;
using Praetor.Core.Acl;
using Praetor.Core.Mvcc;
using Praetor.Core.State;
using Praetor.Runtime.Changes;

namespace Praetor.Api.Http.Ui.Live;

/// <summary>One row with the worst of what fails, and its causes (ui 4.1).</summary>
internal sealed class OverviewTopic(MeshCalls mesh) : LiveTopic
{
    public override IReadOnlyList<WatchTopic> Watches { get; } =
        [WatchTopic.Table(WatchTable.Services), WatchTopic.Table(WatchTable.ConfigEntries), .. AllCatalogs.FurtherWatches];

    public override string[] Columns { get; } = ["id", "overview"];

    public override bool IsRenderedWhole => true;

    public override Authorizer RightsFor(Authorizer ofReader) => MeshCalls.Unified(ofReader);

    public override long IndexOf(StateRoot root) => Math.Max(AllCatalogs.IndexOf(root), root.ConfigEntries.Index);

    public override OrderedIndex<LiveRow> Render(StateRoot root, LiveRows? before, RecentChanges changes) =>
        ReplaceAll(before, [(KeyOf(Name), LiveRow.Of(Name, new OverviewWriter(root, mesh, changes, RoomBytes).Write))]);
}
