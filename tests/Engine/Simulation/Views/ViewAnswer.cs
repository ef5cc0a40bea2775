using System.Text;
using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Chains;
using Praetor.Core.Mesh.Plans.Access;
using Praetor.Core.Mesh.Plans.Sets;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.ConfigEntries;
using Praetor.Core.State.Gateways;
using Praetor.Core.State.Kv;
using Praetor.Core.Views;
using Praetor.Core.Views.Following;
using Praetor.Core.Views.Topics;
using Praetor.Tests.Mesh.Plans;
using Praetor.Tests.State;

namespace Praetor.Tests.Simulation.Views;

/// <summary>What the queries of a topic tell a caller. The same code asks a server's state and a view's.</summary>
/// <param name="Rows">All rows, with their indexes.</param>
/// <param name="HasHidden">Rows were left out.</param>
/// <param name="Index">Index of the answer.</param>
/// <param name="IndexWithoutChecks">Index of an answer without checks.</param>
internal sealed record ViewAnswer(string Rows, bool HasHidden, long Index, long IndexWithoutChecks = 0)
{
    /// <summary>True for a service of which the caller sees no instance, although it has some.</summary>
    public bool IsAllHidden { get; private init; }

    /// <summary>True if snapshots lack <see cref="Index"/>, so that it is higher on a server that has loaded one.</summary>
    public bool HasLocalIndex { get; private init; }

    /// <summary>Asks a view.</summary>
    public static ViewAnswer Of(ViewContent content, ViewTopic topic) => topic.Kind is ViewKind.ServiceNames or ViewKind.NodeNames
        ? OfNames(name => content.Find(name) is not null)
        : Of(content.Root, null, topic, content.Rights.Caller.Authorizer);

    /// <summary>Asks a state. That of a view has no heap.</summary>
    public static ViewAnswer Of(StateRoot root, IRecordHeap? heap, ViewTopic topic, Authorizer rights)
    {
        (StateRoot visible, string name) = (root.VisibleTo(rights), topic.Name);
        CatalogTables catalog = visible.Catalog;
        return topic.Kind switch
        {
            ViewKind.Service => OfService(visible, name),
            ViewKind.Key or ViewKind.Prefix => OfKeys(root, heap, topic, rights),
            ViewKind.Endpoints or ViewKind.Ingress => OfMesh(root, visible, topic),
            ViewKind.ServiceTags => OfRows(TagsOf(visible), catalog.ServicesIndex),
            ViewKind.ServiceNames => OfNames(each => catalog.Service(each).Count > 0),
            ViewKind.NodeNames => OfNames(each => catalog.FindNode(each) is not null),
            ViewKind.Node => OfRows([TextOf(catalog.FindNode(name))], 0),
            ViewKind.Nodes => OfRows(catalog.Nodes().Select(TextOf), catalog.NodesIndex),
            ViewKind.NodeServices => OfRows(NodeWithServices(), catalog.NodeIndexWithoutChecks(name)) with { HasLocalIndex = true },
            ViewKind.NodeChecks => OfRows(catalog.ChecksOfNode(name).Select(TextOf), catalog.NodeIndex(name)),
            ViewKind.ConfigEntry when name.Split('/') is [var kind, var entry] && root.ConfigEntries.Find(kind, entry) is var record =>
                OfRows([TextOf(record)], record?.ModifyIndex ?? 0),
            ViewKind.ConfigEntries => OfRows(
                root.ConfigEntries.All(name).Where(visible.Viewer!.Sees).Select(TextOf), root.ConfigEntries.IndexOf(name)),
            ViewKind.Roots when root.CertificateAuthority is var authority => OfRows(
                authority.Roots.Select(each => $"{authority.ClusterId} {each.Id} {each.ModifyIndex}"), authority.RootsIndex),
            _ when TopicKind.Of(topic.Kind) is ComputedTopic kind =>
                new(TextOfValue(root.Computed ?? kind.Compute(visible, name, RandomLog.Planning, out _)), false, 0),
            _ => throw new NotSupportedException($"the simulation has no answers of the kind {topic.Kind}"),
        };

        ViewAnswer OfRows(IEnumerable<string> rows, long index) => new(string.Join("; ", rows), visible.Viewer?.HasHidden == true, index);

        IEnumerable<string> NodeWithServices() => catalog.ServicesOfNode(name).Select(TextOf).Prepend(TextOf(catalog.FindNode(name)));
    }

    public bool HasRowsOf(ViewAnswer other) => Rows == other.Rows && HasHidden == other.HasHidden;

    private static string TextOfValue(IComputed computed) => computed switch
    {
        PlanLayout { Plan: { } plan } layout => MeshState.Json(plan) + string.Join(' ', layout.Sets),
        PlanLayout refused => $"no plan for {refused.Service}",
        EndpointSet set => string.Join("; ", set),
        InboundIntentions inbound => string.Join("; ", inbound.Intentions.Select(static each => Core.Json.CompactJson.Of(each.Write))),
        ProxyAccess access => Core.Json.CompactJson.Of(access.Write),
        ServiceChain { Chain: { } chain } =>
            $"{chain.Protocol} {string.Join(' ', chain.Targets.Values.Select(static target => target.Sni))}",
        _ => ((ServiceChain)computed).Refusal,
    };

