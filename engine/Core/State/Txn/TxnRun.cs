using System.Buffers;
using System.Text;
using Praetor.Core.Chunks;
using Praetor.Core.Codec;
using Praetor.Core.Ports;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Kv;
using Praetor.Core.State.Uploads;

namespace Praetor.Core.State.Txn;

/// <summary>
/// Executes the operations of a transaction in order on a batch (http-core 6). Each sees the changes of the previous ones, and all errors
/// are collected. The caller discards the batch if there are errors. May block on the heap's disk, unless <paramref name="fetched"/> is
/// given.
/// </summary>
/// <param name="batch">The batch to work on.</param>
/// <param name="index">Log index of the transaction.</param>
/// <param name="fetched">Values loaded from disk. Missing ones are recorded here, and the result is then invalid. Without it, the run waits
/// for the disk.</param>
internal sealed class TxnRun(StateBatch batch, long index, FetchedValues? fetched = null)
{
    /// <summary>What a result costs beside its key and value.</summary>
    private const int ResultBytes = 64;

    /// <summary>Each of the other fields of an encoded result takes at least a byte.</summary>
    private const int LeastKeyResultBytes = 8;

    /// <summary>Catalog results are encoded to count their bytes. Up to the second size, that encoding serves the outcome, too.</summary>
    private const int FirstEncodedBytes = 512, MaxEncodedBytes = 32 * 1024;

    private readonly ChunkedList<TxnResult> _results = [];
    private readonly List<(int, string)> _errors = [];
    private ArrayBufferWriter<byte>? _encoded;
    private int _encodedCount;
    private long _readBytes;

    /// <summary>The results are at least so long when they are encoded.</summary>
    public long LeastResultBytes { get; private set; }

    /// <summary>Entries below this level were applied without the limit, and a replay must get the same result.</summary>
    private bool HasReadTooMuch => _readBytes > UploadLimits.MaxTxnReadBytes && batch.Root.FeatureLevel >= FeatureLevel.LargeValues;

    public TxnOutcome Run(IReadOnlyList<TxnOp> ops, ReadOnlySpan<byte> command = default)
    {
        // Check lock-delays first. If any key is delayed, return only those errors.
        for (int i = 0; i < ops.Count; i++)
        {
            if (ops[i].Verb == TxnVerb.KvLock && batch.Sessions.IsDelayed(ops[i].Key))
                _errors.Add((i, $"failed to lock key {Quoted(ops[i])} due to lock delay"));
        }

        if (_errors.Count > 0)
            return new TxnOutcome([], _errors);
        for (int i = 0; i < ops.Count; i++)
        {
            if (Do(ops[i], command) is { } failure)
            {
                // An error may quote stored texts of any length.
                _errors.Add((i, failure));
                _readBytes += sizeof(char) * (long)failure.Length;
            }

            if (HasReadTooMuch)
                return new TxnOutcome([], [(i, $"the transaction reads more than {UploadLimits.MaxTxnReadBytes} bytes")]);
        }

        return _errors.Count > 0 ? new TxnOutcome([], _errors)
            : _encoded is null || _encodedCount < _results.Count ? new TxnOutcome(_results, [])
            : new TxnOutcome(_results, []) { EncodedResults = _encoded.WrittenMemory };
    }

    /// <summary>Executes one operation; null on success, otherwise the error.</summary>
    private string? Do(TxnOp op, ReadOnlySpan<byte> command) => op.Verb switch
    {
        < TxnVerb.KvGet => WriteKey(op, op.ValueIn(command)),
        < TxnVerb.KvDelete => ReadKey(op),
        < TxnVerb.NodeGet => DeleteKey(op),
        < TxnVerb.ServiceGet => DoNode(op, op.Node!),
        < TxnVerb.CheckGet => DoService(op, op.Service!),
        _ => DoCheck(op, op.Check!),
    };

