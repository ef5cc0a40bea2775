using Praetor.Core.Acl;
using Praetor.Core.Mvcc;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.Rows;
using Praetor.Runtime.Changes;

namespace Praetor.Api.Http.Ui.Live;

/// <summary>The services of the mesh, each with those that it calls (ui 4.16). Their health is in the topic <c>troubled</c>.</summary>
internal sealed class CallsTopic(MeshCalls mesh) : LiveTopic
{
    public override IReadOnlyList<WatchTopic> Watches { get; } =
        [WatchTopic.Table(WatchTable.Services), WatchTopic.Table(WatchTable.ConfigEntries)];

    public override string[] Columns { get; } = ["name", "kind", "instances", "calls", "denied", "gone"];

    public override bool IsRenderedWhole => true;

    public override Authorizer RightsFor(Authorizer ofReader) => MeshCalls.Unified(ofReader);

    public override long IndexOf(StateRoot root) => Math.Max(root.Catalog.ServicesIndex, root.ConfigEntries.Index);

    public override OrderedIndex<LiveRow> Render(StateRoot root, LiveRows? before, RecentChanges changes)
    {
        ILookup<string, MeshCall> calls = mesh.Of(root).ToLookup(static call => call.Source, StringComparer.OrdinalIgnoreCase);
        IEnumerable<string> names = calls.SelectMany(static all => all.Select(static call => call.Destination).Prepend(all.Key))
            .Concat(EndpointSummary.All(root.Catalog).Select(static endpoints => endpoints.Service))
            .Distinct(StringComparer.OrdinalIgnoreCase);
        HashSet<string> gone = mesh.Gone(root);
        return ReplaceAll(before, names.Select(name => (KeyOf(name), RowOf(root, name, calls[name], gone.Contains(name)))));
    }

    private LiveRow RowOf(StateRoot root, string name, IEnumerable<MeshCall> calls, bool isGone) => LiveRow.Of(name, json =>
    {
        List<ServiceVariant> variants = [.. root.Catalog.Variants(name)];
        json.String(variants.FirstOrDefault()?.Kind ?? ServiceKinds.Typical);
        json.Number(variants.Sum(static variant => variant.Count));
        json.StringListOrEmpty([.. calls.Select(static call => call.Destination)]);
        json.StringListOrEmpty([.. calls.Where(call => mesh.IsDenied(root, call)).Select(static call => call.Destination)]);
        json.Bool(isGone);
    });
}
