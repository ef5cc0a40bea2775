using Praetor.Api.Cli.Commands.Init;

namespace Praetor.Tests.Cli.Init;

/// <summary>Edits of an operator's files.</summary>
public sealed class AgentFileTests
{
    private static readonly HostEdit s_agentToken = new() { Settings = { ["acl.tokens.agent"] = "\"new\"" } };

    [Theory]
    [InlineData("acl { tokens { agent = \"old\" } }")]
    [InlineData("acl = { tokens = { \"agent\" = \"old\", }, }")]
    [InlineData("acl \"tokens\" {\r\n\tagent=\"old\" // the agent's\r\n}")]
    [InlineData("/* agent = \"a\" */ # agent = \"\u00e4\"\nnode_meta { agent = \"b\" }\nacl { tokens { agent = \"old\" } }")]
    [InlineData("\u00ef\u00bb\u00bfnote = <<END\nagent = \"a\"\nEND\nacl { tokens { agent =\n\"old\" } }")]
    public void Only_the_value_of_the_key_changes(string text) =>
        Assert.Equal(text.Replace("old", "new", StringComparison.Ordinal), AgentFile.Set(text, "acl.tokens.agent", "\"new\""));

    [Fact]
    public void A_token_block_with_a_comment_is_read() => Assert.Equal("s", Assert.Single(AgentFile.Tokens(
        $"acl {{{NewCluster.Block(NewCluster.AgentToken("a", "s")).Replace("\"s\"", "\"s\" # note", StringComparison.Ordinal)} }}"))
            .Secret);

    [Fact]
    public void A_syntax_error_quotes_no_secret() => Assert.DoesNotContain(
        "secret", Assert.Throws<FormatException>(static () => AgentFile.Get("encrypt = secret", "encrypt")).Message,
            StringComparison.Ordinal);

    [Theory]
    [InlineData("a.json", """{"acl": {"tokens": {"agent": "old"}}}""")]
    [InlineData("a.hcl", "acl_agent_token = \"old\"")]
    public void What_cannot_be_edited_is_overridden_by_a_small_file(string name, string text)
    {
        HostFile written = Assert.Single(new HostFiles([new(name, text)]).Edited(s_agentToken));

        Assert.Equal((HostEdit.TokensFile, "new"), (written.Path, AgentFile.Get(written.Text, "acl.tokens.agent")));
    }

    [Fact]
    public void A_small_file_keeps_its_other_tokens() => Assert.Equal("d", AgentFile.Get(
        Assert.Single(new HostFiles([new(HostEdit.TokensFile, "acl { tokens { dns = \"d\" } }")]).Edited(s_agentToken)).Text,
            "acl.tokens.dns"));

    [Theory]
    [InlineData("/etc/ssl/certs/ca-certificates.crt")]
    [InlineData("/etc/consul.d/../shadow")]
    [InlineData("ca.pem")]
    public void No_file_outside_of_the_agent_s_directories_is_written(string path) => Assert.Throws<FormatException>(() =>
        new HostFiles([new("a.hcl", $"ca_file = \"{path}\"")]).OfTls(new HostEdit { Trusted = static text => text }));
}
