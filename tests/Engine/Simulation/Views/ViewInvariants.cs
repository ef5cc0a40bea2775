using System.Diagnostics.CodeAnalysis;
using System.Text;
using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Plans.Access;
using Praetor.Core.Mesh.Plans.Sets;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.ConfigEntries;
using Praetor.Core.Views;
using Praetor.Core.Views.Following;
using Praetor.Core.Views.Topics;
using Praetor.Tests.State;

namespace Praetor.Tests.Simulation.Views;

/// <summary>What must hold for the views of one agent, after each of its events.</summary>
internal sealed class ViewInvariants(ViewScenario world, Follower follower, long maxBytes)
{
    private readonly Dictionary<int, View> _byId = [];
    private readonly List<Reader> _readers = [];
    private readonly List<(View View, long Barrier, long Committed)> _reads = [];
    private long _index;

    public void Add(View view) => _readers.Add(new Reader(_byId[view.Id] = view));

    public View? AnyView() => _readers.Count == 0 ? null : _readers[world.Random.Next(_readers.Count)].View;

    /// <summary>Notes a read that must see all that is committed now.</summary>
    public void Await(View view, long barrier) => _reads.Add((view, barrier, world.Log.Root.ClientIndex));

    /// <summary>A server has sent a delivery, whether or not it arrives.</summary>
    public void CheckSent(List<DeliveredItem> items, PublishedState state)
    {
        foreach (DeliveredItem item in items)
        {
            View view = _byId[item.View];
            foreach ((string key, byte[] value) in item.Rows)
            {
                var reader = new FieldReader(value);
                object row = TopicKind.Of(view.Topic.Kind)!.Read(key, ref reader);
                if (!world.States.RightsOf(view.Token, state)
                    .Any(rights => MayRead(rights.Caller.Authorizer, view.Topic, key, row, state.Root)))
                    Fail($"hidden row: {key} was sent for {view.Topic} at index {state.Root.ClientIndex}");
            }
        }
    }

    public void Check(View[] changed)
    {
        if (follower.Bytes > maxBytes)
            Fail($"beyond the budget: {follower.Bytes} bytes");
        bool isRestored = world.Log.Restores > 0 && _readers.TrueForAll(static reader => reader.View.End == ViewEnd.Replaced);
        if (follower.Progress.Index < _index && !isRestored)
            Fail($"index went back: from {_index} to {follower.Progress.Index}");
        _index = follower.Progress.Index;
        foreach (Reader reader in _readers)
            Check(reader, changed.Contains(reader.View));
        _readers.RemoveAll(static reader => reader.View.End != ViewEnd.None);
        _reads.RemoveAll(read => IsAnswered(read.View, read.Barrier, read.Committed));
    }

    /// <summary>All has worked for a while, and the last write is a moment ago.</summary>
    public void CheckConvergence(string violation)
    {
        if (follower.Resets > 0)
            world.Count("reset");
        if (_reads.Count > 0)
            Fail($"{violation}: barrier {_reads[0].Barrier} has no answer");
        foreach (Reader reader in _readers)
        {
            View view = reader.View;
            ViewRights? rights = world.States.RightsOf(view.Token, world.Log.Root);
            if (follower.Read(view) is not { IsCurrent: true } content || content.Rights.Hash != rights?.Hash
                || !ViewAnswer.Of(world.Log.Root, world.Log.Heap, view.Topic, content.Rights.Caller.Authorizer).HasRowsOf(reader.Answer!))
                Fail($"{violation}: {view.Topic} has {reader.Answer}");
            world.Count("converged");
        }
    }

