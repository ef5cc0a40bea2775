using Praetor.Api.Shapes;
using Praetor.Core;
using Praetor.Core.Json;
using Praetor.Runtime;
using Praetor.Runtime.Server;

namespace Praetor.Api.Http.Agent;

/// <summary>What the agent says of itself (http-agent 2.1, 2.2).</summary>
internal sealed class SelfEndpoints(AgentDependencies parts)
{
    private readonly SelfStats _stats = new(parts);

    public ValueTask SelfAsync(ApiRequest request)
    {
        ConsensusStatus? consensus = parts.Consensus?.Invoke();
        GoJsonWriter json = request.BeginJson();
        json.BeginObject();
        json.Name("Config"u8);
        WriteConfig(json);
        json.Name("DebugConfig"u8);
        parts.DebugConfig(json);
        json.Name("Coord"u8);
        WriteCoordinate(json);
        json.Name("Member"u8);
        if (parts.LanMembers().FirstOrDefault(member => member.Name == parts.Agent.Options.NodeName) is { } self)
            AgentJson.Member(json, self);
        else
            json.Null();
        json.Name("Stats"u8);
        _stats.Write(json, consensus, request.Services.Federation?.ByDistance().Count ?? 1);
        json.Name("Meta"u8);
        json.StringMapOrEmpty(parts.Agent.Node.Meta);
        if (parts.GrpcPort > 0 || parts.GrpcTlsPort > 0)
            WriteXds(json);
        json.EndObject();
        return request.RespondJsonAsync();
    }

    public static ValueTask VersionAsync(ApiRequest request) => request.RespondObjectAsync(static json =>
    {
        json.Member("SHA"u8, BuildStamp.Current.Commit);
        json.Member("BuildDate"u8, BuildStamp.Current.Date);
        json.Member("HumanVersion"u8, ProductVersion.ConsulLevel);
        json.Member("FIPS"u8, "");
    });

    private void WriteConfig(GoJsonWriter json)
    {
        Runtime.Agent.AgentOptions agent = parts.Agent.Options;
        json.BeginObject();
        json.Member("Datacenter"u8, agent.Datacenter);
        json.Member("PrimaryDatacenter"u8, parts.PrimaryDatacenter.Length > 0 ? parts.PrimaryDatacenter : agent.Datacenter);
        json.Member("NodeName"u8, agent.NodeName);
        json.Member("NodeID"u8, agent.NodeId);
        json.Member("Revision"u8, BuildStamp.Current.Commit);
        json.Member("Server"u8, parts.Consensus is not null);
        json.Member("Version"u8, ProductVersion.ConsulLevel);
        json.Member("BuildDate"u8, BuildStamp.Current.Date);
        json.Member("BindAddr"u8, Texts.FirstOf(parts.BindAddress, agent.Address));
        json.EndObject();
    }

    private void WriteXds(GoJsonWriter json)
    {
        json.Name("xDS"u8);
        json.BeginObject();
        json.Name("SupportedProxies"u8);
        json.BeginObject();
        json.Name("envoy"u8);
        json.StringList(EnvoyVersions.Supported);
        json.EndObject();
        json.Member("Port"u8, parts.GrpcTlsPort > 0 ? parts.GrpcTlsPort : parts.GrpcPort);
        json.Name("Ports"u8);
        json.BeginObject();
        json.Member("Plaintext"u8, parts.GrpcPort);
        json.Member("TLS"u8, parts.GrpcTlsPort);
        json.EndObject();
        json.EndObject();
    }

    private void WriteCoordinate(GoJsonWriter json)
    {
        if (parts.HasCoordinates)
            CoordinateJson.Write(json, parts.Coordinate());
        else
            json.Null();
    }
}
