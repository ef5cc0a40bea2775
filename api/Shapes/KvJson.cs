using Praetor.Core.Json;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Kv;
using Praetor.Core.State.Leases;

namespace Praetor.Api.Shapes;

/// <summary>JSON of entries (http-core 5). No state.</summary>
internal static class KvJson
{
    /// <summary>A deletion among the versions of a key (not of Consul).</summary>
    public static void WriteDeletion(GoJsonWriter json, ReadOnlySpan<byte> key, long index, Writer writer = default)
    {
        BeginDeletion(json, key, index, writer);
        json.EndObject();
    }

    /// <summary>The same, open for further members.</summary>
    public static void BeginDeletion(GoJsonWriter json, ReadOnlySpan<byte> key, long index, Writer writer)
    {
        json.BeginObject();
        json.Name("Key"u8);
        json.Utf8String(key);
        json.Member("Deleted"u8, true);
        json.Member("ModifyIndex"u8, index);
        WriterJson.Write(json, writer);
    }

    /// <summary>One entry with its value; an empty value is null. Consul's answers have no writer.</summary>
    public static void Write(GoJsonWriter json, ReadOnlySpan<byte> key, KvEntry entry, ReadOnlySpan<byte> value, Writer writer = default)
    {
        WriteHead(json, key, entry);
        if (value.IsEmpty)
            json.Null();
        else
            json.Base64(value);
        WriteTail(json, entry, writer);
    }

    /// <summary>Everything before the value.</summary>
    public static void WriteHead(GoJsonWriter json, ReadOnlySpan<byte> key, KvEntry entry)
    {
        json.BeginObject();
        json.Template("\"LockIndex\":"u8).Number(entry.LockIndex);
        json.Template(",\"Key\":"u8).Utf8String(key);
        json.Template(",\"Flags\":"u8).Number(entry.Flags);
        json.Template(",\"Value\":"u8);
    }

    /// <summary>Everything after the value.</summary>
    public static void WriteTail(GoJsonWriter json, KvEntry entry, Writer writer = default)
    {
        if (entry.Session is { } session)
            json.Member("Session"u8, session);
        json.MemberIfNotEmpty("Lease"u8, Lease.Format(entry.Lease.TtlMs));
        json.Template(",\"CreateIndex\":"u8).Number(entry.CreateIndex);
        json.Template(",\"ModifyIndex\":"u8).Number(entry.ModifyIndex);
        WriterJson.Write(json, writer);
        json.EndObject();
    }
}

/// <summary>Writes an entry of a list with its value straight from the heap's memory.</summary>
internal readonly struct KvEntryWriter(GoJsonWriter json, ReadOnlyMemory<byte> key, KvEntry entry) : IRecordReader
{
    public void OnRecord(ReadOnlySpan<byte> record) => KvJson.Write(json, key.Span, entry, record);
}
