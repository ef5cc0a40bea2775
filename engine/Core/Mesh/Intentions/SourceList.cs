using System.Buffers.Binary;
using System.Collections;
using System.Text;
using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Fields;
using Praetor.Core.Mvcc;

namespace Praetor.Core.Mesh.Intentions;

/// <summary>
/// The sources of a long service-intentions entry. One source is found or changed without touching the others. Each keeps its stored
/// text, so the document does not depend on which fields this release knows. Immutable.
/// </summary>
internal sealed class SourceList : IReadOnlyList<IntentionSource>
{
    /// <summary>From this length on, a document is read in this form. That is about 30 sources; fewer are cheaper as an array.</summary>
    public const int LeastBytes = 2048;

    // Wildcards sort behind all other sources (mesh 2).
    private const long WildcardPlaces = 1L << 62;

    private readonly byte[] _head;
    private readonly byte[] _tail;
    private OrderedIndex<Stored> _byPlace = OrderedIndex<Stored>.Empty;
    private OrderedIndex<Stored> _byName = OrderedIndex<Stored>.Empty;
    private long _nextPlace;
    private int _textBytes;
    private IntentionSource[]? _array;

    private SourceList(byte[] head, byte[] tail) => (_head, _tail) = (head, tail);

    public int Count => _byPlace.Count;

    /// <summary>Number of sources with an id from the deprecated endpoints.</summary>
    public int LegacyCount { get; private set; }

    /// <summary>Length of <see cref="ToDocument"/>.</summary>
    public int DocumentLength => _head.Length + _textBytes + (Count - 1) + _tail.Length;

    public IntentionSource this[int index] => (_array ??= [.. this])[index];

    /// <summary>Reads an entry whose sources have this form. Null if the document is no such entry, or has a source twice.</summary>
    public static ServiceIntentions? Read(ReadOnlyMemory<byte> document)
    {
        try
        {
            (List<ReadOnlyMemory<byte>> texts, int start, int end) = Split(document);
            var list = new SourceList(document[..start].ToArray(), document[end..].ToArray());
            object? rest = texts.Count == 0 ? null : new GoJsonReader([.. list._head, .. list._tail]).ReadAny();
            if (EntryKinds.Read(rest, DocumentSource.State, out _) is not ServiceIntentions entry)
                return null;
            (OrderedIndexBatch<Stored> byPlace, OrderedIndexBatch<Stored> byName) = (list._byPlace.Begin(), list._byName.Begin());
            foreach (ReadOnlyMemory<byte> text in texts)
            {
                if (SourceOf(text.Span, entry.Name) is not { } source)
                    return null;
                list.Add(byPlace, byName, new Stored(source, text, list.NewPlace(source)));
            }

            (list._byPlace, list._byName, entry.Sources) = (byPlace.Commit(), byName.Commit(), list);
            return byName.Count == byPlace.Count ? entry : null;
        }
        catch (GoJsonException)
        {
            return null;
        }
    }

    /// <summary>Returns a source as its entry stores it.</summary>
    public static byte[] TextOf(IntentionSource source) =>
        CompactJson.BytesOf(json => IntentionSource.Fields.Write(json, source, FieldStyle.Shown));

    /// <summary>Finds the source with exactly these names, or null.</summary>
    public IntentionSource? Find(string name, string peer) => _byName.TryGet(KeyOf(name, peer), out Stored? item) ? item.Source : null;

