using Praetor.Api.Integrations.CloudJoin;
using Praetor.Tests.Config;

namespace Praetor.Tests.Integrations.CloudJoin;

public class CloudJoinLineTests
{
    [Theory]
    [InlineData("provider=aws tag_value=consul", "consul")]
    [InlineData("tag_value=consul  provider=aws ", "consul")]
    [InlineData("""provider=aws tag_value="my \"own\" \\ servers" x=y""", "my \"own\" \\ servers")]
    [InlineData("provider=aws tag_value='a+b/c=' x=y", "a+b/c=")]
    [InlineData("provider=aws tag_value=a=b\\c", "a=b\\c")]
    [InlineData("provider=aws tag_value=", "")]
    [InlineData("provider=aws tag_value=\"\"", "")]
    public void Values_are_words_or_quoted(string text, string expected)
    {
        Assert.True(CloudJoinLine.TryParse(text, out CloudJoinLine? line, out _));
        Assert.Equal(expected, line.Get("tag_value"));
        Assert.Equal("provider=aws", line.ToString());
    }

    [Theory]
    [InlineData("label_key=a label_value=b", false)]
    [InlineData("tag_value=a TOPSECRET=", true)]
    public void A_key_that_the_provider_does_not_read_is_warned_of_without_its_name(string keys, bool isWarned)
    {
        string warnings = ConfigHarness.Warnings($$"""{"retry_join":["provider=gce {{keys}}"]}""");

        Assert.Equal(isWarned, warnings.Contains("provider=gce has a key that has no effect; it reads", StringComparison.Ordinal));
        Assert.DoesNotContain("TOPSECRET", warnings, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("aliyun")]
    [InlineData("digitalocean")]
    [InlineData("hcp")]
    [InlineData("linode")]
    [InlineData("mdns")]
    [InlineData("os")]
    [InlineData("packet")]
    [InlineData("scaleway")]
    [InlineData("softlayer")]
    [InlineData("tencentcloud")]
    [InlineData("triton")]
    [InlineData("vsphere")]
    public void Other_providers_are_named_in_a_warning_when_the_configuration_is_read(string provider)
    {
        foreach (string key in new[] { "retry_join", "retry_join_wan", "start_join" })
        {
            string warning = ConfigHarness.Warnings(
                $$"""{"server":true,"{{key}}":["10.0.0.1","provider={{provider}} api_token=TOPSECRET"]}""");
            string expected = $"cloud auto-join with provider={provider} is not supported; supported are aws, azure, gce, k8s, srv";
            Assert.Contains(expected, warning, StringComparison.Ordinal);
            Assert.DoesNotContain("TOPSECRET", warning, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("provider=aws secret_access_key=\\\"TOPSECRET", "the value of secret_access_key has no closing quote")]
    [InlineData("provider=aws TOPSECRET", "cloud auto-join needs the form")]
    [InlineData("provider=aws a=TOPSECRET a=TOPSECRET", "a is given twice")]
    [InlineData("provider=TOPSECRET/x", "provider=... is not supported")]
    [InlineData("secret=TOPSECRETprovider=aws", "provider=... is not supported")]
    public void A_line_that_cannot_be_read_is_warned_of_without_its_values(string entry, string expected)
    {
        string warning = ConfigHarness.Warnings($$"""{"retry_join":["{{entry}}"]}""");
        Assert.Contains(expected, warning, StringComparison.Ordinal);
        Assert.DoesNotContain("TOPSECRET", warning, StringComparison.Ordinal);
    }
}
