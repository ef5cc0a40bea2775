using System.Text.Json.Nodes;
using Google.Protobuf;
using Praetor.Api.Grpc.Schema;

namespace Praetor.Tests.Grpc.Schema;

/// <summary>Judges our bytes by Envoy's own schema. A test that uses it is skipped until .ci/envoy-schema has installed that.</summary>
internal static class RealEnvoy
{
    /// <summary>The deprecated fields and values of enums that we may send: full name, and reason.</summary>
    private static readonly Dictionary<string, string> s_deprecatedButSent = new()
    {
        ["envoy.config.bootstrap.v3.Bootstrap.tracing"] = "only for envoy_tracing_json, which is defined as this field (dataplane 3)",
    };

    /// <summary>
    /// Asserts that Envoy's schema knows every field, that none is deprecated, that all validation rules hold, and that the bytes mean
    /// what the JSON says. A TypedStruct is refused unless allowed, since a misspelt field of ours would travel as one.
    /// </summary>
    public static void Check(string typeName, JsonObject message, bool allowTypedStruct = false)
    {
        List<string> faults = Faults(typeName, message, ProtoJson.Encode(typeName, message), allowTypedStruct);
        if (faults.Count > 0)
            Assert.Fail($"{typeName} {message["name"] ?? message["clusterName"]}:\n{string.Join('\n', faults)}");
    }

    /// <summary>Asserts the same of JSON that Envoy reads by itself, such as a bootstrap. Returns it in one spelling.</summary>
    public static JsonNode CheckText(string typeName, string json)
    {
        List<string> faults = [];
        JsonNode read = new RealJson(RealSchema.Installed, s_deprecatedButSent, faults).Message("." + typeName, JsonNode.Parse(json)!, "$");
        Assert.True(faults.Count == 0, string.Join('\n', faults));
        return read;
    }

    /// <summary>What is wrong with these bytes as the encoding of that message.</summary>
    public static List<string> Faults(string typeName, JsonObject message, byte[] bytes, bool allowTypedStruct = false)
    {
        RealSchema schema = RealSchema.Installed;
        string type = "." + typeName;
        List<string> faults = [];
        var decoder = new RealDecoder(schema, faults);
        JsonNode decoded = decoder.Message(type, ByteString.CopyFrom(bytes), "$");
        if (!allowTypedStruct)
            faults.AddRange(decoder.TypedStructs.Select(path => $"{path}: is a TypedStruct, so our files lack its type or a field of it"));
        var reader = new RealJson(schema, s_deprecatedButSent, faults);
        try
        {
            JsonNode received = reader.Message(type, decoded, "$");
            JsonNode meant = reader.Message(type, message, "$");
            if (!JsonNode.DeepEquals(meant, received))
                faults.Add($"$: decodes as {received.ToJsonString()}, not as {meant.ToJsonString()}");
        }
        catch (InvalidDataException error)
        {
            faults.Add(error.Message);
        }

        return [.. faults.Distinct()];
    }
}
