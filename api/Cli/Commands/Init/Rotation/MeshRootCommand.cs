using System.Text.Json;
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
        if (!keepsActive || before.Length > 1)
            await NameEnvoysAsync(client, call.Io, keepsActive, cancellation);
        ApiQuery query = new ApiQuery("/v1/connect/ca/trust").WithFlag("replace", !keepsActive);
        if (await client.SendAsync(HttpMethod.Delete, query, null, cancellation) is { Error: { } error })
            return call.Io.Fail($"Error replacing the root: {error}");
        if ((await MeshRoots.ReadAsync(client, cancellation)).Ids is not [var only] || (!keepsActive && before.Contains(only)))
            return call.Io.Fail("The cluster still lists a former root. Run this again.");
        call.Io.Out.WriteLine("The mesh has one root, and trusts no former one. Agents renew their certificates within 30 seconds.");
        return ExitCode.Success;
    }

    /// <summary>Names the Envoys that could not connect again afterwards. A new root also reaches the other datacenters.</summary>
    private static async Task NameEnvoysAsync(ConsulClient client, CliIo io, bool keepsActive, CancellationToken cancellation)
    {
        using JsonDocument? all = (await client.GetAsync(new ApiQuery("/v1/catalog/datacenters"), cancellation)).ReadJson(out _);
        string[] datacenters = !keepsActive && all?.RootElement.Elements().ToList() is [_, _, ..] several
            ? [.. several.Select(static name => $"{name}")]
            : [""];
        List<string> lines = [];
        foreach (string datacenter in datacenters)
        {
            var query = new ApiQuery(ClusterApi.In(datacenter, "/v1/internal/mesh/pinned"));
            ApiAnswer answer = await client.GetAsync(query, cancellation);
            string place = datacenter.Length > 0 ? $"in {datacenter}: " : "";
            lines.AddRange(LinesOf(answer).Select(line => $"\n  {CliOutput.Plain(place + line)}"));
        }

        if (lines.Count > 0)
            io.Error.WriteLine($"These Envoys need a new bootstrap, unless -grpc-ca-file has the new root:{string.Concat(lines)}");
    }

    private static List<string> LinesOf(ApiAnswer answer)
    {
        using JsonDocument? json = answer.ReadJson(out string? error);
        if (json?.RootElement is not { } found)
            return [$"all whose -grpc-ca-file is a root of the mesh. They cannot be listed: {error}"];
        List<string> lines = [.. found.Field("Envoys").Elements().Select(static envoy => $"{envoy.Text("Node")}/{envoy.Text("ID")}")];
        if (found.Field("Hidden").GetInt32() is > 0 and var hidden)
            lines.Add($"{hidden} whose names need service:read and node:read");
        return lines;
    }
}
