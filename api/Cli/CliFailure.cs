using System.Text.Json;
using Praetor.Api.Client;

namespace Praetor.Api.Cli;

/// <summary>Ends a command. <see cref="CliApp"/> prints the text, and exits with <see cref="CliCommand.FailureCode"/>.</summary>
/// <param name="message">What went wrong.</param>
/// <param name="hasHelp">Whether the help of the command follows.</param>
internal sealed class CliFailure(string message, bool hasHelp = false) : Exception(message)
{
    /// <summary>Whether the help of the command follows.</summary>
    public bool HasHelp => hasHelp;
}

/// <summary>Answers without which a command cannot go on. The given text stands before the reason (cli 6).</summary>
internal static class RequiredAnswers
{
    /// <summary>Ends the command if the request has failed.</summary>
    public static void Require(this ApiAnswer answer, string failure)
    {
        if (answer.Error is { } error)
            throw new CliFailure($"{failure}: {error}");
    }

    /// <summary>Returns the body. Ends the command if the request has failed, or if the body is no JSON.</summary>
    public static JsonDocument RequireJson(this ApiAnswer answer, string failure) =>
        answer.ReadJson(out string? error) ?? throw new CliFailure($"{failure}: {error}");
}
