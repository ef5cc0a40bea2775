using System.CommandLine;
using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;

namespace Praetor.Api.Cli;

/// <summary>What a running command was given.</summary>
/// <param name="Flags">Parsed flags; read them with <see cref="CliFlag{T}.Get"/>.</param>
/// <param name="Arguments">Positional words.</param>
/// <param name="Io">Streams and environment.</param>
public sealed record CliCall(ParseResult Flags, IReadOnlyList<string> Arguments, CliIo Io)
{
    private readonly HashSet<string> _warnings = new(StringComparer.Ordinal);

    /// <summary>Lines for standard error when the command has ended, where a long result cannot push them out of sight.</summary>
    public List<string> LastWords { get; } = [];

    /// <summary>Writes a warning to standard error; only once, because a command may repeat its work (cli 5.1).</summary>
    public void Warn(string line)
    {
        if (_warnings.Add(line))
            Io.Error.WriteLine($"Warning: {CliOutput.Plain(line)}");
    }

    /// <summary>Warns of those flags that were given, if they have no effect.</summary>
    /// <param name="applies">True if they have none.</param>
    /// <param name="when">Ends the sentence, such as <c>" without -cas"</c>.</param>
    /// <param name="flags">The flags.</param>
    public void NoEffect(bool applies, string when, params CliFlag[] flags)
    {
        foreach (CliFlag flag in flags)
        {
            if (applies && flag.IsSet(Flags))
                Warn($"-{flag.Name} has no effect{when}");
        }
    }

    /// <summary>Warns of the words of a command that takes none, but never refused them. None is shown: it may be a secret.</summary>
    public void IgnoreArguments()
    {
        if (Arguments.Count == 0)
            return;
        string words = Arguments.Count == 1 ? "word" : $"{Arguments.Count} words";
        string flags = Arguments.Any(static word => word is ['-', _, ..]) ? ", also the flags among them" : "";
        Warn($"this command takes no arguments, and ignores the last {words}{flags}");
    }

    /// <summary>Says what is wrong and, after an empty line, how the command is meant; returns the exit code.</summary>
    public int FailWithHelp(CliCommand command, string message)
    {
        Io.Fail(message);
        Io.Error.WriteLine();
        Io.Error.Write(HelpText.Of(command, Io));
        return ExitCode.Failure;
    }

    /// <summary>Prints a line if the request has succeeded, and otherwise ends the command with the error.</summary>
    public int Confirm(ApiAnswer answer, string failure, string success)
    {
        answer.Require(failure);
        Io.Out.WriteLine(success);
        return ExitCode.Success;
    }

    /// <summary>Returns the value of a flag, or else that of an environment variable; null if both are empty.</summary>
    public string? FlagOrVariable(StringFlag flag, string variable) =>
        flag.Get(Flags) is { Length: > 0 } value ? value : Io.Environment(variable);

    /// <summary>Writes the refusal of surplus words; null if there are at most <paramref name="expected"/>.</summary>
    public string? TooMany(int expected) =>
        Arguments.Count > expected ? $"Too many arguments (expected {expected}, got {Arguments.Count})" : null;

    /// <summary>Ends the command if it has surplus words. The prefix, such as <c>"Error! "</c>, stands before the refusal.</summary>
    public void RequireAtMost(int expected, string prefix = "")
    {
        if (TooMany(expected) is { } refusal)
            throw new CliFailure(prefix + refusal);
    }
}

/// <summary>One command: its flags, its help and what it does. An instance serves one call.</summary>
public abstract class CliCommand
{
    private readonly List<CliFlag> _flags = [];

    /// <summary>First line of the help after <c>Usage: </c>.</summary>
    public abstract string Usage { get; }

    /// <summary>Help paragraphs, already broken into lines and without indentation.</summary>
    public abstract string Description { get; }

    /// <summary>The flags in order of declaration.</summary>
    public IReadOnlyList<CliFlag> Flags => _flags;

    /// <summary>Text some commands add after a flag error; null for nothing.</summary>
    public virtual string? FlagErrorTrailer(string error) => null;

    /// <summary>Text in its place for one flag, given as the user wrote it; null for nothing.</summary>
    public virtual string? FlagAdvice(string word) => null;

    /// <summary>True if flags may also follow positional words.</summary>
    public virtual bool TakesFlagsAnywhere => false;

    /// <summary>Returns the words that are parsed. A command that hands its words to another program may leave some out.</summary>
    public virtual IReadOnlyList<string> Select(IReadOnlyList<string> words, CliIo io) => words;

    /// <summary>Exit code after a flag error.</summary>
    public virtual int FlagErrorCode => FailureCode;

    /// <summary>Exit code after a <see cref="CliFailure"/>.</summary>
    public virtual int FailureCode => ExitCode.Failure;

    /// <summary>Flags that a wrapper sets and its user overrides, so that a second value is no mistake.</summary>
    public virtual IReadOnlyList<CliFlag> Overridable => [];

    /// <summary>After a success, warns of what was given and has turned out to have no effect.</summary>
    public virtual void WarnOfUnused(CliCall call)
    {
    }

    /// <summary>Runs the command and returns the exit code.</summary>
    public abstract Task<int> RunAsync(CliCall call, CancellationToken cancellation);

    /// <summary>Declares a group of flags.</summary>
    protected void DeclareAll(IEnumerable<CliFlag> flags) => _flags.AddRange(flags);

    /// <summary>Declares a flag; used by the constructors of commands.</summary>
    protected T Declare<T>(T flag) where T : CliFlag
    {
        _flags.Add(flag);
        return flag;
    }
}
