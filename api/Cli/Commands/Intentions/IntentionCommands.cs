using System.Globalization;
using System.Text.Json;
using Praetor.Api.Client;

namespace Praetor.Api.Cli.Commands.Intentions;

/// <summary>Functions that the intention commands share (mesh 13).</summary>
internal static class IntentionCommands
{
    /// <summary>Path of the endpoints.</summary>
    public const string Path = "/v1/connect/intentions";

    /// <summary>The commands.</summary>
    public static IEnumerable<CommandEntry> All =>
    [
        new("intention", "Manages intentions: which service may call which", Group),
        new("intention check", "Tells whether a service may call another one", static () => new IntentionCheckCommand()),
        new("intention create", "Creates intentions", static () => new IntentionCreateCommand()),
        new("intention delete", "Deletes an intention", static () => new IntentionDeleteCommand()),
        new("intention get", "Shows an intention", static () => new IntentionGetCommand()),
        new("intention list", "Lists all intentions", static () => new IntentionListCommand()),
        new("intention match", "Lists the intentions that apply to a service", static () => new IntentionMatchCommand()),
    ];

    /// <summary>The request for the intention that the words name: a source with a destination, or an id. Null for another number of words.</summary>
    public static ApiQuery? Query(IReadOnlyList<string> words) => words switch
    {
        [var source, var destination] => Exact(source, destination),
        [var id] => new ApiQuery($"{Path}/{Uri.EscapeDataString(id)}"),
        _ => null,
    };

    /// <summary>The request for the intention of two services.</summary>
    public static ApiQuery Exact(string source, string destination) => new ApiQuery($"{Path}/exact").With("source", source).With("destination", destination);

    /// <summary>The calling service. One that belongs to a peer has its name in front.</summary>
    public static string SourceOf(JsonElement intention)
    {
        string peer = intention.Text("SourcePeer"), name = NameOf(intention, "Source");
        return peer.Length == 0 ? name : $"peer:{peer}/{name}";
    }

    /// <summary>The called service.</summary>
    public static string DestinationOf(JsonElement intention) => NameOf(intention, "Destination");

    /// <summary>allow, deny, or the number of permissions.</summary>
    public static string EffectOf(JsonElement intention) => intention.Field("Permissions").Elements().Count() switch
    {
        0 => intention.Text("Action"),
        1 => "1 permission",
        var count => string.Create(CultureInfo.InvariantCulture, $"{count} permissions"),
    };

    /// <summary>The form of messages: <c>web => db (allow)</c>.</summary>
    public static string TextOf(JsonElement intention) => $"{SourceOf(intention)} => {DestinationOf(intention)} ({EffectOf(intention)})";

    /// <summary>The name of a service, with its namespace unless that is the default one.</summary>
    public static string NameOf(string scope, string name) => scope is "" or "default" ? name : $"{scope}/{name}";

    private static string NameOf(JsonElement intention, string end) => NameOf(intention.Text($"{end}NS"), intention.Text($"{end}Name"));

    private static GroupCommand Group() => new("intention <subcommand> [options] [args]", """
        Decides which service may call which other one.

        Let web call db:

            $ consul intention create -allow web db

        Ask whether it may:

            $ consul intention check web db

        See what decides about calls to db:

            $ consul intention match db
        """);
}
