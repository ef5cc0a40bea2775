using System.Text.Json;
using Praetor.Api.Client;

namespace Praetor.Api.Cli.Commands.Health;

/// <summary>Prints what the servers have found out about an outage: its causes, and the callers of what is down (ui 4.1).</summary>
internal static class HealthCauses
{
    private const int MaxNames = 10;

    /// <summary>Prints one line for each cause, and nothing without any.</summary>
    public static void Print(HealthText text, JsonElement overview)
    {
        List<string[]> rows = [.. overview.Field("causes").Elements()
            .Select(cause => new[] { cause.Text("text"), text.Age(cause.Number("since")), DetailsOf(cause) })];
        bool lacksMemory = overview.IsSet("lacksMemory");
        if (rows.Count == 0 && !lacksMemory)
            return;
        text.Line();
        text.Line("Causes");
        foreach (string line in rows.Count == 0 ? [] : HealthText.Align(rows))
            text.Line($"  {line}");
        if (overview.Number("moreCauses") is > 0 and long more)
            text.Line($"  and {more} more");
        if (lacksMemory)
            text.Line("  The server has too little memory to group the failing instances.");
    }

    /// <summary>Returns by name the local services that have a rank among those that are down, or on which others depend.</summary>
    public static Dictionary<string, JsonElement> ServicesOf(JsonElement overview) => overview.Field("services").Elements()
        .Where(static service => service.Number("dependents") > 0 || service.Number("rank") > 0)
        .Concat(overview.Field("gone").Elements()).ToDictionary(static service => service.Text("name"), StringComparer.OrdinalIgnoreCase);

    /// <summary>Returns the words about the callers of a service; empty without any.</summary>
    public static string CallersOf(JsonElement service) =>
        service.Number("callerCount") is > 0 and long count ? $"called by {SomeOf(service.Strings("callers"), count)}" : "";

    private static string DetailsOf(JsonElement cause)
    {
        (long services, long down) = (cause.Number("serviceCount"), cause.Number("downCount"));
        string[] names = cause.Strings("services");
        string output = cause.Text("output").ReplaceLineEndings(" ");
        return HealthText.Join(" | ",
            down > 0 ? $"down: {SomeOf(names.Take((int)down), down)}" : "",
            services > down ? $"partly down: {SomeOf(names.Skip((int)down), services - down)}" : "",
            cause.Text("addressOf") is { Length: > 0 } owner ? $"{output} (the address of {owner})" : output);
    }

    private static string SomeOf(IEnumerable<string> names, long count)
    {
        string[] shown = [.. names.Take(MaxNames)];
        if (shown.Length == 0)
            return HealthText.Count(count, "service", "services");
        return string.Join(", ", shown) + (count > shown.Length ? $" and {count - shown.Length} more" : "");
    }
}
