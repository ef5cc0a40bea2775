using Praetor.Tests.Host.Acl;

namespace Praetor.Tests.Host.Mesh;

/// <summary>The visibility of secrets in the settings of the certificate authority (mesh 1.3).</summary>
public sealed class AuthoritySecretTests
{
    private const string Configuration = "/v1/connect/ca/configuration";
    private const string Written = """{"Token":"t","auth_method":{"params":{"secret_id":"s"}}}""";

    [Theory]
    [InlineData("{}", """{"Token":"hidden","auth_method":{"params":{"secret_id":"hidden"}}}""")]
    [InlineData("""{"connect": {"reveal_ca_secrets": true}}""", Written)]
    public async Task An_operator_who_may_write_reads_them_only_if_the_servers_reveal_them(string settings, string shown)
    {
        await using GuardedAgent agent = await GuardedAgent.StartAsync(settings);
        await agent.StoreAsync("PUT", Configuration, $$"""{"Provider":"consul","Config":{{Written}} }""");
        (string writer, string reader) = (await agent.TokenAsync("operator = \"write\""), await agent.TokenAsync("operator = \"read\""));

        Assert.Contains($"\"Config\":{shown},", (await agent.SendAsync(writer, "GET", Configuration)).Body, StringComparison.Ordinal);
        Assert.Equal(403, (await agent.SendAsync(reader, "GET", Configuration)).Status);
    }
}
