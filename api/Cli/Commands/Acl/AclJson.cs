using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Core.Json;

namespace Praetor.Api.Cli.Commands.Acl;

/// <summary>Copies fields of an answer in the order and with the defaults of Consul's client (acl 11).</summary>
internal static class AclJson
{
    /// <summary>Texts; empty if absent.</summary>
    public static void Texts(this GoJsonWriter json, JsonElement item, params ReadOnlySpan<string> names)
    {
        foreach (string name in names)
            json.TextMember(name, item.Text(name));
    }

    /// <summary>Texts; left out if empty.</summary>
    public static void TextsIfSet(this GoJsonWriter json, JsonElement item, params ReadOnlySpan<string> names)
    {
        foreach (string name in names)
        {
            if (item.Text(name) is { Length: > 0 } value)
                json.TextMember(name, value);
        }
    }

    /// <summary>Create and modify index.</summary>
    public static void Indexes(this GoJsonWriter json, JsonElement item)
    {
        json.Member("CreateIndex"u8, item.Number("CreateIndex"));
        json.Member("ModifyIndex"u8, item.Number("ModifyIndex"));
    }

    /// <summary>Hash; null if absent.</summary>
    public static void Hash(this GoJsonWriter json, JsonElement item)
    {
        json.Name("Hash"u8);
        json.NullableString(item.Text("Hash") is { Length: > 0 } hash ? hash : null);
    }

    /// <summary>A text under a name.</summary>
    public static void TextMember(this GoJsonWriter json, string name, string value)
    {
        json.Name(name);
        json.String(value);
    }

    /// <summary>A list of texts; left out if empty.</summary>
    public static void ListIfSet(this GoJsonWriter json, string name, IReadOnlyList<string> values)
    {
        if (values.Count == 0)
            return;
        json.Name(name);
        json.StringList(values);
    }

    /// <summary>Any value, with its keys sorted.</summary>
    public static void Copy(this GoJsonWriter json, JsonElement value) => json.Raw(Compact(value));

    /// <summary>The value as compact JSON with sorted keys.</summary>
    public static byte[] Compact(JsonElement value) =>
        value.ValueKind == JsonValueKind.Undefined ? "null"u8.ToArray() : Compact(value.GetRawText());

    /// <summary>Compact JSON with sorted keys from text.</summary>
    /// <exception cref="GoJsonException">It is not JSON.</exception>
    public static byte[] Compact(string json) => System.Text.Encoding.UTF8.GetBytes(new GoJsonReader(System.Text.Encoding.UTF8.GetBytes(json)).ReadRawCompact());
}
