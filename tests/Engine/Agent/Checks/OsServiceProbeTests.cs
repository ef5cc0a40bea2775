using Praetor.Runtime.Agent.Checks;
using Praetor.Runtime.Agent.Checks.Probes;

namespace Praetor.Tests.Agent.Checks;

public sealed class OsServiceProbeTests
{
    [Theory]
    [InlineData(4, "passing", "Service \"w\" is healthy")]
    [InlineData(1, "critical", "service status: Stopped - OS Service unhealthy")]
    [InlineData(7, "critical", "service status: Paused - OS Service unhealthy")]
    [InlineData(2, "warning", "service status: StartPending")]
    [InlineData(0, "warning", "service status: Unknown")]
    public void The_state_of_the_service_decides(int state, string status, string output) =>
        Assert.Equal(new CheckResult(status, output), OsServiceProbe.ResultOf("w", state));
}
