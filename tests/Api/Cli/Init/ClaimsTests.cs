using System.Security.Cryptography.X509Certificates;
using Praetor.Api.Cli.Commands.Init;
using Praetor.Api.Hosting.Gossip;

namespace Praetor.Tests.Cli.Init;

/// <summary>A host gets no secret for what it only says of itself (cli 13.2).</summary>
public sealed class ClaimsTests
{
    [Fact]
    public void A_claim_that_is_copied_from_another_node_proves_nothing()
    {
        string secret = NewCluster.NewSecret();
        var used = new UsedSecrets("", $"{UsedSecrets.ClaimOf("s1", secret)},,,,,,t");

        Assert.Equal((UsedSecrets.MarkOf(secret), true, false), (used.Tokens["agent"], used.Holds("s1", secret), used.Holds("c1", secret)));
    }

    [Fact]
    public async Task A_client_with_a_block_for_the_management_token_does_not_get_it()
    {
        await using InitCluster cluster = await InitCluster.StartAsync();
        string file = ClusterDirectory.FileIn(cluster.PathOf(cluster.Address(11)));
        File.AppendAllText(file, $"\nacl {{ initial_tokens {{ name = \"management\" secret = \"{NewCluster.NewSecret()}\" }} }}\n");

        await cluster.RunAsync("rotate", "tokens", "-timeout=0s", $"-ssh={cluster.Ssh}");

        Assert.Equal(cluster.Files.Token(NewCluster.ClientsToken).Secret, cluster.AtClient("agent"));
        Assert.DoesNotContain(cluster.Files.Token("management").Secret, File.ReadAllText(file), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_client_with_the_certificate_of_a_server_gets_no_new_one()
    {
        await using InitCluster cluster = await InitCluster.StartAsync();
        using X509Certificate2 signer = cluster.Files.Signer()!;
        string ofServer = File.ReadAllText(Path.Join(cluster.Files.Servers[0].Folder, ClusterFiles.KeyPair));

        Assert.Throws<FormatException>(() => Repairs.PairFor(cluster.Files, "c1", signer, ofServer, TimeProvider.System));
    }
}
