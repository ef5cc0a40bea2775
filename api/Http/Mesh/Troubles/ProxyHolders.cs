using Praetor.Core.Json;

namespace Praetor.Api.Http.Mesh.Troubles;

/// <summary>Tells which token each running proxy has, as far as its reports show that (cli 13.2). Stateless.</summary>
internal static class ProxyHolders
{
    /// <param name="json">The answer.</param>
    /// <param name="reports">What the caller may see.</param>
    /// <param name="markOf">Makes the short hash of a token, by which commands know one that is deleted.</param>
    public static void Write(GoJsonWriter json, VisibleReports reports, Func<string, string> markOf)
    {
        json.BeginObject();
        json.Name("Proxies"u8);
        json.ObjectList([.. reports.Tokens.Running().OrderBy(static each => $"{each.Node} {each.Id}", StringComparer.Ordinal)], sender =>
        {
            json.Member("Node"u8, sender.Node);
            json.Member("ID"u8, sender.Id);
            json.Member("TokenHash"u8, markOf(sender.Secret));
            json.Member("InAgent"u8, sender.IsInAgent);
        });
        json.EndObject();
    }
}
