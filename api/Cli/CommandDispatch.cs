namespace Praetor.Api.Cli;

/// <summary>What the words of a command line ask for.</summary>
public enum DispatchKind
{
    /// <summary>Run the command.</summary>
    Run,

    /// <summary>Root help that was asked for.</summary>
    RootHelp,

    /// <summary>No such command.</summary>
    Unknown,

    /// <summary>Help of the command.</summary>
    CommandHelp,

    /// <summary>Version.</summary>
    Version,

    /// <summary>Completion is to be set up in the user's shells.</summary>
    InstallCompletion,

    /// <summary>Completion is to be taken out of them.</summary>
    UninstallCompletion,

    /// <summary>Flags stand before the command.</summary>
    MisplacedFlags,
}

/// <summary>A decision with the command it concerns and the words left for it.</summary>
public readonly record struct Dispatch(DispatchKind Kind, CommandEntry? Entry, IReadOnlyList<string> Words);

/// <summary>Finds the command in the words of a command line (cli 1). Pure.</summary>
public static class CommandDispatch
{
    /// <summary>Decides; the checks stand in the order of their precedence.</summary>
    public static Dispatch Decide(IReadOnlyList<string> words, CommandTree tree)
    {
        string[] scanned = [.. words.TakeWhile(static word => word != "--")];
        string[] leading = [.. scanned.TakeWhile(static word => word is "" or ['-', ..])];
        if (leading.Any(static word => word is "-v" or "-version" or "--version"))
            return new Dispatch(DispatchKind.Version, null, []);
        if (Array.FindLast(leading, static word => IsInstall(word) || IsUninstall(word)) is { } asked)
            return new Dispatch(IsInstall(asked) ? DispatchKind.InstallCompletion : DispatchKind.UninstallCompletion, null, []);
        // A word with a space in it can be no command, not even the start of one.
        if (leading.Length == scanned.Length || scanned[leading.Length].Contains(' ', StringComparison.Ordinal))
            return new Dispatch(leading.Any(IsHelp) ? DispatchKind.RootHelp : DispatchKind.Unknown, null, []);
        if (tree.FindLongest(scanned[leading.Length..], out int used) is not { } entry)
            return new Dispatch(DispatchKind.Unknown, null, []);
        if (scanned.Any(IsHelp))
            return new Dispatch(DispatchKind.CommandHelp, entry, []);
        if (leading.Any(static word => word.Length > 0))
            return new Dispatch(DispatchKind.MisplacedFlags, entry, []);
        return new Dispatch(DispatchKind.Run, entry, [.. words.Skip(leading.Length + used)]);
    }

    private static bool IsHelp(string word) => word is "-h" or "-help" or "--help";

    private static bool IsInstall(string word) => word is "-autocomplete-install" or "--autocomplete-install";

    private static bool IsUninstall(string word) => word is "-autocomplete-uninstall" or "--autocomplete-uninstall";
}
