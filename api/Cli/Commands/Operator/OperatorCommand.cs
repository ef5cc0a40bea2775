namespace Praetor.Api.Cli.Commands.Operator;

/// <summary>What the operator commands share (cli 3, 6, 8.17).</summary>
internal abstract class OperatorCommand() : ClientCommand(ClientFlagGroups.Client | ClientFlagGroups.Server)
{
    /// <summary>Help of the group operator.</summary>
    public static GroupCommand OperatorGroup() => new("operator <subcommand> [options]", """
        Tools for operators of the servers. Some of them can cause an outage or lose data: read the help of a
        sub-command first, and save a snapshot.

        Every sub-command explains itself with -h.
        """);

    /// <summary>Help of the group operator autopilot.</summary>
    public static GroupCommand AutopilotGroup() => new("operator autopilot <subcommand> [options]", """
        Shows the state of Autopilot, and changes its settings.

            $ consul operator autopilot get-config

        Every sub-command explains itself with -h.
        """);

    /// <summary>Help of the group operator raft.</summary>
    public static GroupCommand RaftGroup() => new("operator raft <subcommand> [options]", """
        Lists and changes Raft peers.

            $ consul operator raft list-peers

        Every sub-command explains itself with -h.
        """);

    /// <inheritdoc/>
    public override string? FlagErrorTrailer(string error) => $"Failed to parse args: {error}";

    /// <inheritdoc/>
    protected override string ConnectErrorPrefix => "Error initializing client: ";
}
