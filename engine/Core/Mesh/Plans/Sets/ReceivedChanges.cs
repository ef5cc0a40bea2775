using Praetor.Core.Json;
using Praetor.Core.Mesh.Fields;

namespace Praetor.Core.Mesh.Plans.Sets;

/// <summary>At one place of an endpoint set, some endpoints give way to others.</summary>
internal sealed record SetEdit(long At, long Removed, List<PlanEndpoint> Added);

/// <summary>
/// Reads what <see cref="PlanChanges"/> writes. Endpoints are read one by one: as one document, the routes of 10,000 pods would take half
/// of a sidecar's memory.
/// </summary>
internal sealed class ReceivedChanges
{
    private readonly DocumentReader _documents = new(DocumentSource.State);

    /// <exception cref="GoJsonException">It is no JSON, or has another form.</exception>
    public ReceivedChanges(ReadOnlySpan<byte> json)
    {
        var reader = new GoJsonReader(json);
        Head = ReadObject(ref reader, "EndpointSets", ReadSet);
    }

    private delegate void ItemReader(ref GoJsonReader reader);

    /// <summary>All members but the endpoint sets.</summary>
    public DocumentPart Head { get; }

    /// <summary>The edits by the name of their cluster.</summary>
    public List<(string Cluster, List<SetEdit> Edits)> Sets { get; } = [];

    private void ReadSet(ref GoJsonReader reader)
    {
        List<SetEdit> edits = [];
        DocumentPart set = ReadObject(ref reader, "Edits", (ref item) => edits.Add(ReadEdit(ref item)));
        Sets.Add((set.Text("Name"), edits));
    }

    private SetEdit ReadEdit(ref GoJsonReader reader)
    {
        List<PlanEndpoint> added = [];
        void ReadEndpoint(ref GoJsonReader item) => added.Add(PlanJson.ReadPlanEndpoint(new DocumentPart(item.ReadAny(), _documents)));
        DocumentPart edit = ReadObject(ref reader, "Add", ReadEndpoint);
        return new SetEdit(edit.Number("At"), edit.Number("Remove"), added);
    }

    /// <summary>Passes on the items of one member, and returns the other members.</summary>
    private DocumentPart ReadObject(ref GoJsonReader reader, string list, ItemReader readItem)
    {
        var members = new SortedList<string, object?>(StringComparer.Ordinal);
        bool isObject = reader.BeginObject();
        while (isObject && reader.NextKey(out string key))
        {
            if (key != list)
            {
                members[key] = reader.ReadAny();
                continue;
            }

            bool isArray = reader.BeginArray();
            while (isArray && reader.NextElement())
                readItem(ref reader);
        }

        return new DocumentPart(members, _documents);
    }
}
