using System.CommandLine;
using System.Globalization;
using Praetor.Api.Cli.AsEnvoy;
using Praetor.Api.Cli.Completion;
using Praetor.Api.Cli.Flags;
using Praetor.Api.Hosting.Shortages;

namespace Praetor.Api.Cli;

/// <summary>The command line: finds the command, reads its flags and runs it. Entry of this room.</summary>
public static class CliApp
{
    /// <summary>Begins the message for a failure that no command has a text for.</summary>
    internal const string Unexpected = "Unexpected error: ";

    private static readonly ParserConfiguration s_parser = new() { ResponseFileTokenReplacer = null, EnablePosixBundling = false };

    // Signals belong to the commands (the agent's rules are its own), and the library's exit messages would be foreign.
    private static readonly InvocationConfiguration s_invocation = new() { ProcessTerminationTimeout = null, EnableDefaultExceptionHandler = false };

    /// <summary>Runs one command line and returns the exit code (cli 1).</summary>
    public static Task<int> RunAsync(IReadOnlyList<string> words, CommandTree tree, CliIo io, CancellationToken cancellation) =>
        GuardAsync(DispatchAsync(words, tree, io, cancellation), io, ExitCode.Failure, cancellation);

    /// <summary>Turns what a command has not foreseen into one line and an exit code. The runtime would abort with a stack trace.</summary>
    private static async Task<int> GuardAsync(Task<int> running, CliIo io, int code, CancellationToken cancellation)
    {
        try
        {
            return await running.ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is not OperationCanceledException || !cancellation.IsCancellationRequested)
        {
            ShortageExit.EndIfShort(failure);
            OpenSsl.RefuseIfCauseOf(failure);
            io.Error.WriteLine(io.Environment(Shortage.TraceVariable) is not null ? $"{Unexpected}{failure}" : LineOf(failure));
            return code;
        }
    }

    private static string LineOf(Exception failure)
    {
        if (Shortage.KindOf(failure) is { } kind)
            return $"Error: {Shortage.Describe(kind)}";
        return failure is IOException or UnauthorizedAccessException
            ? $"Error: {failure.Message}"
            : $"{Unexpected}{failure.Message} ({failure.GetType().Name}; {Shortage.TraceVariable}=1 shows where)";
    }

    private static async Task<int> DispatchAsync(IReadOnlyList<string> words, CommandTree tree, CliIo io, CancellationToken cancellation)
    {
        if (io.Environment("COMP_LINE") is { } line)
        {
            var typed = int.TryParse(io.Environment("COMP_POINT"), NumberStyles.None, CultureInfo.InvariantCulture, out var point) && point < line.Length ? line[..point] : line;
            foreach (var candidate in ShellCompletion.Candidates(typed, tree, io))
                io.Out.WriteLine(candidate);
            return ExitCode.Success;
        }

        if (EnvoyArguments.AreMeant(io.ProgramName, words))
            return await EnvoyStart.RunAsync(words, io, cancellation).ConfigureAwait(false);
        if (MissingCommands.Find(words) is { } missing)
            return io.Fail(MissingCommands.Refusal(missing));
        var dispatch = CommandDispatch.Decide(words, tree);
        switch (dispatch.Kind)
        {
            case DispatchKind.RootHelp:
                io.Out.Write(HelpText.OfRoot(tree, io));
                return ExitCode.Success;
            case DispatchKind.Unknown:
                io.Error.Write(HelpText.OfRoot(tree, io));
                return ExitCode.UnknownCommand;
            case DispatchKind.CommandHelp:
                io.Out.Write(HelpText.Of(dispatch.Entry!, tree, io));
                return ExitCode.Success;
            case DispatchKind.MisplacedFlags:
                io.Error.Write("Invalid flags before the subcommand. If these flags are for\nthe subcommand, please put them after the subcommand.\n\n");
                io.Error.Write(HelpText.Of(dispatch.Entry!, tree, io));
                return ExitCode.Failure;
            case DispatchKind.InstallCompletion or DispatchKind.UninstallCompletion:
                return SetUpShells(dispatch.Kind == DispatchKind.InstallCompletion, io);
            case DispatchKind.Version:
                return await RunCommandAsync(tree.Find("version")!, [], tree, io, cancellation).ConfigureAwait(false);
            default:
                return await RunCommandAsync(dispatch.Entry!, dispatch.Words, tree, io, cancellation).ConfigureAwait(false);
        }
    }

