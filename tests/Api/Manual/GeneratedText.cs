using Praetor.Tests.Support;

namespace Praetor.Tests.Manual;

/// <summary>Text that is generated from the code and checked in.</summary>
internal static class GeneratedText
{
    private const string Renew = "PRAETOR_REWRITE_GOLDEN=1 dotnet test tests/Api --filter Tests.Manual";

    /// <summary>The first line of a generated page.</summary>
    public const string Notice = $"<!-- Generated from the code; do not edit. To renew it: {Renew} -->";

    /// <summary>Fails if the file does not hold this text. With PRAETOR_REWRITE_GOLDEN=1 it writes the file first.</summary>
    public static void Check(string pathFromTop, string text)
    {
        string path = Repository.PathOf(pathFromTop);
        if (Environment.GetEnvironmentVariable("PRAETOR_REWRITE_GOLDEN") == "1")
        {
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllText(path, text);
        }

        string[] kept = (File.Exists(path) ? File.ReadAllText(path) : "").Split('\n'), made = text.Split('\n');
        int same = kept.AsSpan().CommonPrefixLength(made);
        Assert.True(same == kept.Length && same == made.Length, $"""
            {pathFromTop} is stale at line {same + 1}. To renew it: {Renew}
            The file has: {kept.ElementAtOrDefault(same)}
            The code has: {made.ElementAtOrDefault(same)}
            """);
    }
}
