using System.Text;
using Praetor.Core.Json;

namespace Praetor.Api.Cli.Commands;

/// <summary>An argument that may stand for a file (<c>@path</c>) or for standard input (<c>-</c>).</summary>
internal static class TextArgument
{
    /// <summary>Reads what the argument stands for. If that fails, the command ends with the prefix and the reason.</summary>
    public static string Read(string argument, CliIo io, string errorPrefix)
    {
        if (argument.StartsWith('@'))
        {
            return GoFile.TryReadText(argument[1..], out string text) is not { } error ? text
                : throw new CliFailure($"{errorPrefix}Failed to read file: {error}");
        }

        if (argument != "-")
            return argument;
        using var reader = new StreamReader(io.OpenInput(), Encoding.UTF8);
        return reader.ReadToEnd();
    }

    /// <summary>Returns a reader of the first JSON value of a text, and warns if more follows.</summary>
    /// <exception cref="GoJsonException">That value is malformed.</exception>
    public static GoJsonReader OpenJson(string text, CliCall call)
    {
        byte[] bytes = Encoding.UTF8.GetBytes(text);
        var json = new GoJsonReader(bytes);
        if (GoJsonReader.HasRest(bytes))
            call.Warn("what follows the first JSON value is ignored");
        return json;
    }
}