    private static int SetUpShells(bool installs, CliIo io)
    {
        var name = Path.GetFileName(io.Program);
        var path = io.Program.Contains('/', StringComparison.Ordinal) ? Path.GetFullPath(io.Program)
            : (io.Environment("PATH") ?? "").Split(':').Select(directory => Path.Combine(directory, name)).FirstOrDefault(File.Exists) ?? Environment.ProcessPath ?? name;
        var setup = new ShellSetup(io.Environment("HOME") ?? "/", name, path);
        return (installs ? setup.Install() : setup.Uninstall()) is { } error ? io.Fail(error) : ExitCode.Success;
    }

    private static async Task<int> RunCommandAsync(
        CommandEntry entry, IReadOnlyList<string> words, CommandTree tree, CliIo io, CancellationToken cancellation)
    {
        var command = entry.Create();
        if (command is GroupCommand)
        {
            io.Error.Write(HelpText.Of(entry, tree, io));
            return ExitCode.Failure;
        }

        var normalised = GoFlagSyntax.Normalise(
            command.Select(words, io), command.Flags.ToDictionary(flag => flag.Name, StringComparer.Ordinal), command.TakesFlagsAnywhere);
        if (normalised.Error is { } error)
        {
            io.Error.WriteLine(error);
            io.Error.Write(HelpText.FlagUsage(command));
            if ((command.FlagAdvice(normalised.BadWord) ?? command.FlagErrorTrailer(error)) is { } trailer)
                io.Error.WriteLine(trailer);
            return command.FlagErrorCode;
        }

        var arguments = new Argument<string[]>("arguments") { Arity = ArgumentArity.ZeroOrMore };
        var parsed = ToParser(entry, command, arguments, io).Parse(normalised.Tokens, s_parser);
        // To a monitor, exit code 1 of some commands is a mere warning.
        return await GuardAsync(parsed.InvokeAsync(s_invocation, cancellation), io, command.FlagErrorCode, cancellation)
            .ConfigureAwait(false);
    }

    private static Command ToParser(CommandEntry entry, CliCommand command, Argument<string[]> arguments, CliIo io)
    {
        var parser = new Command(entry.Path.Replace(' ', '-'), entry.Synopsis) { arguments };
        foreach (var flag in command.Flags)
            parser.Options.Add(flag.Option);
        parser.SetAction((result, cancellation) =>
            InvokeAsync(command, new CliCall(result, result.GetValue(arguments) ?? [], io), cancellation));
        return parser;
    }

    private static async Task<int> InvokeAsync(CliCommand command, CliCall call, CancellationToken cancellation)
    {
        foreach (CliFlag flag in command.Flags)
        {
            if (flag.DropsValues(call.Flags) && !command.Overridable.Contains(flag))
                call.Warn($"-{flag.Name} is given several times, and only its last value counts");
        }

        try
        {
            int code = await command.RunAsync(call, cancellation).ConfigureAwait(false);
            if (code == ExitCode.Success)
                command.WarnOfUnused(call);
            return code;
        }
        catch (CliFailure failure)
        {
            if (failure.HasHelp)
                call.FailWithHelp(command, failure.Message);
            else
                call.Io.Fail(failure.Message);
            return command.FailureCode;
        }
        finally
        {
            call.LastWords.ForEach(call.Io.Error.WriteLine);
        }
    }
}
