using System.Buffers;
using System.Text;

namespace Praetor.Core.Json;

/// <summary>Compact JSON with Go's escapes.</summary>
public static class CompactJson
{
    /// <summary>What a writer writes, as text.</summary>
    public static string Of(Action<GoJsonWriter> write) => Encoding.UTF8.GetString(BytesOf(write));

    /// <summary>The same as bytes.</summary>
    public static byte[] BytesOf(Action<GoJsonWriter> write)
    {
        var output = new ArrayBufferWriter<byte>(256);
        var json = new GoJsonWriter();
        json.Reset(output, pretty: false);
        write(json);
        json.Flush();
        return output.WrittenSpan.ToArray();
    }

    /// <summary>An object with the members that a writer writes, as text.</summary>
    public static string ObjectOf(Action<GoJsonWriter> members) => Encoding.UTF8.GetString(ObjectBytesOf(members));

    /// <summary>The same as bytes.</summary>
    public static byte[] ObjectBytesOf(Action<GoJsonWriter> members) => BytesOf(json =>
    {
        json.BeginObject();
        members(json);
        json.EndObject();
    });
}