    private static ViewAnswer OfNames(Func<string, bool> exists) => new(string.Join("; ", RandomLog.Names.Where(exists)), false, 0);

    private static ViewAnswer OfService(StateRoot root, string name)
    {
        ServiceView view = root.Catalog.Service(name);
        string[] instances = [.. view.Instances.Select(TextOf)];
        bool hasHidden = root.Viewer?.HasHidden == true;
        string?[] rows = [root.Catalog.NameOfService(name), .. instances, .. root.Catalog.ChecksOfService(name).Select(TextOf)];
        return new(string.Join("; ", rows), hasHidden, view.Index, view.IndexWithoutChecks)
        {
            IsAllHidden = hasHidden && view.Count == 0,
        };
    }

    /// <summary>What is hidden counts for the indexes.</summary>
    private static ViewAnswer OfMesh(StateRoot root, StateRoot visible, ViewTopic topic)
    {
        (ServiceView all, _, long links) = Find(root);
        string rows = string.Join("; ", Find(visible).View.Instances.Select(TextOf));
        return new(rows, visible.Viewer?.HasHidden == true, Math.Max(all.Index, links), Math.Max(all.IndexWithoutChecks, links))
        {
            HasLocalIndex = true,
        };

        MeshView Find(StateRoot state) => state.ComputedMesh?.Found
            ?? (topic.Kind == ViewKind.Ingress ? MeshView.Ingress(state, topic.Name) : MeshView.Endpoints(state, topic.Name));
    }

    private static IEnumerable<string> TagsOf(StateRoot root) => root.ComputedTags is { } computed
        ? computed.Select(static each => $"{each.Key} {string.Join(',', each.Value)}")
        : root.Catalog.Services().Where(service => root.Catalog.FindNode(service.Node) is not null)
            .GroupBy(static service => service.Name).OrderBy(static named => named.Key, StringComparer.Ordinal)
            .Select(static named => $"{named.Key} {string.Join(',', named.SelectMany(static service => service.Tags ?? []).Distinct())}");

    private static ViewAnswer OfKeys(StateRoot root, IRecordHeap? heap, ViewTopic topic, Authorizer rights)
    {
        byte[] name = StateHarness.Bytes(topic.Name);
        if (topic.Kind == ViewKind.Key)
        {
            return root.Kv.TryGet(name, out KvEntry? one)
                ? new(TextOf(name, one, heap), false, one.ModifyIndex)
                : new("", false, root.Kv.TableIndex);
        }

        var rows = new List<string>();
        bool hasHidden = root.LacksHiddenRows;
        foreach ((ReadOnlyMemory<byte> key, KvEntry entry) in root.Kv.Scan(name))
        {
            if (rights.KeyRead(key.Span))
                rows.Add(TextOf(key.Span, entry, heap));
            else
                hasHidden = true;
        }

        return new(string.Join("; ", rows), hasHidden, root.Kv.PrefixIndex(name));
    }

    private static string TextOf(NodeRecord? node) =>
        $"node {node?.Name} {node?.Id} {node?.Address} {node?.CreateIndex} {node?.ModifyIndex}";

    private static string TextOf(ServiceRecord service) =>
        $"instance {service.Node} {service.Id} {service.Name} {service.Port} {service.CreateIndex} {service.ModifyIndex} "
        + string.Join(',', service.TaggedAddresses?.Select(static tagged => $"{tagged.Key}={tagged.Value.Address}") ?? []);

    private static string TextOf(ServiceInstance instance) =>
        $"({TextOf(instance.Node)}, {TextOf(instance.Service)}, {string.Join(", ", instance.Checks.Select(TextOf))})";

    private static string TextOf(EntryRecord? entry) => entry is null ? "" : Encoding.Latin1.GetString(FieldWriter.ToBytes(entry.Write));

    private static string TextOf(CheckRecord check) =>
        $"check {check.Node} {check.CheckId} {check.Status} {check.ServiceId} {check.ServiceName} {check.CreateIndex} {check.ModifyIndex}";

    private static string TextOf(ReadOnlySpan<byte> key, KvEntry entry, IRecordHeap? heap)
    {
        var value = default(ValueStart);
        if (entry.HeldValue is { } held)
            value.OnRecord(held);
        else
            heap!.TryRead(entry.Version, ref value);
        return $"{Encoding.UTF8.GetString(key)}={value.Text} {entry.ValueLength} {entry.Flags} {entry.CreateIndex} {entry.ModifyIndex}";
    }

    private struct ValueStart : IRecordReader
    {
        public string Text;

        public void OnRecord(ReadOnlySpan<byte> record) => Text = Encoding.UTF8.GetString(record[..Math.Min(record.Length, 16)]);
    }
}
