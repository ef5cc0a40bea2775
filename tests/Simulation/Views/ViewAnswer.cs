using System.Text;
using Praetor.Core.Acl;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Kv;
using Praetor.Core.Views;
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

    /// <summary>Asks a state. That of a view has no heap.</summary>
    public static ViewAnswer Of(StateRoot root, IRecordHeap? heap, ViewTopic topic, Authorizer rights) =>
        topic.Kind == ViewKind.Service ? OfService(root.VisibleTo(rights), topic.Name) : OfKeys(root, heap, topic, rights);

    public bool HasRowsOf(ViewAnswer other) => Rows == other.Rows && HasHidden == other.HasHidden;

    private static ViewAnswer OfService(StateRoot root, string name)
    {
        ServiceView view = root.Catalog.Service(name);
        bool hasHidden = root.Viewer?.HasHidden == true;
        var rows = new List<string?> { root.Catalog.NameOfService(name) };
        foreach ((NodeRecord node, ServiceRecord service, CheckRecord[] checks) in view.Instances)
        {
            rows.Add($"node {node.Name} {node.Id} {node.Address} {node.CreateIndex} {node.ModifyIndex}");
            rows.Add($"instance {service.Node} {service.Id} {service.Name} {service.Port} {service.CreateIndex} {service.ModifyIndex}");
            rows.AddRange(checks.Select(TextOf));
        }

        rows.Add("by name");
        rows.AddRange(root.Catalog.ChecksOfService(name).Select(TextOf));
        return new(string.Join("; ", rows), hasHidden, view.Index, view.IndexWithoutChecks)
        {
            IsAllHidden = hasHidden && view.Instances.Length == 0,
        };
    }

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
