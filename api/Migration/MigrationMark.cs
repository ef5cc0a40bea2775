using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.State;
using Praetor.Core.State.Acl;
using Praetor.Core.State.Kv;

namespace Praetor.Api.Migration;

/// <summary>The key that a run leaves in its target. An object above its cluster's index here was written after that run.</summary>
/// <param name="SourceIndex">The target has received all objects of the source up to this index.</param>
/// <param name="TargetIndex">The run has seen all writes at the target up to this index.</param>
/// <param name="IsBack">True if the run went back.</param>
/// <param name="Digests">What the run carried, where indexes cannot tell who changed it later.</param>
internal sealed record MigrationMark(long SourceIndex, long TargetIndex, bool IsBack, HashSet<string> Digests)
{
    public const string Key = "praetor/migration";

    /// <summary>Servers release and delete locked and leased keys by themselves, and manual addresses have no index.</summary>
    public static HashSet<string> DigestsOf(StateRoot root)
    {
        HashSet<string> digests = [AddressDigest(root)];
        foreach ((ReadOnlyMemory<byte> key, KvEntry entry) in root.Kv.Scan([]))
        {
            if (entry.Session is not null)
                digests.Add(DigestOf(Encoding.UTF8.GetString(key.Span), entry));
            if (entry.Session is not null || entry.Lease.TtlMs > 0)
                digests.Add(DigestOf(Encoding.UTF8.GetString(key.Span)));
        }

        return digests;
    }

    public static string DigestOf(string text) => Convert.ToBase64String(SHA256.HashData(Encoding.UTF8.GetBytes(text)), 0, 9);

    public static string DigestOf(AclToken kept) => DigestOf($"token {KeptTokens.AccessorOf(kept.SecretId)}");

    /// <summary>Covers what the end of a session leaves unchanged.</summary>
    public static string DigestOf(string key, KvEntry entry) => DigestOf($"{key}\0{entry.CreateIndex} {entry.LockIndex} {entry.Flags} {entry.ValueLength} {entry.ValueSum}");

    public static string AddressDigest(StateRoot root) => $"{root.Catalog.VirtualIps.ManualSum()}";

    public byte[] Encode(ClusterCopy source) => CompactJson.ObjectBytesOf(json =>
    {
        json.Name("Servers"u8);
        json.StringList(source.Servers);
        json.Member("Index"u8, SourceIndex);
        json.Member("TargetIndex"u8, TargetIndex);
        json.Member("Back"u8, IsBack);
        json.Member("Time"u8, GoTime.Format(source.Time));
        json.Name("Digests"u8);
        json.StringList([.. Digests]);
    });

    /// <summary>Returns the mark of the last run between these clusters. Null without one, or if the source has begun anew with lower indexes.</summary>
    public static MigrationMark? Find(ClusterCopy from, ClusterCopy to)
    {
        if (!to.State.Root.Kv.TryGet(Encoding.UTF8.GetBytes(Key), out var entry))
            return null;
        try
        {
            using var document = JsonDocument.Parse(to.State.ValueOf(entry));
            JsonElement mark = document.RootElement;
            return mark.Field("Servers").Elements().Any(server => from.Servers.Contains(server.AsText())) && mark.Number("Index") <= from.State.Index
                ? new MigrationMark(mark.Number("Index"), mark.Number("TargetIndex"), mark.Text("Back") == "true", [.. mark.Field("Digests").Elements().Select(static each => each.AsText())])
                : null;
        }
        catch (Exception malformed) when (malformed is JsonException or InvalidOperationException)
        {
            return null;
        }
    }
}