    private static bool MayRead(Authorizer rights, ViewTopic topic, string key, object row, StateRoot root) => topic.Kind switch
    {
        // An instance is shown with its node and checks, whose names may be older or newer than its own.
        ViewKind.Service => MayRead(rights, row) || ReadableInstances(rights, topic.Name, root).Any(each => IsPartOf(each, row)),
        ViewKind.Node or ViewKind.Nodes or ViewKind.NodeServices or ViewKind.NodeChecks => MayRead(rights, row),
        ViewKind.Key or ViewKind.Prefix => rights.KeyRead(StateHarness.Bytes(key)),
        ViewKind.Endpoints or ViewKind.Ingress =>
            rights.ServiceRead(topic.Name) && (row is not ServiceInstance instance || MayRead(rights, instance.Service)),
        ViewKind.ServiceNames => ReadableInstances(rights, key, root).Any(),
        ViewKind.ServiceTags => ReadableInstances(rights, key, root).Where(each => each.Service.Name == key).ToList() is [_, ..] readable
            && ((List<string>)row).TrueForAll(tag => readable.Exists(each => each.Service.Tags?.Contains(tag) == true)),
        ViewKind.NodeNames => root.Catalog.FindNode(key) is { } node && MayRead(rights, node),
        // Servers decide about a single entry by the name in the request.
        ViewKind.ConfigEntry => topic.Name.Split('/') is [var kind, var name] && key == name
            && EntryAccess.MissingRead(rights, kind, name) is null,
        ViewKind.ConfigEntries => row is EntryRecord entry && EntryAccess.MissingRead(rights, entry.Kind, entry.Name) is null,
        ViewKind.Roots => true,
        ViewKind.Plan => row is not PlanLayout { Plan: { } plan } || rights.Allows(ProxyRights.Needed(plan.Service)),
        ViewKind.EndpointSet => root.Catalog.Services().Any(each => MayRead(rights, each)
            && key.EndsWith(Encoding.Latin1.GetString(CatalogKey.Of(each.Node, each.Id)), StringComparison.Ordinal)),
        ViewKind.Intentions => rights.Allows(new AclRight(AclResource.Intention, AclLevel.Read, topic.Name)),
        ViewKind.Access => ((ProxyAccess)row).Services.All(each =>
            rights.Allows(new AclRight(AclResource.Intention, AclLevel.Read, each.Service))
            || rights.Allows(ProxyRights.Needed(each.Service))),
        ViewKind.Chain => rights.ServiceRead(topic.Name),
        _ => throw new NotSupportedException($"the simulation has no rights for the kind {topic.Kind}"),
    };

    private static IEnumerable<ServiceInstance> ReadableInstances(Authorizer rights, string service, StateRoot root) =>
        root.Catalog.Service(service).Instances.Where(each => MayRead(rights, each.Service));

    private static bool IsPartOf(ServiceInstance instance, object row) => row is NodeRecord node
        ? node.Name == instance.Node.Name
        : row is CheckRecord check && Array.Exists(instance.Checks, own => (own.Node, own.CheckId) == (check.Node, check.CheckId));

    private static bool MayRead(Authorizer rights, object row) => row switch
    {
        NodeRecord node => rights.NodeRead(node.Name),
        ServiceRecord service => rights.NodeRead(service.Node) && rights.ServiceRead(service.Name),
        CheckRecord check => rights.NodeRead(check.Node) && (check.ServiceId.Length == 0 || rights.ServiceRead(check.ServiceName)),
        _ => false,
    };

    [DoesNotReturn]
    private static void Fail(string violation) => throw new InvalidOperationException(violation);

    private void Check(Reader reader, bool isReported)
    {
        View view = reader.View;
        if (follower.Read(view) is not { } content)
        {
            if (view.End == ViewEnd.None && reader.Answer is null)
                return;
            if (view.End == ViewEnd.None || !isReported)
                Fail($"unreported change: {view.Topic} is gone");
            world.Count($"{view.End}");
            return;
        }

        if (view.End != ViewEnd.None)
            Fail($"{view.Topic} has content after its end");
        bool hasNewStanding = reader.IsCurrent != content.IsCurrent;
        ViewAnswer? before = reader.Answer;
        ViewAnswer answer = ReferenceEquals(reader.Root, content.Root) ? before! : ViewAnswer.Of(content, view.Topic);
        if (!ReferenceEquals(answer, before) || !ReferenceEquals(reader.Progress, content.Progress))
            Compare(view, content, answer, before);
        if (!isReported && (hasNewStanding || before?.HasRowsOf(answer) != true))
            Fail($"unreported change: {view.Topic} had {before} and has {answer}");
        if (hasNewStanding && before is not null && content.IsCurrent)
            world.Count("resumed");
        (reader.Answer, reader.Root, reader.Progress, reader.IsCurrent) = (answer, content.Root, content.Progress, content.IsCurrent);
    }

