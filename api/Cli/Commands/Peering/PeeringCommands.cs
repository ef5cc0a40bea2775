namespace Praetor.Api.Cli.Commands.Peering;

/// <summary>The commands about cluster peering (mesh 13).</summary>
internal static class PeeringCommands
{
    /// <summary>The commands.</summary>
    public static IEnumerable<CommandEntry> All =>
    [
        new("peering", "Links this cluster with others, so that they can share services", Group),
        new("peering delete", "Deletes a peering", static () => new PeeringDeleteCommand()),
        new("peering establish", "Connects to the cluster that generated a token", static () => new PeeringEstablishCommand()),
        new("peering exported-services", "Lists the services that a peer gets", static () => new PeeringExportsCommand()),
        new("peering generate-token", "Generates the token with which another cluster connects", static () => new PeeringTokenCommand()),
        new("peering list", "Lists all peerings", static () => new PeeringListCommand()),
        new("peering read", "Shows a peering", static () => new PeeringReadCommand()),
    ];

    private static GroupCommand Group() => new("peering <subcommand> [options]", """
        Links this cluster with others. Each side gives the other a name.

        In the cluster east, generate a token and export a service:

            $ consul peering generate-token -name=west
            $ consul services export -name=web -consumer-peers=west

        In the cluster west, use the token:

            $ consul peering establish -name=east -peering-token=TOKEN

        Every sub-command explains itself with -h.
        """);
}
