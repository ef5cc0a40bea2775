using System.Buffers;
using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.State;
using Praetor.Core.Views.Topics;

namespace Praetor.Core.Views.Publishing;

/// <summary>A feed of a <see cref="ComputedTopic"/>. Of its rows it keeps only hashes. Not thread-safe.</summary>
internal sealed class ComputedFeed(ComputedTopic kind, ViewTopic topic, Authorizer rights, StateFeeds source) : Feed
{
    private readonly StateTopic _state = new(kind, topic.Name, rights, source.Settings);
    private Dictionary<string, ulong>? _hashes;
    private ViewEnd _refusal;
    private bool _isStale;

    public (ViewTopic, Authorizer) Key => (topic, rights);

    /// <summary>The topics under which <see cref="ComputedFeeds"/> lists it.</summary>
    public WatchTopic[] Listed { get; set; } = [];

    /// <summary>Looks at the source's state after a change of its topics. True if its agents need a delivery.</summary>
    public bool Advance(ulong changedBits)
    {
        if (_isStale || _state.Holds(source.Root, changedBits))
            return false;
        _isStale = true;
        long version = Version;
        // One write can change all plans. Each is made in its agent's turn, so that no step takes seconds.
        return kind is PlanTopic || Refresh() != ViewEnd.None || Version != version;
    }

    public override ViewEnd Refresh()
    {
        if (_isStale)
            Compute(all: null);
        return _refusal;
    }

    protected override ViewEnd Pass(IRowSink sink, ref long work)
    {
        ViewEnd refusedBySink = Compute(sink);
        Head = new ViewHead(1);
        return _refusal == ViewEnd.None ? refusedBySink : _refusal;
    }

    protected override Snapshot? FindSnapshot() => source.Snapshots.Find(this);

    protected override void KeepSnapshot(Snapshot snapshot)
    {
        if (Subscriptions.Count > 1)
            source.Snapshots.Keep(this, snapshot);
    }

    /// <summary>A failure must end only this feed. Its agents then ask the HTTP API, which reports it.</summary>
    private IComputed? Read()
    {
        try
        {
            return _state.Read(source.Root).Computed;
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            return null;
        }
    }

    /// <summary>
    /// Offers all rows, or else takes a step with those that have changed. Returns the refusal of the sink. That does not end the pass,
    /// because the next step needs all hashes.
    /// </summary>
    private ViewEnd Compute(IRowSink? all)
    {
        if (Read() is not { } value)
        {
            (_hashes, _isStale, _refusal) = ([], false, ViewEnd.SlowFilter);
            return ViewEnd.None;
        }

        source.Computed.List(this, _state.WatchTopics);
        (Dictionary<string, ulong>? was, long next) = (all is null ? _hashes : null, BeginStep());
        (_hashes, _isStale) = (new(_hashes?.Count ?? 0, StringComparer.Ordinal), false);
        var buffer = new ArrayBufferWriter<byte>();
        ViewEnd refusedBySink = ViewEnd.None;
        foreach ((string key, object row) in kind.RowsOf(value))
        {
            buffer.ResetWrittenCount();
            if (_refusal != ViewEnd.None || (_refusal = kind.Write(new FieldWriter(buffer), row, source.Values)) != ViewEnd.None)
                return refusedBySink;
            ulong hash = _hashes[key] = Digest.HashOf(buffer.WrittenSpan);
            if (all is null && (!was!.Remove(key, out ulong old) || old != hash))
                Keep(next, new EncodedRow(key, buffer.WrittenSpan.ToArray()));
            else if (all is not null && refusedBySink == ViewEnd.None && all.Wants(key))
                refusedBySink = all.Add(key, buffer.WrittenSpan);
        }

        foreach ((string key, _) in was ?? [])
            Keep(next, new EncodedRow(key, []));
        return refusedBySink;
    }
}
