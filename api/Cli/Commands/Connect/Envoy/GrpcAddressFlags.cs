using System.Net;
using System.Text.Json;
using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;
using Praetor.Api.Grpc.Bootstrap;
using Praetor.Core;
using Praetor.Core.Codec;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Cli.Commands.Connect.Envoy;

/// <summary>The agent's gRPC port, as Envoy or a gRPC program dials it.</summary>
/// <param name="SocketPath">Null for TCP.</param>
/// <param name="Host">A name or an IP address.</param>
/// <param name="Port">0 for a socket.</param>
/// <param name="UsesTls">Whether the port has TLS.</param>
internal sealed record AgentGrpc(string? SocketPath, string Host, int Port, bool UsesTls)
{
    /// <summary>Only with TLS, and optional.</summary>
    public string? CaFile { get; init; }

    /// <summary>Only with TLS, and optional.</summary>
    public string? CaPath { get; init; }
}

/// <summary>Finds the agent's gRPC port in the flags, in the environment, or else by asking the agent (mesh 7.2).</summary>
internal sealed class GrpcAddressFlags
{
    private const string Unix = "unix://", Https = "https://", Http = "http://";
    private const string DefaultAddress = "localhost:8502";

    private readonly StringFlag _address = new("grpc-addr",
        "The agent's gRPC port: host:port, https://host:port or unix://path. Also CONSUL_GRPC_ADDR. By default the agent is asked.");

    private readonly StringFlag _caFile = new("grpc-ca-file",
        "PEM file with the CA of the agent's gRPC certificate. Also CONSUL_GRPC_CACERT. The default is -ca-file.");

    private readonly StringFlag _caPath = new("grpc-ca-path",
        "Directory of such files. Also CONSUL_GRPC_CAPATH. The default is -ca-path.");

    public IEnumerable<CliFlag> All => [_address, _caFile, _caPath];

    /// <summary>Returns the port. The authorities of <paramref name="http"/> count if gRPC has none of its own.</summary>
    /// <exception cref="FormatException">The message is for the user.</exception>
    public async Task<AgentGrpc> FindAsync(CliCall call, ConsulClient client, ClientSettings http, CancellationToken cancellation)
    {
        string? file = call.FlagOrVariable(_caFile, "CONSUL_GRPC_CACERT"), path = call.FlagOrVariable(_caPath, "CONSUL_GRPC_CAPATH");
        bool hasOwnCa = (file ?? path) is not null;
        if (!hasOwnCa)
            (file, path) = (http.CaFile, http.CaPath);
        AgentGrpc found = call.FlagOrVariable(_address, "CONSUL_GRPC_ADDR") is { } given ? Parse(given, hasOwnCa)
            : await DiscoverAsync(call.Io, client, hasCa: (file ?? path) is not null, cancellation).ConfigureAwait(false);
        if (found.UsesTls)
            return found with { CaFile = file, CaPath = path };
        if (hasOwnCa)
            call.Io.Error.WriteLine("Warning: the gRPC authority has no effect, because that gRPC address has no TLS (https://)");
        return found;
    }

    private static AgentGrpc Parse(string address, bool hasSocketTls)
    {
        if (address.StartsWith(Unix, StringComparison.Ordinal) && address.Length > Unix.Length)
            return new AgentGrpc(address[Unix.Length..], "", 0, hasSocketTls);
        bool usesTls = address.StartsWith(Https, StringComparison.OrdinalIgnoreCase);
        int start = usesTls ? Https.Length : address.StartsWith(Http, StringComparison.OrdinalIgnoreCase) ? Http.Length : 0;
        return BootstrapAddresses.TrySplit(address[start..], out string host, out ushort port) && port > 0
            ? new AgentGrpc(null, host, port, usesTls)
            : throw new FormatException($"Invalid gRPC address {GoQuote.Quote(address)}: it must be [https://]host:port or unix://path");
    }

    private static async Task<AgentGrpc> DiscoverAsync(CliIo io, ConsulClient client, bool hasCa, CancellationToken cancellation)
    {
        ApiAnswer answer = await client.GetAsync(new ApiQuery("/v1/agent/self"), cancellation).ConfigureAwait(false);
        if (answer.Status == (int)HttpStatusCode.Forbidden)
        {
            io.Error.WriteLine($"Warning: without agent:read, the gRPC port cannot be looked up. Using {DefaultAddress}; see -grpc-addr");
            return Parse(DefaultAddress, hasSocketTls: false);
        }

        using JsonDocument self = answer.ReadJson(out string? error) ?? throw new FormatException($"Error looking up xDS port: {error}");
        JsonElement ports = self.RootElement.Field("xDS").Field("Ports");
        // Every server has a TLS port, which is of no use without an authority.
        bool usesTls = ports.Number("TLS") > 0 && (hasCa || ports.Number("Plaintext") <= 0);
        if (ports.Number(usesTls ? "TLS" : "Plaintext") is not (> 0 and long port))
            throw new FormatException("Error looking up xDS port: agent has grpc disabled; set ports.grpc or ports.grpc_tls");

        List<AgentGrpc> bound = [];
        foreach (JsonElement address in self.RootElement.Field("DebugConfig").Field(usesTls ? "GRPCTLSAddrs" : "GRPCAddrs").Elements())
            bound.Add(Parse(address.AsText().Replace("tcp://", usesTls ? Https : Http, StringComparison.Ordinal), usesTls));
        return bound.Count == 0 || bound.Exists(static each => each.Host is "0.0.0.0" or "::" or "127.0.0.1")
            ? new AgentGrpc(null, OwnAddresses.Loopback(), (int)port, usesTls)
            : bound[0];
    }
}
