using System.Globalization;
using Praetor.Core.Json;
using Praetor.Runtime.Tracing;

namespace Praetor.Api.Integrations.Otlp;

/// <summary>The export request of OTLP in JSON: ids in hexadecimal, enums as numbers, 64-bit numbers as texts. Pure.</summary>
internal static class OtlpJson
{
    private const long StatusError = 2;

    /// <summary>Encodes spans of the agent that <paramref name="resource"/> describes.</summary>
    public static byte[] Encode(IReadOnlyList<SpanTag> resource, IReadOnlyList<TraceSpan> spans) => CompactJson.ObjectBytesOf(json =>
    {
        WriteObjects(json, "resourceSpans"u8, [resource], tags =>
        {
            WriteObject(json, "resource"u8, () => WriteTags(json, tags));
            WriteObjects(json, "scopeSpans"u8, ["praetor"], scope =>
            {
                WriteObject(json, "scope"u8, () => json.Member("name"u8, scope));
                WriteObjects(json, "spans"u8, spans, span => WriteSpan(json, span));
            });
        });
    });

    private static void WriteSpan(GoJsonWriter json, TraceSpan span)
    {
        json.Member("traceId"u8, span.TraceId);
        json.Member("spanId"u8, span.Id);
        json.MemberIfNotEmpty("parentSpanId"u8, span.ParentId);
        json.Member("name"u8, span.Name);
        json.Member("kind"u8, (long)span.Kind);
        json.Member("startTimeUnixNano"u8, UnixNanoseconds(span.Start));
        json.Member("endTimeUnixNano"u8, UnixNanoseconds(span.End));
        WriteTags(json, span.Tags);
        if (span.HasFailed)
            WriteObject(json, "status"u8, () => json.Member("code"u8, StatusError));
    }

    private static void WriteTags(GoJsonWriter json, IReadOnlyList<SpanTag> tags) => WriteObjects(json, "attributes"u8, tags, tag =>
    {
        json.Member("key"u8, tag.Key);
        WriteObject(json, "value"u8, () => json.Member(tag.Text is null ? "intValue"u8 : "stringValue"u8, tag.Text ?? tag.Number.ToString(CultureInfo.InvariantCulture)));
    });

    private static void WriteObject(GoJsonWriter json, ReadOnlySpan<byte> name, Action writeMembers)
    {
        json.Name(name);
        json.BeginObject();
        writeMembers();
        json.EndObject();
    }

    private static void WriteObjects<T>(GoJsonWriter json, ReadOnlySpan<byte> name, IReadOnlyList<T> items, Action<T> writeMembers)
    {
        json.Name(name);
        json.ObjectList(items, writeMembers);
    }

    private static string UnixNanoseconds(DateTimeOffset time) => ((time - DateTimeOffset.UnixEpoch).Ticks * TimeSpan.NanosecondsPerTick).ToString(CultureInfo.InvariantCulture);
}
