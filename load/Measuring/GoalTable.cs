namespace Praetor.Load.Measuring;

/// <summary>Prints figures as a table in Markdown, each with its verdict.</summary>
internal sealed class GoalTable(TextWriter output)
{
    /// <summary>True while no figure has exceeded its goal.</summary>
    public bool IsMet { get; private set; } = true;

    public void Begin(string title) => output.WriteLine($"| {title} | measured | | goal |\n|---|---|---|---|");

    public void Row(string what, double value, string unit, int? goal = null)
    {
        IsMet &= !(value > goal);
        var verdict = goal is null ? "|" : $"{(value > goal ? "MISSED" : "met")} | {goal} {unit}";
        output.WriteLine($"| {what} | {value:N2} {unit} | {verdict} |");
    }
}
