namespace Praetor.Api.Cli.Commands.Health;

/// <summary>Prints for <c>health</c>. Names and outputs are texts of users, so every line loses its control characters here.</summary>
internal sealed class HealthText(CliIo io)
{
    public static string Count(long number, string one, string many) => $"{number} {(number == 1 ? one : many)}";

    public static string WordOf(Severity severity) => severity switch
    {
        Severity.Critical => "critical",
        Severity.Warning => "warning",
        Severity.Maintenance => "maintenance",
        _ => "passing",
    };

    /// <summary>Joins the parts that are not empty.</summary>
    public static string Join(string separator, params string[] parts) =>
        string.Join(separator, Array.FindAll(parts, static part => part.Length > 0));

    /// <summary>Returns the lines of a table.</summary>
    public static string[] Align(List<string[]> rows) => ColumnTable.Format(rows).Split('\n')[..^1];

    public void Line(string text = "") => io.Out.WriteLine(CliOutput.Plain(text).TrimEnd());

    /// <summary>The time since a moment in Unix ms, which is negative if the status is older than that, and 0 if not known.</summary>
    public string Age(long since)
    {
        long seconds = Math.Max(0, io.Time.GetUtcNow().ToUnixTimeMilliseconds() - Math.Abs(since)) / 1000;
        string span = seconds switch
        {
            < 60 => $"{seconds} s",
            < 3600 => $"{seconds / 60} min",
            < 2 * 86_400 => $"{seconds / 3600} h",
            _ => $"{seconds / 86_400} d",
        };
        return since == 0 ? "" : since < 0 ? $"for more than {span}" : $"for {span}";
    }
}
