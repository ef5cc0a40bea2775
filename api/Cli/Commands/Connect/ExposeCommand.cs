using System.Globalization;
using System.Text.Json.Nodes;
using Praetor.Api.Cli.Commands.Entries;
using Praetor.Api.Cli.Commands.Intentions;
using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;
using Praetor.Core.Codec;

namespace Praetor.Api.Cli.Commands.Connect;

/// <summary>connect expose (mesh 7.3): adds a listener to an ingress gateway, and allows the gateway to call the service.</summary>
internal sealed class ExposeCommand : ClientCommand
{
    private readonly ListFlag _hosts;
    private readonly StringFlag _gateway;
    private readonly UintFlag _port;
    private readonly StringFlag _protocol;
    private readonly StringFlag _service;

    /// <summary>Declares the flags.</summary>
    public ExposeCommand() : base(ClientFlagGroups.Client | ClientFlagGroups.Server)
    {
        _hosts = Declare(new ListFlag("host", "Host name of requests for the service. May be given several times. Not for the protocol tcp."));
        _gateway = Declare(new StringFlag("ingress-gateway", "Service name of the ingress gateway."));
        _port = Declare(new UintFlag("port", "Port of the gateway's listener."));
        _protocol = Declare(new StringFlag("protocol", "Protocol of the listener.", unset: "tcp"));
        _service = Declare(new StringFlag("service", "Service to expose."));
    }

    /// <inheritdoc/>
    public override string Usage => "connect expose [options]";

    /// <inheritdoc/>
    public override string Description => """
        Makes a service of the mesh reachable from outside, through an ingress gateway.

            $ consul connect expose -service=web -ingress-gateway=ingress -port=8888

        The listener is added to the config entry of the gateway, and an intention allows its calls.
        """;

    /// <inheritdoc/>
    public override async Task<int> RunAsync(CliCall call, CancellationToken cancellation)
    {
        call.IgnoreArguments();
        string service = _service.Get(call.Flags), gateway = _gateway.Get(call.Flags);
        if (service.Length == 0)
            return call.Io.Fail("A service name must be given via the -service flag.");
        if (gateway.Length == 0)
            return call.Io.Fail("An ingress gateway service must be given via the -ingress-gateway flag.");
        if (_port.Get(call.Flags) == 0)
            return call.Io.Fail("A port must be provided via the -port flag.");
        using var client = Connect(call);
        await AddListenerAsync(call, client, cancellation).ConfigureAwait(false);
        await AllowAsync(call, client, cancellation).ConfigureAwait(false);
        return ExitCode.Success;
    }

    /// <summary>Writes the config entry if it has not changed since it was read.</summary>
    private async Task AddListenerAsync(CliCall call, ConsulClient client, CancellationToken cancellation)
    {
        string gateway = _gateway.Get(call.Flags);
        JsonObject entry = await StoredEntry
            .ReadAsync(client, "ingress-gateway", gateway, "Error fetching existing ingress gateway configuration", cancellation)
            .ConfigureAwait(false);
        Merge(call, entry);
        var written = await StoredEntry.WriteAsync(client, entry, cancellation).ConfigureAwait(false);
        written.Require("Error writing ingress config entry");
        if (!written.IsTrue)
            throw new CliFailure("Ingress config entry was changed while attempting to update, please try again.");
        call.Io.Out.WriteLine($"Successfully updated config entry for ingress service {GoQuote.Quote(gateway)}");
    }

    /// <summary>Adds the service to the listener of the port, or replaces it there.</summary>
    private void Merge(CliCall call, JsonObject entry)
    {
        (ulong port, string protocol, string service) = (_port.Get(call.Flags), _protocol.Get(call.Flags), _service.Get(call.Flags));
        JsonArray listeners = StoredEntry.ListOf(entry, "Listeners");
        JsonObject? listener = StoredEntry.Find(listeners, "Port", port.ToString(CultureInfo.InvariantCulture));
        if (listener is null)
        {
            listener = new JsonObject { ["Port"] = port, ["Protocol"] = protocol };
            listeners.Add((JsonNode)listener);
        }
        else if ((listener["Protocol"]?.ToString() is { Length: > 0 } given ? given : "tcp") is var present && present != protocol)
        {
            throw new CliFailure($"Listener on port {port} already configured with conflicting protocol {GoQuote.Quote(present)}");
        }

        JsonObject exposed = StoredEntry.FindOrAdd(StoredEntry.ListOf(listener, "Services"), "Name", service);
        if (_hosts.Get(call.Flags) is { Length: > 0 } hosts)
            exposed["Hosts"] = new JsonArray([.. hosts.Select(static host => (JsonNode)JsonValue.Create(host))]);
    }

    /// <summary>Allows the gateway to call the service, unless there is an intention for both.</summary>
    private async Task AllowAsync(CliCall call, ConsulClient client, CancellationToken cancellation)
    {
        string gateway = _gateway.Get(call.Flags), service = _service.Get(call.Flags);
        string both = $"{GoQuote.Quote(gateway)} -> {GoQuote.Quote(service)}";
        ApiQuery query = IntentionCommands.Exact(gateway, service);
        var present = await client.GetAsync(query, cancellation).ConfigureAwait(false);
        if (present.Error is null)
        {
            call.Io.Out.WriteLine($"Intention already exists for {both}");
            return;
        }

        if (!present.IsNotFound)
            throw new CliFailure($"Error creating intention: {present.Error}");
        var written = await client.PutAsync(query, """{"SourceType":"consul","Action":"allow"}"""u8.ToArray(), cancellation).ConfigureAwait(false);
        written.Require("Error creating intention");
        call.Io.Out.WriteLine($"Successfully set up intention for {both}");
    }
}
