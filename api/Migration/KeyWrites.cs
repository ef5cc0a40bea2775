using System.Globalization;
using System.Text.Json.Nodes;
using Praetor.Api.Client;
using Praetor.Core.Json;

namespace Praetor.Api.Migration;

/// <summary>Writes differences of keys in transactions. Each is a check-and-set, so a key that a client has written meanwhile stays.</summary>
internal sealed class KeyWrites(ConsulClient target)
{
    /// <summary>The limit of a transaction in older versions of Consul.</summary>
    private const int MaxOperations = 64;

    /// <summary>The default limit of a transaction's body.</summary>
    private const int MaxBodyBytes = 512 * 1024;

    private readonly List<RefusedWrite> _refused = [];

    /// <summary>Writes all that the target accepts, and returns the rest.</summary>
    public async Task<List<RefusedWrite>> WriteAsync(IEnumerable<Difference> changes, CancellationToken cancellation)
    {
        foreach (Difference[] batch in changes.Chunk(MaxOperations))
            await WriteBatchAsync(batch, cancellation).ConfigureAwait(false);
        return _refused;
    }

    /// <summary>Halves a batch that is too large or refused.</summary>
    private async Task WriteBatchAsync(Difference[] batch, CancellationToken cancellation)
    {
        byte[] body = CompactJson.BytesOf(json => Write(json, batch));
        RefusedWrite? refusal = null;
        if (body.Length <= MaxBodyBytes || batch is [{ After: null }])
        {
            refusal = RefusedWrite.Of(batch[0], await target.PutAsync(new ApiQuery("/v1/txn"), body, cancellation).ConfigureAwait(false));
            if (refusal is null)
                return;
        }

        if (batch.Length > 1)
        {
            await WriteBatchAsync(batch[..(batch.Length / 2)], cancellation).ConfigureAwait(false);
            await WriteBatchAsync(batch[(batch.Length / 2)..], cancellation).ConfigureAwait(false);
        }
        else if ((refusal ?? RefusedWrite.Of(batch[0], await PutAsync(batch[0], cancellation).ConfigureAwait(false))) is { } last)
        {
            _refused.Add(last);
        }
    }

    /// <summary>For a value that base64 makes too large for a transaction.</summary>
    private Task<ApiAnswer> PutAsync(Difference change, CancellationToken cancellation)
    {
        JsonObject fields = change.Subject.Fields();
        ApiQuery query = new ApiQuery($"/v1/kv/{ApiQuery.EscapePath(change.Subject.Name)}")
            .With("flags", fields["Flags"]!.ToString()).With("cas", (change.Before?.ModifyIndex ?? 0).ToString(CultureInfo.InvariantCulture));
        return target.PutAsync(query, GoBase64.DecodeText(fields["Value"]?.ToString() ?? ""), cancellation);
    }

    private static void Write(GoJsonWriter json, Difference[] batch) => json.ObjectList(batch, change =>
    {
        json.Name("KV"u8);
        json.BeginObject();
        json.Member("Verb"u8, change.After is null ? "delete-cas" : "cas");
        json.Member("Key"u8, change.Subject.Name);
        json.Member("Index"u8, change.Before?.ModifyIndex ?? 0);
        if (change.After?.Fields() is { } fields)
        {
            json.MemberIfNotEmpty("Value"u8, fields["Value"]?.ToString() ?? "");
            json.Member("Flags"u8, ulong.Parse(fields["Flags"]!.ToString(), CultureInfo.InvariantCulture));
        }

        json.EndObject();
    });
}
