using System.Buffers;
using System.Text.Json;
using Praetor.Core.Ports;
using Praetor.Storage;

namespace Praetor.Transport.Gossip;

/// <summary>Key ring file: a JSON array of base64 keys, the primary key first, readable only by its owner (gossip-raft 3.4).</summary>
public static class KeyRingFile
{
    private const int MaxFileBytes = 1024 * 1024;

    /// <summary>Installs the keys of the file into an empty ring. False if the file does not exist.</summary>
    /// <exception cref="InvalidDataException">The file does not contain a valid key ring.</exception>
    public static bool TryLoad(string path, IKeyRing ring)
    {
        if (!DurableFile.Exists(path))
            return false;
        if (new FileInfo(path).Length > MaxFileBytes)
            throw new InvalidDataException($"{path} is no keyring: it is too long");
        List<string> keys = Read(path);
        if (keys.Count == 0)
            throw new InvalidDataException($"{path} contains no keys");
        foreach (string text in keys)
        {
            byte[]? key = KeyRing.TryParse(text, out string? refusal);
            if (key is null)
                throw new InvalidDataException($"{path} contains an invalid key: {refusal}");
            ring.Install(key);
        }

        return true;
    }

    /// <summary>Writes the ring's keys. A crash leaves either the old file or the new one.</summary>
    public static void Save(string path, IKeyRing ring)
    {
        var text = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(text, new JsonWriterOptions { Indented = true, Encoder = System.Text.Encodings.Web.JavaScriptEncoder.UnsafeRelaxedJsonEscaping }))
        {
            json.WriteStartArray();
            foreach (string key in ring.Keys)
                json.WriteStringValue(key);
            json.WriteEndArray();
        }

        DurableFile.Replace(path, text.WrittenSpan);
    }

    private static List<string> Read(string path)
    {
        try
        {
            using JsonDocument document = JsonDocument.Parse(File.ReadAllBytes(path));
            if (document.RootElement.ValueKind != JsonValueKind.Array)
                throw new InvalidDataException($"{path} is no keyring: not a JSON array");
            var keys = new List<string>();
            foreach (JsonElement key in document.RootElement.EnumerateArray())
                keys.Add(key.GetString() ?? "");
            return keys;
        }
        catch (Exception malformed) when (malformed is JsonException or InvalidOperationException)
        {
            throw new InvalidDataException($"{path} is no keyring: {malformed.Message}", malformed);
        }
    }
}
