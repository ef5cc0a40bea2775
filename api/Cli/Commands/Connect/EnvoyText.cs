using System.Text.Json;
using Praetor.Api.Cli.Commands.Acl;
using Praetor.Api.Client;
using static Praetor.Api.Cli.CliOutput;

namespace Praetor.Api.Cli.Commands.Connect;

/// <summary>What its agent last reported about an Envoy, for <c>connect explain</c> (mesh 14). All its texts are untrusted.</summary>
internal static class EnvoyText
{
    private static readonly string[] s_states = ["Accepted", "Pending", "Missing", "Refused"];

    /// <summary>True if a report is about an Envoy.</summary>
    public static bool IsEnvoy(JsonElement proxy) => proxy.Field("Envoy").ValueKind == JsonValueKind.Object;

    /// <summary>Adds the lines of one report.</summary>
    public static void Add(AclPage page, JsonElement proxy)
    {
        JsonElement envoy = proxy.Field("Envoy"), details = envoy.Field("Details");
        string name = $"Envoy {envoy.Text("Version")}".TrimEnd();
        string agent = envoy.Text("Agent") is { Length: > 0 } known ? $"agent {known}" : "an agent";
        page.Line(Plain(envoy.IsSet("Connected")
            ? $"{name} is connected to {agent} since {envoy.Text("Since")}"
            : $"{name} is not connected; {agent} last reported it at {proxy.Text("ReportedAt")}"));
        if (details.Text("EndCause") is { Length: > 0 } cause)
            page.Line(Plain($"the agent has ended its stream: {cause}"));
        foreach (JsonElement problem in details.Field("Problems").Elements())
            page.Line(Plain($"problem: {problem.AsText()}"));
        foreach (JsonElement counts in envoy.Field("Counts").Elements())
            AddType(page, counts, details);
        if (details.ValueKind != JsonValueKind.Object)
            page.Line("names and causes are hidden: this token may not read all services that it calls");
    }

    private static void AddType(AclPage page, JsonElement counts, JsonElement details)
    {
        string type = counts.Text("Type");
        string[] states = Array.FindAll(s_states, state => counts.Number(state) > 0);
        string sum = states.Length == 0 ? "none"
            : string.Join(", ", states.Select(state => $"{counts.Number(state)} {state.ToLowerInvariant()}"));
        page.Section(Plain($"{type}: {sum}"), () =>
        {
            foreach (string state in states)
            {
                string[] names = details.Field(state).Strings(type);
                string more = names.Length < counts.Number(state) ? ", ..." : "";
                if (names.Length > 0)
                    page.Line(Plain($"{state.ToLowerInvariant()}: {string.Join(", ", names)}{more}"));
            }

            foreach (JsonElement refusal in details.Field("Refused").Elements())
            {
                if (refusal.Text("Type") == type)
                    page.Line(Plain($"refused {refusal.Text("Name")}: {refusal.Text("Words")}"));
            }
        });
    }
}
