using System.Text.Json;
using Praetor.Api.Cli.Commands.Acl;
using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;
using Praetor.Core.Json;

namespace Praetor.Api.Cli.Commands.Peering;

/// <summary>What the peering commands share: the flags -name, -format and -meta, and how an answer is printed.</summary>
internal abstract class PeeringCommand : ClientCommand
{
    private readonly StringFlag? _name;
    private readonly StringFlag? _format;
    private readonly MapFlag? _meta;

    /// <summary>Declares the flags.</summary>
    protected PeeringCommand(bool hasName = true, bool hasFormat = true, bool hasMeta = false) : base(ClientFlagGroups.Partition)
    {
        _name = hasName ? Declare(new StringFlag("name", "What this cluster calls the peer. Required.")) : null;
        _format = hasFormat ? Declare(new StringFlag("format", "Output format: pretty or json.", unset: "pretty")) : null;
        _meta = hasMeta ? Declare(new MapFlag("meta", "Metadata of the peering, as key=value. May be repeated.")) : null;
    }

    /// <inheritdoc/>
    public sealed override async Task<int> RunAsync(CliCall call, CancellationToken cancellation)
    {
        call.IgnoreArguments();
        string? name = _name?.Get(call.Flags);
        if (name is "")
            return call.Io.Fail("Missing the required -name flag");
        if (_format?.Get(call.Flags) is not (null or "pretty" or "json"))
            return call.Io.Fail("Invalid format, valid formats are {pretty|json}");
        using ConsulClient client = Connect(call);
        return await RunAsync(call, client, name ?? "", cancellation).ConfigureAwait(false);
    }

    /// <summary>Runs the command after the shared flags are checked.</summary>
    protected abstract Task<int> RunAsync(CliCall call, ConsulClient client, string name, CancellationToken cancellation);

    /// <summary>The request for one peering.</summary>
    protected static ApiQuery QueryOf(string name) => new($"/v1/peering/{Uri.EscapeDataString(name)}");

    /// <summary>The metadata of a peering, each as key=value.</summary>
    protected static string[] MetaOf(JsonElement peering) => [.. peering.Field("Meta").Members().Select(static pair => $"{pair.Name}={pair.Value.AsText()}")];

    /// <summary>The length of a list in the status of the stream.</summary>
    protected static string CountOf(JsonElement peering, string list) => $"{peering.Field("StreamStatus").Strings(list).Length}";

    /// <summary>Prints an answer in the wanted format, or the error.</summary>
    protected int Print(CliCall call, ApiAnswer answer, string failure, Func<JsonElement, string> pretty)
    {
        using JsonDocument json = answer.RequireJson(failure);
        if (_format!.Get(call.Flags) == "json")
            call.Io.Out.WriteExactLine(CompactJson.Of(to => WriteJson(to, json.RootElement)));
        else
            call.Io.Out.Write(pretty(json.RootElement));
        return ExitCode.Success;
    }

    /// <summary>Writes what -format=json shows of an answer.</summary>
    protected virtual void WriteJson(GoJsonWriter json, JsonElement answer) => json.Copy(answer);

    /// <summary>The body of a request that creates a peering.</summary>
    protected byte[] BodyOf(CliCall call, string name, Action<GoJsonWriter> further) => CompactJson.ObjectBytesOf(json =>
    {
        json.Member("PeerName"u8, name);
        json.Name("Meta"u8);
        json.StringMap(_meta!.Get(call.Flags));
        further(json);
    });
}
