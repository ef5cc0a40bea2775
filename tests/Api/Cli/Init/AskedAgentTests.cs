namespace Praetor.Tests.Cli.Init;

/// <summary>The evicted host gets no new token as the agent that the command asks (cli 13.2).</summary>
[Slow]
public sealed class AskedAgentTests
{
    [Fact]
    public async Task Evict_refuses_to_ask_the_evicted_host_at_its_address()
    {
        await using InitCluster cluster = await InitCluster.StartAsync();

        (int code, string printed) =
            await cluster.RunAsync("evict", "c1", "-out=out", $"-http-addr={cluster.Address(11)}:8500", cluster.Flags[1]);

        Assert.Equal(1, code);
        Assert.Contains("leads to c1, which must not get the token", printed, StringComparison.Ordinal);
    }
}
