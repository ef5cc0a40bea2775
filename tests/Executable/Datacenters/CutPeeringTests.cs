using Praetor.Load.Relaying;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;

namespace Praetor.Tests.Executable.Datacenters;

/// <summary>What an operator of peered clusters meets (datacenters 8), with processes that are 25 ms apart.</summary>
public sealed class CutPeeringTests
{
    private const string Web = "GET health/service/web?peer=east";

    [Fact]
    public async Task A_peering_outlives_a_silent_cut_and_a_killed_peer_that_returns_at_another_address()
    {
        using var data = new TemporaryDirectory();
        await using var relay = new Relay(TimeSpan.FromMilliseconds(25));
        using AgentProcess west = Launch("west");
        using (AgentProcess east = Launch("east"))
        {
            string used = await PeerAsync(east);
            Assert.StartsWith("403 a new peering token must be generated", await west.AskAsync("POST peering/establish", used));
            await east.UntilAsync("PUT config", "^200", """{"Kind": "exported-services", "Name": "default", "Services": [{"Name": "*", "Consumers": [{"Peer": "west"}]}]}""");
            await RegisterAsync(east, 81);
            await west.UntilAsync(Web, "\"Port\":81");

            relay.CutOff("east");
            await RegisterAsync(east, 82);
            await west.UntilAsync(Web, "\"Port\":81.*last contact with peer east");
            await west.UntilAsync("GET agent/metrics", "peering.healthy\",\"Value\":0");
            relay.Heal();
            await west.UntilAsync(Web, "\"Port\":82.*\"Checks\":\\[\\]");
        }

        await west.UntilAsync("GET peering/east", "FAILING.*LastError");
        await west.UntilAsync(Web, "\"Port\":82.*last contact");
        using AgentProcess moved = Launch("east");
        await PeerAsync(moved);
        await west.UntilAsync(Web, "\"Port\":82.*\"Checks\":\\[\\]");

        AgentProcess Launch(string name)
        {
            string address = Loopback.FreshAddress();
            return AgentProcess.LaunchAgent(address, ["-server", "-bootstrap-expect=1", $"-node={name}", $"-data-dir={Path.Combine(data.Path, name)}", $"-bind={address}", $"-client={address}"]);
        }

        async Task<string> PeerAsync(AgentProcess east)
        {
            string outside = Loopback.FreshAddress();
            relay.Add("east", east.Address, outside, 8503);
            string token = await east.UntilAsync("POST peering/token", "Token\":\"(.+)\"", $$"""{"PeerName": "west", "ServerExternalAddresses": ["{{outside}}:8503"]}""");
            string body = $$"""{"PeerName": "east", "PeeringToken": "{{token}}"}""";
            await west.UntilAsync("POST peering/establish", "^200", body);
            return body;
        }
    }

    private static Task<string> RegisterAsync(AgentProcess agent, int port) =>
        agent.UntilAsync("PUT catalog/register", "^200", $$$"""{"Node": "n1", "Address": "10.0.0.1", "Service": {"Service": "web", "Port": {{{port}}}}}""");
}
