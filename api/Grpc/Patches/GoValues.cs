using System.Text.Json;
using System.Text.Json.Nodes;
using Praetor.Api.Grpc.Schema;

namespace Praetor.Api.Grpc.Patches;

/// <summary>Converts values as Consul does. It reads each number as a double, and casts that to the type of its field.</summary>
internal static class GoValues
{
    /// <summary>Null for anything but a number of JSON.</summary>
    public static double? NumberOf(JsonNode? value) => value?.GetValueKind() == JsonValueKind.Number ? JsonScalars.Real(value) : null;

    /// <summary>A number of JSON without its fraction; null for anything else, or beyond 64 bits.</summary>
    public static long? WholeOf(JsonNode? value)
    {
        if (NumberOf(value) is not { } number || Math.Abs(number) >= long.MaxValue)
            return null;
        // A double would round the last digits of a large one.
        return JsonScalars.Integer(value, long.MinValue, long.MaxValue) is { } exact ? unchecked((long)exact) : (long)number;
    }

    /// <summary>Returns a copy of a value in protobuf's JSON form for a field. What cannot be converted stays as it is.</summary>
    public static JsonNode? For(ProtoField field, JsonNode? value)
    {
        if (value is JsonArray items)
            return new JsonArray([.. items.Select(item => For(field, item))]);
        if (field.Message is { Form: JsonForm.Wrapper, Fields: [var wrapped] })
            return For(wrapped, Unwrapped(wrapped, value));
        if (field.Message is { Form: JsonForm.Plain } type && value is JsonObject members)
            return MessageOf(type, members);
        return (field.Kind, WholeOf(value)) switch
        {
            (ProtoKind.UInt32, long whole) => JsonValue.Create(unchecked((uint)whole)),
            (ProtoKind.Int32, long whole) => JsonValue.Create(unchecked((int)whole)),
            (ProtoKind.UInt64, long whole) => JsonValue.Create(unchecked((ulong)whole)),
            (ProtoKind.Int64, long whole) => JsonValue.Create(whole),
            _ => value?.DeepClone(),
        };
    }

    /// <summary>In protobuf's own form a wrapper is a message with one field, which is zero unless it is set.</summary>
    private static JsonNode? Unwrapped(ProtoField wrapped, JsonNode? value) => value switch
    {
        JsonObject { Count: 0 } when wrapped.Kind == ProtoKind.Bool => JsonValue.Create(false),
        JsonObject { Count: 0 } when wrapped.Kind is ProtoKind.String or ProtoKind.Bytes => JsonValue.Create(""),
        JsonObject { Count: 0 } => JsonValue.Create(0),
        JsonObject { Count: 1 } message => message[wrapped.Name] ?? message,
        _ => value,
    };

    private static JsonObject MessageOf(ProtoMessage type, JsonObject members)
    {
        var message = new JsonObject();
        foreach ((string name, JsonNode? member) in members)
            message[name] = type.Find(name) is { } field ? For(field, member) : member?.DeepClone();
        return message;
    }
}
