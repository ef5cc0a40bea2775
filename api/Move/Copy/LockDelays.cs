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
/// proposes one, and names each delayed key. A node without a name fails that check, so nothing is proposed.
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
        // The first question has no key, so that a later 400 can only be about one.
        foreach (byte[][] keys in candidates.Chunk(KeysPerCall).Prepend([]))
            await AskAsync(keys).ConfigureAwait(false);
        return delayed;

        async Task AskAsync(byte[][] keys)
        {
            var request = new DatacenterRequest("PUT", "/v1/txn") { Token = token, Body = Locks(keys) };
            DatacenterAnswer answer = await consul(request, cancellation).ConfigureAwait(false);
            if (answer.Status == 400 && keys.Length > 1)
            {
                foreach (byte[][] half in keys.Chunk((keys.Length + 1) / 2))
                    await AskAsync(half).ConfigureAwait(false);
            }
            else if (answer.Status == 400 && keys.Length == 1)
            {
                // Consul refuses this name in a transaction. A needless delay is the smaller harm.
                delayed.Add(keys[0]);
            }
            else
            {
                Read(answer, keys, delayed);
            }
        }
    }

    private static byte[] Locks(byte[][] keys) => CompactJson.BytesOf(json =>
    {
        json.BeginArray();
        json.BeginObject();
        json.Name("Node"u8);
        json.BeginObject();
        json.Member("Verb"u8, "delete");
        json.EndObject();
        json.EndObject();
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

    private static void Read(DatacenterAnswer answer, byte[][] keys, List<byte[]> delayed)
    {
        try
        {
            using var document = JsonDocument.Parse(answer.Status == 409 ? answer.Body : throw Untold($"{answer.Status} {answer.Text}"));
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
        catch (Exception odd) when (odd is JsonException or KeyNotFoundException or InvalidOperationException or FormatException)
        {
            throw Untold("its answer is no list of errors");
        }
    }

    private static IOException Untold(string reason) => new($"Consul does not tell its lock-delays: {reason}");
}
