using System.Text.Json;
using Praetor.Api.Client;

namespace Praetor.Api.Cli.Commands.Init.Rotation;

/// <summary>A running proxy, with the token of its last report to the leader.</summary>
/// <param name="Node">Of its registration; NODE.DATACENTER in another datacenter.</param>
/// <param name="Id">Its id there.</param>
/// <param name="Mark">Of its token.</param>
/// <param name="IsInAgent">True if its agent runs it.</param>
internal sealed record ReportedProxy(string Node, string Id, string Mark, bool IsInAgent);

/// <summary>
/// Asks the leaders for the tokens of proxies. They know the ids, and also the proxies that no tag lists. They cannot tell which proxy
/// only follows its agent's default token, so their list stops no deletion.
/// </summary>
internal static class ReportedProxies
{
    /// <summary>Returns those of all datacenters.</summary>
    /// <param name="change">The change.</param>
    /// <param name="mayLackSome">True if only their names are wanted, so that an error stops nothing.</param>
    public static async Task<List<ReportedProxy>> AllAsync(Change change, bool mayLackSome)
    {
        return [.. await OfAsync(""), .. await change.Others.AskEachAsync(OfAsync)];

        async Task<List<ReportedProxy>> OfAsync(string datacenter)
        {
            ApiAnswer answer = await change.Api.SendAsync(HttpMethod.Get, ClusterApi.In(datacenter, "/v1/internal/mesh/holders"));
            if (mayLackSome && answer.Error is not null)
                return [];
            using JsonDocument json = JsonDocument.Parse(ClusterApi.Checked(answer).Body);
            string suffix = datacenter.Length > 0 ? $".{datacenter}" : "";
            ReportedProxy Read(JsonElement each) =>
                new(each.Text("Node") + suffix, each.Text("ID"), each.Text("TokenHash"), each.IsSet("InAgent"));
            return [.. json.RootElement.Field("Proxies").Elements().Select(Read)];
        }
    }
}