    private string? WriteKey(TxnOp op, ReadOnlySpan<byte> value)
    {
        string? failure = op.Verb switch
        {
            TxnVerb.KvSet => Failed(batch.Kv.Set(index, op.Key, value, op.Flags, null), ""),
            TxnVerb.KvCas => Failed(batch.Kv.Set(index, op.Key, value, op.Flags, op.Index), $"failed to set key {Quoted(op)}, index is stale"),
            _ when op.Session.Length == 0 => "missing session",
            TxnVerb.KvLock => batch.Sessions.Find(op.Session) is { } session
                ? Failed(batch.Kv.Acquire(index, op.Key, value, op.Flags, session.Id), $"failed to lock key {Quoted(op)}, lock is already held")
                : $"invalid session {GoQuote.Quote(op.Session)}",
            _ => Failed(
                batch.Kv.Release(index, op.Key, value, op.Flags, batch.Sessions.Find(op.Session)?.Id ?? op.Session),
                $"failed to unlock key {Quoted(op)}, lock isn't held, or is held by another session"),
        };
        if (failure is null && batch.Kv.TryGet(op.Key, out KvEntry? entry))
            _results.Add(new TxnResult(op.Key, entry, null));
        return failure;
    }

    private string? ReadKey(TxnOp op)
    {
        batch.Kv.TryGet(op.Key, out KvEntry? entry);
        switch (op.Verb)
        {
            case TxnVerb.KvGet when entry is null:
                return $"key {Quoted(op)} doesn't exist";
            case TxnVerb.KvGetOrEmpty when entry is null:
                _results.Add(new TxnResult(op.Key, new KvEntry { Flags = op.Flags, ModifyIndex = op.Index, Session = op.Session.Length > 0 ? op.Session : null }, null));
                return null;
            case TxnVerb.KvGet or TxnVerb.KvGetOrEmpty:
                _results.Add(new TxnResult(op.Key, entry, ValueOf(entry, op.Key.Length)));
                return null;
            case TxnVerb.KvGetTree:
                foreach ((ReadOnlyMemory<byte> key, KvEntry below) in batch.Kv.Scan(op.Key))
                {
                    if (HasReadTooMuch)
                        break;
                    _results.Add(new TxnResult(key.ToArray(), below, ValueOf(below, key.Length)));
                }

                return null;
            case TxnVerb.KvCheckNotExists:
                return entry is not null ? $"key {Quoted(op)} exists" : null;
            case TxnVerb.KvCheckIndex when entry is null:
                return $"failed to check index, key {Quoted(op)} doesn't exist";
            case TxnVerb.KvCheckIndex when entry.ModifyIndex != op.Index:
                return $"failed index check for key {Quoted(op)}, current modify index {entry.ModifyIndex} != {op.Index}";
            case TxnVerb.KvCheckSession when entry is null:
                return $"failed to check session, key {Quoted(op)} doesn't exist";
            case TxnVerb.KvCheckSession when (entry.Session ?? "") != op.Session:
                return $"failed session check for key {Quoted(op)}, current session {GoQuote.Quote(entry.Session ?? "")} != {GoQuote.Quote(op.Session)}";
            default:
                _results.Add(new TxnResult(op.Key, entry, null));
                return null;
        }
    }

    private string? DeleteKey(TxnOp op) => op.Verb switch
    {
        TxnVerb.KvDelete => Failed(batch.Kv.Delete(index, op.Key, null), ""),
        TxnVerb.KvDeleteTree => Failed(batch.Kv.DeleteTree(index, op.Key), ""),
        _ => Failed(batch.Kv.Delete(index, op.Key, op.Index), $"failed to delete key {Quoted(op)}, index is stale"),
    };

    private string? DoNode(TxnOp op, NodeRecord node)
    {
        TxnVerb verb = op.Verb;
        NodeRecord? there = verb == TxnVerb.NodeSet ? null
            : verb == TxnVerb.NodeGet && node.Id.Length > 0 ? batch.Catalog.FindNodeById(node.Id) : batch.Catalog.FindNode(node.Name);
        if (Conflict(verb - TxnVerb.NodeGet, there?.ModifyIndex, node.ModifyIndex, op) is { } conflict)
            return conflict;
        if (verb is TxnVerb.NodeDelete or TxnVerb.NodeDeleteCas)
            return Delete(new DeregisterRequest(node.Name, "", ""));
        if (verb != TxnVerb.NodeGet && Failed(new RegisterRequest { Node = node }.Apply(index, batch), "") is { } refusal)
            return refusal;
        AddOfCatalog(new TxnResult(null, null, null, Node: verb == TxnVerb.NodeGet ? there : batch.Catalog.FindNode(node.Name)));
        return null;
    }