    /// <summary>Sets or removes a source of this cluster. Null if the text is not that source, or if none would be left.</summary>
    /// <param name="destination">Name of the entry.</param>
    /// <param name="name">Name of the source.</param>
    /// <param name="text">From <see cref="TextOf"/>; empty to remove it.</param>
    public SourceList? With(string destination, string name, ReadOnlyMemory<byte> text)
    {
        IntentionSource? source = text.IsEmpty ? null : SourceOf(text.Span, destination);
        if (!text.IsEmpty && (source?.Name != name || source.Peer.Length > 0))
            return null;
        var next = (SourceList)MemberwiseClone();
        (OrderedIndexBatch<Stored> byPlace, OrderedIndexBatch<Stored> byName) = (_byPlace.Begin(), _byName.Begin());
        if (_byName.TryGet(KeyOf(name, ""), out Stored? old))
        {
            byPlace.Remove(KeyOf(old.Place));
            byName.Remove(KeyOf(name, ""));
            next.Tally(old, -1);
        }

        if (source is not null)
            next.Add(byPlace, byName, new Stored(source, text, old?.Place ?? next.NewPlace(source)));
        (next._byPlace, next._byName, next._array) = (byPlace.Commit(), byName.Commit(), null);
        return next.Count > 0 ? next : null;
    }

    /// <summary>Returns the whole entry as it is stored.</summary>
    public byte[] ToDocument()
    {
        byte[] document = new byte[DocumentLength];
        _head.CopyTo(document, 0);
        int at = _head.Length;
        foreach ((_, Stored item) in _byPlace.Scan([]))
        {
            if (at > _head.Length)
                document[at++] = (byte)',';
            item.Text.Span.CopyTo(document.AsSpan(at));
            at += item.Text.Length;
        }

        _tail.CopyTo(document, at);
        return document;
    }

    public IEnumerator<IntentionSource> GetEnumerator()
    {
        foreach ((_, Stored item) in _byPlace.Scan([]))
            yield return item.Source;
    }

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    /// <summary>Returns the texts of the sources, and where they begin and end together.</summary>
    private static (List<ReadOnlyMemory<byte>> Texts, int Start, int End) Split(ReadOnlyMemory<byte> document)
    {
        var json = new GoJsonReader(document.Span);
        List<ReadOnlyMemory<byte>> texts = [];
        for (bool isObject = json.BeginObject(); isObject && json.NextKey(out string key); json.SkipValue())
        {
            if (key != nameof(ServiceIntentions.Sources) || json.NextKind() != GoJsonKind.Array)
                continue;
            json.BeginArray();
            (int start, int end) = (json.Position, json.Position);
            while (json.NextElement())
            {
                int from = json.Position;
                json.SkipValue();
                end = json.Position;
                texts.Add(document[from..end]);
            }

            return (texts, start, end);
        }

        return (texts, 0, 0);
    }

    private static IntentionSource? SourceOf(ReadOnlySpan<byte> text, string destination)
    {
        try
        {
            var json = new GoJsonReader(text);
            var reader = new DocumentReader(DocumentSource.State);
            IntentionSource source = IntentionSource.Fields.Read(json.ReadAny(), "", reader)!;
            source.Normalize(destination);
            return reader.Problems.Count == 0 && json.Position == text.Length ? source : null;
        }
        catch (GoJsonException)
        {
            return null;
        }
    }

    // length of the name (4 bytes) | name | peer
    private static byte[] KeyOf(string name, string peer)
    {
        byte[] key = [0, 0, 0, 0, .. Encoding.UTF8.GetBytes(name + peer)];
        BinaryPrimitives.WriteInt32BigEndian(key, name.Length);
        return key;
    }

    private static byte[] KeyOf(long place)
    {
        byte[] key = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(key, place);
        return key;
    }

    private long NewPlace(IntentionSource source) => _nextPlace++ + (source.Name == ServiceIntentions.Wildcard ? WildcardPlaces : 0);

    private void Add(OrderedIndexBatch<Stored> byPlace, OrderedIndexBatch<Stored> byName, Stored item)
    {
        byPlace.Set(KeyOf(item.Place), item);
        byName.Set(KeyOf(item.Source.Name, item.Source.Peer), item);
        Tally(item, +1);
    }

    private void Tally(Stored item, int sign)
    {
        _textBytes += sign * item.Text.Length;
        LegacyCount += item.Source.LegacyId.Length > 0 ? sign : 0;
    }

    /// <summary>A source with its stored text. Its place is local to this server, and only gives the order.</summary>
    private sealed record Stored(IntentionSource Source, ReadOnlyMemory<byte> Text, long Place);
}
