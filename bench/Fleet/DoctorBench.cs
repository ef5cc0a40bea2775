using System.Diagnostics;
using System.Net;
using System.Text.Json.Nodes;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core.Gossip;
using Praetor.Runtime.Agent;
using Praetor.Runtime.Cluster;
using Praetor.Runtime.Gossip;
using Praetor.Transport.Gossip;

namespace Praetor.Bench.Fleet;

/// <summary>How long the doctor of a client agent takes, with five servers and members that join gossip and then fall silent.</summary>
internal sealed class DoctorBench(Cluster cluster) : IPoolListener
{
    /// <summary>Longer than the agent keeps what it knows of ports.</summary>
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(11);

    public async Task RunAsync(int members)
    {
        Console.WriteLine($"doctor: 5 servers, {members} members");
        await cluster.StartServersAsync(5, hasTls: false);
        AgentProcess client = await cluster.StartClientAsync(0);
        for (int i = 0; i < members; i++)
            await JoinAsync(i, client.GossipAddress);
        Console.WriteLine($"  the client agent knows {(await client.GetAsync("agent/members")).AsArray().Count} members");
        await AskAsync(client, "all servers answer");
        await AskAsync(client, "again");
        foreach (AgentProcess server in cluster.Servers[..3])
            server.Freeze();
        await Task.Delay(s_pause);
        await AskAsync(client, "three servers are frozen");
    }

    public ValueTask OnMemberAsync(MemberChange change) => ValueTask.CompletedTask;

    public ValueTask OnEventAsync(PoolEvent happened) => ValueTask.CompletedTask;

    private static async Task AskAsync(AgentProcess client, string when)
    {
        long start = Stopwatch.GetTimestamp();
        JsonArray findings = (await client.GetAsync("operator/doctor"))["Findings"]!.AsArray();
        double taken = Stopwatch.GetElapsedTime(start).TotalMilliseconds;
        Console.WriteLine($"  {when,-30} {taken:F0} ms, {findings.Count} findings, the first: {findings[0]!["Text"]}");
    }

    private async Task JoinAsync(int number, IPEndPoint seed)
    {
        var address = new IPEndPoint(cluster.LightAddress(number), seed.Port);
        var agent = new AgentOptions
        {
            NodeName = $"light-{number}",
            NodeId = Guid.NewGuid().ToString(),
            Address = address.Address.ToString(),
            Datacenter = "dc1",
        };
        var identity = new GossipIdentity
        {
            Pool = PoolKind.Lan,
            Name = agent.NodeName,
            EndPoint = address,
            Tags = OwnMember.Client(agent, new ServerFacts()).Tags,
        };
        await using GossipPort port = GossipPort.Bind(
            "lan", address, new PacketCipher("lan", new KeyRing()), new GossipOptions(), TimeProvider.System, NullLogger.Instance);
        await using var loop = new GossipLoop(identity, GossipProfile.Lan, null, number, TimeProvider.System, NullLogger.Instance);
        loop.Start(port, this);
        port.Start(loop);
        if (await loop.JoinAsync(seed) is { } refusal)
            throw new IOException(refusal);
    }
}
