using System.Text;
using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Core.Codec;
using Praetor.Core.Json;

namespace Praetor.Api.Migration;

/// <summary>The key that a run writes last into its target. An object above its cluster's index here was written after that run.</summary>
/// <param name="SourceIndex">Index at which the source was read.</param>
/// <param name="TargetIndex">Index of the key itself.</param>
/// <param name="IsBack">True if the run went back.</param>
internal sealed record MigrationMark(long SourceIndex, long TargetIndex, bool IsBack)
{
    public const string Key = "praetor/migration";

    /// <summary>The time makes each value new: writing an equal one would not raise the key's index.</summary>
    public static byte[] Encode(ClusterCopy source, bool isBack) => CompactJson.BytesOf(json =>
    {
        json.BeginObject();
        json.Name("Servers"u8);
        json.StringList(source.Servers);
        json.Member("Index"u8, source.State.Index);
        json.Member("Back"u8, isBack);
        json.Member("Time"u8, GoTime.Format(source.Time));
        json.EndObject();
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
                ? new MigrationMark(mark.Number("Index"), entry.ModifyIndex, mark.Text("Back") == "true")
                : null;
        }
        catch (Exception malformed) when (malformed is JsonException or InvalidOperationException)
        {
            return null;
        }
    }
}
