using System.Text.Json.Nodes;
using Praetor.Api.Cli.Commands.Entries;
using Praetor.Api.Cli.Flags;
using Praetor.Core.Codec;

namespace Praetor.Api.Cli.Commands.Services;

/// <summary>services export (cli 8.21): adds consumers of a service to the config entry of exported services.</summary>
internal sealed class ServicesExportCommand : ClientCommand
{
    private const string Kind = "exported-services";
    private const string Name = "default";

    private readonly StringFlag _name;
    private readonly StringFlag _partitions;
    private readonly StringFlag _peers;

    /// <summary>Declares the flags.</summary>
    public ServicesExportCommand() : base(ClientFlagGroups.Client | ClientFlagGroups.Namespace)
    {
        _name = Declare(new StringFlag("name", "Name of the service."));
        _partitions = Declare(new StringFlag("consumer-partitions", "Only for Consul Enterprise."));
        _peers = Declare(new StringFlag("consumer-peers", "Names of the peers that may use the service, separated by commas."));
    }

    /// <inheritdoc/>
    public override string Usage => "services export [options] -name SERVICE -consumer-peers PEERS";

    /// <inheritdoc/>
    public override string Description => """
        Lets peers use a service.

            $ consul services export -name=web -consumer-peers=east,west
        """;

    /// <inheritdoc/>
    protected override string ConnectErrorPrefix => "Error connect to Consul agent: ";

    /// <inheritdoc/>
    public override async Task<int> RunAsync(CliCall call, CancellationToken cancellation)
    {
        call.IgnoreArguments();
        string service = _name.Get(call.Flags), peers = _peers.Get(call.Flags), partitions = _partitions.Get(call.Flags);
        if (service.Length == 0)
            return call.Io.Fail("Missing the required -name flag");
        if (peers.Length + partitions.Length == 0)
            return call.Io.Fail("Missing the required -consumer-peers or -consumer-partitions flag");
        if (partitions.Length > 0)
            return call.Io.Fail("Partitions are a Consul Enterprise feature");
        string[] names = peers.Split(',', StringSplitOptions.TrimEntries);
        if (names.Contains(""))
            return call.Io.Fail("Invalid peer \"\"");
        using var client = Connect(call);
        JsonObject entry = await StoredEntry.ReadAsync(client, Kind, Name, $"Error reading config entry {Kind}/{Name}", cancellation)
            .ConfigureAwait(false);
        JsonObject exported = StoredEntry.FindOrAdd(StoredEntry.ListOf(entry, "Services"), "Name", service);
        foreach (string peer in names)
            StoredEntry.FindOrAdd(StoredEntry.ListOf(exported, "Consumers"), "Peer", peer);
        var answer = await StoredEntry.WriteAsync(client, entry, cancellation).ConfigureAwait(false);
        answer.Require($"Error writing config entry {Kind}/{Name}");
        if (!answer.IsTrue)
            return call.Io.Fail("Config entry was changed during update. Please try again");
        call.Io.Out.WriteLine($"Successfully exported service {GoQuote.Quote(service)} to cluster peers {GoQuote.Quote(peers)}");
        return ExitCode.Success;
    }
}