    private void Compare(View view, ViewContent content, ViewAnswer answer, ViewAnswer? before)
    {
        PublishedState state = world.States[content.Progress.Leader];
        ViewRights? rights = world.States.RightsOf(view.Token, state).FirstOrDefault(each => each.Hash == content.Rights.Hash);
        if (rights is null)
            Fail($"wrong rights: {view.Topic} at index {content.Progress.Index}");
        // Snapshots lack this index, so a server that has loaded one has a higher one than the others. A stream keeps the highest.
        CatalogIndexes indexes = state.Root.Catalog.Indexes;
        long vanished = Math.Max(indexes.EndpointsVanished, content.Progress.Tables.Catalog.EndpointsVanished);
        StateRoot root = state.Root with { Catalog = state.Root.Catalog.With(indexes with { EndpointsVanished = vanished }) };
        ViewAnswer expected = ViewAnswer.Of(root, state.Heap, view.Topic, rights.Caller.Authorizer);
        if (!answer.HasRowsOf(expected))
            Fail($"wrong rows: {view.Topic} at index {content.Progress.Index} has\n{answer}, not\n{expected}");
        // The highest may be from a server whose delivery no reader has seen whole, because the view has moved before its end.
        IEnumerable<ViewAnswer> earlier = world.States.All.Where(other => other.Root.ClientIndex <= state.Root.ClientIndex)
            .Select(other => ViewAnswer.Of(other.Root, other.Heap, view.Topic, rights.Caller.Authorizer));
        // A server that has loaded a snapshot has a higher index without checks than the others. A view keeps the highest.
        bool keepsHigher = answer.IndexWithoutChecks > expected.IndexWithoutChecks && answer.IndexWithoutChecks <= answer.Index
            && (answer.IndexWithoutChecks == before?.IndexWithoutChecks || before?.IsAllHidden == true
                || earlier.Any(theirs => theirs.IndexWithoutChecks == answer.IndexWithoutChecks));
        long index = expected.HasLocalIndex ? Math.Max(expected.Index, before?.Index ?? 0) : expected.Index;
        bool isAsExpected = answer.Index == index && (answer.IndexWithoutChecks == expected.IndexWithoutChecks || keepsHigher);
        bool IsEqual(ViewAnswer theirs) => (theirs.Index, theirs.IndexWithoutChecks) == (answer.Index, answer.IndexWithoutChecks);
        if (content.Progress.Index != state.Root.ClientIndex
            || !(isAsExpected || (expected.HasLocalIndex && answer.Index > index && earlier.Any(IsEqual))))
            Fail($"wrong index: {view.Topic} at index {content.Progress.Index} has\n{answer}, not\n{expected}");
        // When the last visible instance goes, servers answer as for a name that does not exist, which may have a lower index.
        if ((answer.Index < before?.Index || answer.IndexWithoutChecks < before?.IndexWithoutChecks) && !answer.IsAllHidden)
            Fail($"index went back: {view.Topic} had\n{before}, and has\n{answer}");
        world.Count(answer.HasHidden ? "with hidden rows" : "compared");
        if (before?.HasRowsOf(answer) == false)
            world.Count($"changed {view.Topic.Kind}");
    }

    private bool IsAnswered(View view, long barrier, long committed)
    {
        if (view.End != ViewEnd.None || follower.FailedBarrier >= barrier)
            return true;
        if (follower.Read(view) is not { IsCurrent: true } content || content.Progress.Barrier < barrier)
            return false;
        if (content.Progress.Index < committed)
            Fail($"stale read: index {content.Progress.Index} after a barrier that was asked at {committed}");
        world.Count("confirmed");
        return true;
    }

    /// <summary>What was last seen of a view.</summary>
    private sealed class Reader(View view)
    {
        public View View => view;

        public ViewAnswer? Answer { get; set; }

        public StateRoot? Root { get; set; }

        public Progress? Progress { get; set; }

        public bool IsCurrent { get; set; }
    }
}
