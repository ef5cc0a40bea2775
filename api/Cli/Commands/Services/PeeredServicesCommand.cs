using System.Text;
using System.Text.Json;
using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;

namespace Praetor.Api.Cli.Commands.Services;

/// <summary>services exported-services and imported-services (cli 8.21).</summary>
internal sealed class PeeredServicesCommand : ClientCommand
{
    private readonly bool _isImported;
    private readonly StringFlag _filter;
    private readonly StringFlag _format;

    /// <summary>Declares the flags.</summary>
    public PeeredServicesCommand(bool isImported) : base(ClientFlagGroups.Server | ClientFlagGroups.Partition)
    {
        _isImported = isImported;
        _filter = Declare(new StringFlag("filter", "Expression that the services must match."));
        _format = Declare(new StringFlag("format", "Output format: pretty or json.", unset: "pretty"));
    }

    /// <inheritdoc/>
    public override string Usage => $"services {Direction}-services [options]";

    /// <inheritdoc/>
    public override string Description => _isImported ? """
        Prints the services of peers that this cluster may use.

            $ consul services imported-services -filter='SourcePeer == "east"'
        """ : """
        Prints the services that peers may use.

            $ consul services exported-services -filter='Consumers.Peers contains "east"'
        """;

    /// <inheritdoc/>
    protected override string ConnectErrorPrefix => "Error connect to Consul agent: ";

    private string PeerTitle => _isImported ? "Source Peer" : "Consumer Peers";

    private string Direction => _isImported ? "imported" : "exported";

    /// <inheritdoc/>
    public override async Task<int> RunAsync(CliCall call, CancellationToken cancellation)
    {
        call.IgnoreArguments();
        string format = _format.Get(call.Flags);
        if (format is not ("pretty" or "json"))
            return call.Io.Fail("Invalid format, valid formats are {pretty|json}");
        using var client = Connect(call);
        ApiQuery query = new ApiQuery($"/v1/{Direction}-services").WithFlag("stale", Client.IsStale(call.Flags))
            .WithOptional("filter", _filter.Get(call.Flags));
        var answer = await client.GetAsync(query, cancellation).ConfigureAwait(false);
        if (_isImported)
            await HiddenRows.Services().NoteAsync(call, client, answer, cancellation).ConfigureAwait(false);
        using JsonDocument services = answer.RequireJson($"Error reading {Direction} services");
        if (format == "json")
            call.Io.Out.WriteExactLine(IndentedJson.Format(Encoding.UTF8.GetString(answer.Body), "    "));
        else if (services.RootElement.GetArrayLength() == 0)
            call.Io.Out.WriteLine($"No {Direction} services found");
        else
            call.Io.Out.Write(ColumnTable.Format([["Service", PeerTitle], .. services.RootElement.EnumerateArray().Select(RowOf)]));
        return ExitCode.Success;
    }

    private string[] RowOf(JsonElement row) =>
    [
        row.Text("Service"),
        _isImported ? row.Text("SourcePeer")
            : string.Join(", ", row.At("Consumers", "Peers").Elements().Select(static peer => peer.AsText())),
    ];
}
