using System.Text.Json;
using Praetor.Api.Client;

namespace Praetor.Api.Cli.Commands.Health;

/// <summary>Something that the proxies of a service report (mesh 14).</summary>
internal sealed class ProxyTrouble(JsonElement json)
{
    private const int MaxCallers = 10;

    public string Service { get; } = json.Text("Service");

    public Severity Severity { get; } = json.Text("Harm") == "risk" ? Severity.Warning : Severity.Critical;

    /// <summary>A report does not name instances, so it counts for them only if it concerns all.</summary>
    public bool IsOfAll { get; } = json.Number("Affected") == json.Number("Total");

    public string Places { get; } = $"at {json.Text("Affected")} of {HealthText.Count(json.Number("Total"), "proxy", "proxies")}";

    public string Text { get; } = json.Text("Text") + CallersOf(json);

    private static string CallersOf(JsonElement json)
    {
        string service = json.Text("Service");
        List<string> others = [.. json.Strings("Callers").Where(name => name != service)];
        string more = others.Count > MaxCallers ? $" and {others.Count - MaxCallers} more" : "";
        return others.Count == 0 ? "" : $" (callers: {string.Join(", ", others.Take(MaxCallers))}{more})";
    }
}
