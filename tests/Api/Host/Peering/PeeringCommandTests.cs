using Praetor.Tests.Cli;

namespace Praetor.Tests.Host.Peering;

/// <summary>The peering commands against two clusters (mesh 13).</summary>
public sealed class PeeringCommandTests(PeeredClusters both) : IClassFixture<PeeredClusters>
{
    [Fact]
    public async Task A_peering_is_established_shown_and_deleted()
    {
        string token = (await both.East.RunAsync("peering", "generate-token", "-name=west")).Output.Trim();
        Assert.Equal((0, "Successfully established peering connection with east\n", ""), await both.West.RunAsync("peering", "establish", "-name=east", "-meta=env=prod", $"-peering-token={token}"));
        await both.East.ExportWebAsync("west");
        await both.West.UntilBodyAsync("/v1/peering/east", "\"ImportedServices\":[\"web\"]");

        Assert.Matches("^Name +State +Imported Svcs  Exported Svcs  Meta\neast +ACTIVE +1 +0 +env=prod\n", (await both.West.RunAsync("peering", "list")).Output);
        Assert.Matches("(?s)^Name: +east\nID: .*State: +ACTIVE\nMeta:\n    env=prod\n.*Peer CA Pems: +1\n.*Imported Services: 1\n.*Modify Index: ", (await both.West.RunAsync("peering", "read", "-name=east")).Output);
        Assert.Equal((0, "web\n", ""), await both.East.RunAsync("peering", "exported-services", "-name=west"));
        Assert.Equal((0, "[\"web\"]\n", ""), await both.East.RunAsync("peering", "exported-services", "-name=west", "-format=json"));
        Assert.Equal((0, "Service  Source Peer\nweb      east\n", ""), await both.West.RunAsync("services", "imported-services"));
        Assert.Equal((0, "No imported services found\n", ""),
            await both.West.RunAsync("services", "imported-services", "-filter=SourcePeer == north"));

        Assert.Equal((0, "Successfully submitted peering connection, east, for deletion\n", ""), await both.West.RunAsync("peering", "delete", "-name=east"));
        await both.East.UntilStateAsync("west", "TERMINATED");
    }

    [Fact]
    public async Task External_addresses_are_separated_by_commas()
    {
        await using FakeAgent agent = new FakeAgent().Answer("POST /v1/peering/token", """{"PeeringToken":"t"}""");

        Assert.Equal(0, await new TestConsole().RunAsync("peering", "generate-token", $"-http-addr={agent.Address}", "-name=p", "-server-external-addresses=a:1,b:2"));
        Assert.Equal(["""{"PeerName":"p","Meta":{},"ServerExternalAddresses":["a:1","b:2"]}"""], agent.Bodies);
    }

    [Theory]
    [InlineData("delete", "Missing the required -name flag")]
    [InlineData("establish -name=x", "Missing the required -peering-token flag")]
    [InlineData("list -format=xml", "Invalid format, valid formats are {pretty|json}")]
    [InlineData("read -name=x", "No peering with name x found.")]
    [InlineData("generate-token -name=X", "Error generating peering token for X: Unexpected response code: 500")]
    [InlineData("establish -name=x -peering-token=!", "Error establishing peering for x: Unexpected response code: 500")]
    public async Task A_mistake_is_named(string words, string error)
    {
        (int code, _, string text) = await both.West.RunAsync(["peering", .. words.Split(' ')]);

        Assert.Equal(1, code);
        Assert.StartsWith(error, text, StringComparison.Ordinal);
    }
}
