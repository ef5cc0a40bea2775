using static Praetor.Tests.Migration.ClusterPair;

namespace Praetor.Tests.Migration;

/// <summary>Clients write at the target during and between runs of <c>migrate</c> (cli 12.1).</summary>
public sealed class TargetWriteTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_write_during_a_run_stays_and_ends_the_run(bool isRepeated)
    {
        await using ClusterPair pair = await StartAsync();
        await SendAsync(pair.Old, ManyKeys);
        if (isRepeated)
            await pair.ForwardAsync();
        await SendAsync(pair.Old, "PUT kv/late x");
        using var client = new Interloper(pair.New, "PUT kv/many/1 mine");

        Assert.Contains("not by migrate:\n  ~ key many/1 (Value)\n", await pair.ForwardAsync(1, client.Flag));

        Assert.Equal("mine", await SendAsync(pair.New, "GET kv/many/1?raw"));
        Assert.DoesNotContain("late", await SendAsync(pair.New, "GET kv/?keys"));
    }

    [Fact]
    public async Task A_run_tries_again_after_a_harmless_write()
    {
        await using ClusterPair pair = await StartAsync();
        await SendAsync(pair.Old, "PUT kv/a x");
        using var client = new Interloper(pair.New, "PUT kv/brief x\nDELETE kv/brief");

        await pair.ForwardAsync(0, client.Flag);

        Assert.Equal("x", await SendAsync(pair.New, "GET kv/a?raw"));
    }

    [Fact]
    public async Task Writes_during_a_run_back_stay_and_stop_the_next_run()
    {
        await using ClusterPair pair = await StartAsync();
        await SendAsync(pair.Old, ManyKeys);
        await pair.ForwardAsync();
        await SendAsync(pair.New, """PUT config {"Kind":"service-defaults","Name":"db","Protocol":"http"}""");
        using var client = new Interloper(pair.Old, """
            PUT kv/many/1 mine
            DELETE kv/many/2
            PUT config {"Kind":"service-defaults","Name":"db","Protocol":"grpc"}
            """);

        Assert.Matches("(?s)Refused by the target:.*service-defaults/db.*Not carried:.*many/1.*many/2", await MigrateAsync(pair.New, pair.Old, 2, "-back", client.Flag));

        Assert.Contains("not by migrate:\n  ~ key many/1 (Value)\n  + key many/2\n  ~ config-entry service-defaults/db (Protocol)\n", await pair.BackAsync(1));
    }

    [Fact]
    public async Task Deletions_and_addresses_at_the_target_stop_a_run_but_a_rename_at_the_source_does_not()
    {
        await using ClusterPair pair = await StartAsync();
        string policy = (await SendAsync(pair.Old, """
            PUT kv/a x
            PUT catalog/register {"Node":"db1","Address":"10.0.0.1"}
            PUT config {"Kind":"service-defaults","Name":"db"}
            PUT acl/policy {"Name":"before"}
            """)).Split('"')[3];
        await pair.ForwardAsync();
        await SendAsync(pair.Old, $$"""PUT acl/policy/{{policy}} {"Name":"after"}""");
        await SendAsync(pair.New, """
            DELETE kv/a
            PUT catalog/deregister {"Node":"db1"}
            PUT internal/service-virtual-ip {"Service":"db","ManualVIPs":["10.9.9.9"]}
            """);

        Assert.Contains("not by migrate:\n  + key a\n  + node db1\n  ~ virtual-ip db (ManualIPs)\nError", await pair.ForwardAsync(1));
    }
}
