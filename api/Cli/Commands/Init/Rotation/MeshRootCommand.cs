using Praetor.Api.Cli.Flags;
using Praetor.Api.Client;

namespace Praetor.Api.Cli.Commands.Init.Rotation;

/// <summary>rotate mesh-ca (mesh 1.4).</summary>
internal sealed class MeshRootCommand : ClientCommand
{
    private readonly BoolFlag _keepsActive;

    public MeshRootCommand() : base(ClientFlagGroups.Server) => _keepsActive = Declare(new BoolFlag("keep-active",
        "Only drops the former roots: after connect ca set-config, and in a secondary datacenter."));

    public override string Usage => "rotate mesh-ca [options]";

    public override string Description => """
        Replaces the root of the mesh, and ends the trust in all former roots at once, as after the theft of a server.
        New connections in the mesh fail until both sides have new certificates, for about 30 seconds.
        """;

    public override async Task<int> RunAsync(CliCall call, CancellationToken cancellation)
    {
        call.RequireAtMost(0);
        using ConsulClient client = Connect(call);
        bool keepsActive = _keepsActive.Get(call.Flags);
        string[] before = (await MeshRoots.ReadAsync(client, cancellation)).Ids;
        ApiQuery query = new ApiQuery("/v1/connect/ca/trust").WithFlag("replace", !keepsActive);
        if (await client.SendAsync(HttpMethod.Delete, query, null, cancellation) is { Error: { } error } refused)
            return call.Io.Fail($"Error replacing the root: {(refused.IsNotFound ? "the servers have an older release" : error)}");
        if ((await MeshRoots.ReadAsync(client, cancellation)).Ids is not [var only] || (!keepsActive && before.Contains(only)))
            return call.Io.Fail("The cluster still lists a former root. Run this again.");
        call.Io.Out.WriteLine("The mesh has one root, and trusts no former one. Agents renew their certificates within 30 seconds.");
        call.Io.Error.WriteLine("An Envoy whose -grpc-ca-file is a root of the mesh needs a new bootstrap now: it cannot connect again.");
        return ExitCode.Success;
    }
}
