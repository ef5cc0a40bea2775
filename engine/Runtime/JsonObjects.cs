using System.Buffers;
using System.Text.Json;

namespace Praetor.Runtime;

/// <summary>JSON documents that are one object.</summary>
public static class JsonObjects
{
    /// <summary>Parses a document; null if it is not a JSON object.</summary>
    public static JsonElement? Parse(ReadOnlySpan<byte> document)
    {
        try
        {
            return JsonElement.Parse(document) is { ValueKind: JsonValueKind.Object } parsed ? parsed : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>Writes a document with these members, and with the escapes of .NET.</summary>
    internal static byte[] Write(Action<Utf8JsonWriter> members)
    {
        var output = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(output))
        {
            json.WriteStartObject();
            members(json);
            json.WriteEndObject();
        }

        return output.WrittenSpan.ToArray();
    }
}
