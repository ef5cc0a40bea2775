using Grpc.Core;
using Praetor.Tests.Host;

namespace Praetor.Tests.Grpc.Serving;

/// <summary>The gRPC ports of whole agents.</summary>
public sealed class GrpcPortTests
{
    [Fact]
    public async Task Servers_and_client_agents_answer_at_the_plain_port()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(1, 1, GrpcCall.Ports);

        foreach (HostedAgent agent in cluster.Agents)
            Assert.Equal(StatusCode.Unimplemented, (await GrpcCall.UnaryAsync(GrpcCall.At(agent), "/no.Service/Method", [])).Code);
    }
}
