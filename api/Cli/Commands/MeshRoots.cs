using System.Text.Json;
using Praetor.Api.Client;

namespace Praetor.Api.Cli.Commands;

/// <summary>The roots that the mesh trusts.</summary>
/// <param name="TrustDomain">The domain of the mesh; empty without a mesh or an answer.</param>
/// <param name="Ids">The IDs of the roots.</param>
internal sealed record MeshRoots(string TrustDomain, string[] Ids)
{
    public static async Task<MeshRoots> ReadAsync(ConsulClient client, CancellationToken cancellation)
    {
        ApiAnswer answer = await client.GetAsync(new ApiQuery("/v1/connect/ca/roots"), cancellation).ConfigureAwait(false);
        using JsonDocument? json = answer.ReadJson(out _);
        return json?.RootElement is { } read
            ? new(read.Text("TrustDomain"), [.. read.Field("Roots").Elements().Select(static root => root.Text("ID"))])
            : new("", []);
    }

    /// <summary>True if the same mesh trusts a root that it did not trust before.</summary>
    public bool AddsTo(MeshRoots before) => TrustDomain == before.TrustDomain && Ids.Except(before.Ids).Any();
}
