using Praetor.Api.Cli;
using Praetor.Api.Cli.Flags;

namespace Praetor.Api.Manual.Generator;

/// <summary>Makes the manual's page of commands from their own help.</summary>
internal static class CommandsPage
{
    private static readonly CommandTree s_tree = ConsulCommands.Tree();

    private static readonly IReadOnlyList<CliFlag> s_client = new ClientFlags(ClientFlagGroups.Client).All;
    private static readonly IReadOnlyList<CliFlag> s_shared = new ClientFlags(ClientFlagGroups.Server | ClientFlagGroups.Namespace).All;

    /// <summary>Returns the text of the page.</summary>
    public static string Text()
    {
        var page = new Markdown();
        page.Block("# Commands");
        page.Paragraph("""
            `praetor COMMAND -h` prints the same help. A flag takes one dash or two, and its value after `=` or a space. A flag without
            a value is turned off with `=false`. Give flags before other arguments.
            """);
        page.Table("command | purpose", s_tree.Below("").Select(static each => $"[{each.Name}](#{each.Name}) | {each.Entry.Synopsis}"));
        page.Block("## Shared flags");
        page.Paragraph($"The client flags are {Names(s_client)}. Each command below says which of the shared flags it takes.");
        page.List(Items(s_shared));
        foreach (CommandEntry entry in Below(""))
            Add(page, entry);

        return page.ToString();
    }

    private static void Add(Markdown page, CommandEntry entry)
    {
        CliCommand command = entry.Create();
        page.Block($"{(entry.Path.Contains(' ') ? "###" : "##")} {entry.Path}");
        page.Block($"    praetor {command.Usage}");
        foreach (string part in command.Description.Replace(" consul ", " praetor ", StringComparison.Ordinal).Split("\n\n"))
        {
            // Examples and tables depend on their lines.
            string[] lines = part.TrimEnd().Split('\n');
            if (lines.All(static line => line.StartsWith("    ", StringComparison.Ordinal)))
                page.Block(part.TrimEnd());
            else if (lines.Any(static line => line.StartsWith(' ')))
                page.Block($"```\n{part.TrimEnd()}\n```");
            else
                page.Paragraph(Markdown.Escape(part));
        }

        CliFlag[] shared = [.. command.Flags.Where(static flag => s_shared.Any(each => (each.Name, each.Help) == (flag.Name, flag.Help)))];
        if (command.Flags.Count > shared.Length)
            page.List(Items(command.Flags.Except(shared)));
        CliFlag[] further = [.. shared.ExceptBy(s_client.Select(static flag => flag.Name), static flag => flag.Name)];
        if (shared.Length - further.Length == s_client.Count)
            page.Paragraph($"It takes the [client flags](#shared-flags){(further.Length > 0 ? $", and {Names(further)}" : "")}.");
        else if (shared.Length > 0)
            page.Paragraph($"Of the [shared flags](#shared-flags) it takes {Names(shared)}.");
    }

    /// <summary>Returns all commands below a path, each before its subcommands.</summary>
    public static IEnumerable<CommandEntry> Below(string path) =>
        s_tree.Below(path).SelectMany(static each => Below(each.Entry.Path).Prepend(each.Entry));

    private static string Names(IEnumerable<CliFlag> flags) => string.Join(", ", flags.Select(static flag => $"`-{flag.Name}`"));

    private static IEnumerable<string> Items(IEnumerable<CliFlag> flags) => flags.OrderBy(static flag => flag.Name, StringComparer.Ordinal)
        .Select(static flag => $"`-{flag.Name}{(flag.IsBoolean ? "" : $"=<{flag.TypeWord}>")}`: {Markdown.Escape(HelpText.Of(flag))}");
}
