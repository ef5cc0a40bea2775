using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using Praetor.Core.Import;
using Praetor.Core.Json;
using Praetor.Core.State;
using Praetor.Runtime.Datacenters;

namespace Praetor.Api.Move.Copy;

/// <summary>
/// Asks Consul which keys have a lock-delay, since no snapshot has that. Its leader checks all operations of a transaction before it
/// proposes one, and names each delayed key. An operation without a key makes sure that nothing is proposed.
/// </summary>
internal static class LockDelays
{
    /// <summary>Older versions take 64 operations.</summary>
    private const int KeysPerCall = 63;

    private const int MaxCalls = 64;

    /// <summary>Keeps a call below Consul's limit of 512 KB, even if each byte is escaped.</summary>
    private const int MaxKeyBytes = 1024;

    /// <summary>Returns the delayed keys among those that <paramref name="copy"/> knows as locked, released or deleted.</summary>
    /// <exception cref="IOException">Consul does not tell, for example because the token may not write a key.</exception>
    public static async Task<List<byte[]>> FindAsync(DatacenterCall consul, string token, StateRoot copy, CancellationToken cancellation)
    {
        List<byte[]> candidates = DelayImport.Candidates(copy, KeysPerCall * MaxCalls), delayed = [];
        candidates.RemoveAll(static key => key.Length is 0 or > MaxKeyBytes || !Utf8.IsValid(key));
        foreach (byte[][] keys in candidates.Chunk(KeysPerCall))
        {
            var request = new DatacenterRequest("PUT", "/v1/txn") { Token = token, Body = Locks([[], .. keys]) };
            DatacenterAnswer answer = await consul(request, cancellation).ConfigureAwait(false);
            if (answer.Status != 409)
                throw Untold($"{answer.Status} {answer.Text}");
            try
            {
                Read(answer.Body, keys, delayed);
            }
            catch (Exception odd) when (odd is JsonException or KeyNotFoundException or InvalidOperationException or FormatException)
            {
                throw Untold("its answer is no list of errors");
            }
        }

        return delayed;
    }

    private static byte[] Locks(byte[][] keys) => CompactJson.BytesOf(json =>
    {
        json.BeginArray();
        foreach (byte[] key in keys)
        {
            json.BeginObject();
            json.Name("KV"u8);
            json.BeginObject();
            json.Member("Verb"u8, "lock");
            json.Member("Key"u8, Encoding.UTF8.GetString(key));
            json.EndObject();
            json.EndObject();
        }

        json.EndArray();
    });

    private static void Read(ReadOnlyMemory<byte> body, byte[][] keys, List<byte[]> delayed)
    {
        using var document = JsonDocument.Parse(body);
        foreach (JsonElement error in document.RootElement.GetProperty("Errors"u8).EnumerateArray())
        {
            (int place, string what) = (error.GetProperty("OpIndex"u8).GetInt32(), error.GetProperty("What"u8).ToString());
            if (place == 0)
                continue;
            if (place < 0 || place > keys.Length || !what.EndsWith("due to lock delay", StringComparison.Ordinal))
                throw Untold(what);
            delayed.Add(keys[place - 1]);
        }
    }

    private static IOException Untold(string reason) => new($"Consul does not tell its lock-delays: {reason}");
}
