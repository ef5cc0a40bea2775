using System.Text;
using Praetor.Core.Mvcc;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Changes;

namespace Praetor.Api.Http.Ui.Live;

/// <summary>All checks that do not pass.</summary>
internal sealed class FailingTopic : LiveTopic
{
    private const int MaxOutput = 300;

    public override IReadOnlyList<WatchTopic> Watches { get; } = [WatchTopic.Table(WatchTable.Checks)];

    public override string[] Columns { get; } = ["id", "node", "check", "name", "service", "serviceId", "of", "status", "since", "output", "index"];

    public override long IndexOf(StateRoot root) => root.Catalog.ChecksIndex;

    public override OrderedIndex<LiveRow> Render(StateRoot root, LiveRows? before, RecentChanges changes)
    {
        OrderedIndexBatch<LiveRow> rows = (before?.Rows ?? OrderedIndex<LiveRow>.Empty).Begin();
        IEnumerable<string> nodes = before is null
            ? root.Catalog.FailingChecks().Select(check => root.Catalog.FindNode(check.Node)?.Name).OfType<string>().Distinct()
            : root.Catalog.NodesChangedSince(before.Root.Catalog);
        foreach (string node in nodes)
            Replace(rows, Encoding.UTF8.GetBytes($"{node}\n"), root.Catalog.ChecksOfNode(node).Where(static check => check.Status != CheckStatus.Passing).Select(check => RowOf(check, root, changes)));
        return rows.Commit();
    }

    private static (byte[] Key, LiveRow Row) RowOf(CheckRecord check, StateRoot root, RecentChanges changes)
    {
        string id = $"{check.Node}\n{check.CheckId}";
        return (Encoding.UTF8.GetBytes(id), LiveRow.Of(id, json =>
        {
            json.String(check.Node);
            json.String(check.CheckId);
            json.String(check.Name);
            json.String(check.ServiceName);
            json.String(check.ServiceId);
            // A sidecar's failure is that of its service.
            json.String(root.Catalog.FindService(check.Node, check.ServiceId)?.Proxy?.DestinationServiceName ?? "");
            json.String(check.Status);
            json.Number(changes.SinceOf(check));
            string output = InstanceStatus.OutputOf(check);
            json.String(output.Length <= MaxOutput ? output : output[..MaxOutput]);
            json.Number(check.ModifyIndex);
        }));
    }
}
