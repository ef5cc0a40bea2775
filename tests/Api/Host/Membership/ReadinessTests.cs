using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Config;
using Praetor.Api.Config.Sources;
using Praetor.Api.Hosting;
using Praetor.Tests.Agent;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;

namespace Praetor.Tests.Host.Membership;

public class ReadinessTests
{
    [Fact]
    public async Task An_agent_that_reaches_no_member_is_ready_before_systemd_would_end_it()
    {
        using var data = new TemporaryDirectory();
        string network = Loopback.FreshNetwork();
        string settings = $"""data_dir = "{data.Path}", bind_addr = "{network}.1", client_addr = "", retry_join = ["{network}.2"]""";
        ConfigLoad load = ConfigLoader.Load(new ConfigInput { Fragments = [settings] }, HostFacts.OfThisMachine());
        var time = new ManualTime();
        bool isReady = false;
        AgentConfig config = load.Config! with { NodeId = Guid.NewGuid().ToString() };
        var setup = new AgentSetup(config, NullLoggerFactory.Instance, time, () => load, static _ => { }) { Joined = () => isReady = true };
        await using AgentHost agent = await AgentHost.StartAsync(setup, TestContext.Current.CancellationToken);
        await AgentHarness.UntilAsync(() => time.TimesLeft.Contains(TimeSpan.FromSeconds(45)), "the join has not begun");
        Assert.False(isReady);

        time.Advance(TimeSpan.FromSeconds(45));

        Assert.True(isReady);
    }
}
