using Praetor.Api.Cli.Commands.Connect.Envoy;
using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;
using Praetor.Core;
using Praetor.Core.Json;

namespace Praetor.Api.Cli.Commands.Connect;

/// <summary>connect grpc-bootstrap: the file that leads a gRPC program to its agent (dataplane 2.6). Consul does not have it.</summary>
internal sealed class GrpcBootstrapCommand : ClientCommand
{
    private readonly GrpcAddressFlags _grpc = new();
    private readonly StringFlag _name;

    /// <summary>Declares the flags.</summary>
    public GrpcBootstrapCommand() : base(ClientFlagGroups.Client)
    {
        _name = Declare(new StringFlag("name", "What the agent's log calls this client.", unset: "grpc-client"));
        DeclareAll(_grpc.All);
    }

    /// <inheritdoc/>
    public override string Usage => "connect grpc-bootstrap [options]";

    /// <inheritdoc/>
    public override string Description => """
        Prints the bootstrap file with which a gRPC program calls xds:///SERVICE. The program then
        finds healthy instances, and follows routers, splitters and failover, without a proxy.
        Its calls go straight to the instances: the mesh adds no TLS, and intentions do not apply.
        The file contains the token, which needs service:read and node:read for what is called.

            $ consul connect grpc-bootstrap -token-file=app.token > xds.json
            $ GRPC_XDS_BOOTSTRAP=xds.json ./app
        """;

    /// <inheritdoc/>
    protected override bool PassesTlsOn => true;

    /// <inheritdoc/>
    public override async Task<int> RunAsync(CliCall call, CancellationToken cancellation)
    {
        call.RequireAtMost(0);
        string name = _name.Get(call.Flags);
        if (name.Length == 0)
            return call.Io.Fail("-name must not be empty");
        if (Client.Resolve(call, withToken: true, out ClientSettings settings) is { } error)
            return call.Io.Fail(ConnectErrorPrefix + error);
        using ConsulClient client = Connect(call);
        AgentGrpc agent;
        try
        {
            agent = await _grpc.FindAsync(call, client, settings, cancellation).ConfigureAwait(false);
        }
        catch (FormatException wrong)
        {
            return call.Io.Fail(wrong.Message);
        }

        if (agent is { CaPath: not null, CaFile: null })
            return call.Io.Fail("gRPC clients cannot read a directory of authorities: use -grpc-ca-file");
        call.Io.Out.WriteExactLine(IndentedJson.Format(CompactJson.ObjectOf(json =>
        {
            WriteServer(json, agent, settings, call.Io);
            WriteNode(json, name, settings.Token ?? "");
        }), "  "));
        return ExitCode.Success;
    }

    private static void WriteServer(GoJsonWriter json, AgentGrpc agent, ClientSettings settings, CliIo io)
    {
        // The program may run in another directory.
        string Absolute(string? path) => path is null ? "" : Path.GetFullPath(io.PathOf(path));

        string host = Hosts.Bracketed(agent.Host);
        json.Name("xds_servers"u8);
        json.BeginArray();
        json.BeginObject();
        json.Member("server_uri"u8, agent.SocketPath is null ? $"{host}:{agent.Port}" : $"unix://{Absolute(agent.SocketPath)}");
        // Only one kind: a client takes the first that it knows, and must not send its token in the clear because it lacks TLS.
        json.Name("channel_creds"u8);
        json.BeginArray();
        json.BeginObject();
        json.Member("type"u8, agent.UsesTls ? "tls" : "insecure");
        if (agent.UsesTls)
        {
            json.Name("config"u8);
            json.BeginObject();
            json.MemberIfNotEmpty("ca_certificate_file"u8, Absolute(agent.CaFile));
            json.MemberIfNotEmpty("certificate_file"u8, Absolute(settings.ClientCertificate));
            json.MemberIfNotEmpty("private_key_file"u8, Absolute(settings.ClientKey));
            json.EndObject();
        }

        json.EndObject();
        json.EndArray();
        json.Name("server_features"u8);
        // A client keeps a cluster that its routes have left while it was disconnected, until it can use the new routes.
        json.StringList(["xds_v3", "ignore_resource_deletion"]);
        json.EndObject();
        json.EndArray();
    }

    private static void WriteNode(GoJsonWriter json, string name, string token)
    {
        json.Name("node"u8);
        json.BeginObject();
        json.Member("id"u8, name);
        // grpc-js refuses a node without it.
        json.Name("locality"u8);
        json.BeginObject();
        json.EndObject();
        json.Name("metadata"u8);
        json.BeginObject();
        json.MemberIfNotEmpty("x-consul-token"u8, token);
        json.EndObject();
        json.EndObject();
    }
}
