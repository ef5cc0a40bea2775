namespace Praetor.Api.Cli;

/// <summary>Consul's commands that this version lacks. Calling one gives an error that says so, not the list of commands that follows a typing error.</summary>
internal static class MissingCommands
{
    private static readonly string[] s_paths = ["resource"];

    /// <summary>The line that a missing command prints.</summary>
    public static string Refusal(string path) => $"{path}: not in this version of Praetor (see README, What is supported)";

    /// <summary>The missing command that the words call; null if they call none.</summary>
    public static string? Find(IReadOnlyList<string> words)
    {
        string line = string.Join(' ', words) + " ";
        return Array.Find(s_paths, path => line.StartsWith(path + " ", StringComparison.Ordinal));
    }
}