    private string? DoService(TxnOp op, ServiceRecord service)
    {
        TxnVerb verb = op.Verb;
        long? there = verb == TxnVerb.ServiceSet ? null : batch.Catalog.FindService(service.Node, service.Id)?.ModifyIndex;
        if (Conflict(verb - TxnVerb.ServiceGet, there, service.ModifyIndex, op) is { } conflict)
            return conflict;
        if (verb is TxnVerb.ServiceDelete or TxnVerb.ServiceDeleteCas)
            return Delete(new DeregisterRequest(service.Node, service.Id, ""));
        if (verb != TxnVerb.ServiceGet && SetOn(service.Node, new RegisterRequest { Node = new NodeRecord { Name = service.Node }, SkipNodeUpdate = true, Service = service }) is { } refusal)
            return refusal;
        AddOfCatalog(new TxnResult(null, null, null, Service: batch.Catalog.FindService(service.Node, service.Id)));
        return null;
    }

    private string? DoCheck(TxnOp op, CheckRecord check)
    {
        TxnVerb verb = op.Verb;
        long? there = verb == TxnVerb.CheckSet ? null : batch.Catalog.FindCheck(check.Node, check.CheckId)?.ModifyIndex;
        if (Conflict(verb - TxnVerb.CheckGet, there, check.ModifyIndex, op) is { } conflict)
            return conflict;
        if (verb is TxnVerb.CheckDelete or TxnVerb.CheckDeleteCas)
            return Delete(new DeregisterRequest(check.Node, "", check.CheckId));
        bool isOrphan = check.ServiceId.Length > 0 && batch.Catalog.HasNode(check.Node) && batch.Catalog.FindService(check.Node, check.ServiceId) is null;
        if (verb != TxnVerb.CheckGet && isOrphan)
            return "Missing service registration";
        if (verb != TxnVerb.CheckGet && SetOn(check.Node, new RegisterRequest { Node = new NodeRecord { Name = check.Node }, SkipNodeUpdate = true, Checks = [check] }) is { } refusal)
            return refusal;
        AddOfCatalog(new TxnResult(null, null, null, Check: batch.Catalog.FindCheck(check.Node, check.CheckId)));
        return null;
    }

    /// <summary>
    /// Returns the error of a catalog operation, by its position among get, set, cas, delete and delete-cas; null if it can be executed.
    /// </summary>
    private static string? Conflict(int place, long? there, long wanted, TxnOp op) => place switch
    {
        0 when there is null => op.Missing,
        // Zero requires that the item is missing; other values require an equal index.
        2 when (wanted == 0 ? there is not null : there != wanted) => $"failed to set {op.Subject}, index is stale",
        4 when there is null || there != wanted => $"failed to delete {op.Subject}, index is stale",
        _ => null,
    };

    private string? SetOn(string node, RegisterRequest request) => batch.Catalog.HasNode(node) ? Failed(request.Apply(index, batch), "") : "Missing node registration";

    private string? Delete(DeregisterRequest request) => Failed(request.Apply(index, batch), "");

    private static string? Failed(CommandResult result, string notApplied) => result.Outcome switch
    {
        CommandOutcome.Applied => null,
        CommandOutcome.Refused => result.Refusal,
        _ => notApplied,
    };

    /// <summary>Results share their record, but each is encoded in full on every server.</summary>
    private void AddOfCatalog(TxnResult result)
    {
        _encoded ??= new(FirstEncodedBytes);
        if (_encoded.WrittenCount > MaxEncodedBytes)
        {
            _encoded.ResetWrittenCount();
            _encodedCount = 0;
        }

        int before = _encoded.WrittenCount;
        TxnOutcome.Write(new FieldWriter(_encoded), result);
        _readBytes += _encoded.WrittenCount - before;
        LeastResultBytes += _encoded.WrittenCount - before;
        _encodedCount++;
        _results.Add(result);
    }

    private byte[]? ValueOf(KvEntry entry, int keyLength)
    {
        _readBytes += ResultBytes + keyLength + entry.ValueLength;
        LeastResultBytes += LeastKeyResultBytes + keyLength + entry.ValueLength;
        if (entry.Version == 0 || HasReadTooMuch)
            return null;
        var copy = default(Copy);
        return batch.Heap.TryRead(entry.Version, ref copy) switch
        {
            RecordRead.Found => copy.Bytes,
            RecordRead.OnDisk when fetched is not null => fetched.Find(entry.Version),
            _ => batch.Heap.ReadLive(entry.Version),
        };
    }

    private static string Quoted(TxnOp op) => GoQuote.Quote(Encoding.UTF8.GetString(op.Key));

    private struct Copy : IRecordReader
    {
        public byte[]? Bytes;

        public void OnRecord(ReadOnlySpan<byte> record) => Bytes = record.ToArray();
    }
}
