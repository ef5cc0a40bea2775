using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Config;
using Praetor.Api.Config.Sources;
using Praetor.Api.Hosting;
using Praetor.Api.Hosting.Doctor;
using Praetor.Api.Logging;
using Praetor.Core.Acl;
using Praetor.Core.Doctor;
using Praetor.Runtime.Outbound;
using Praetor.Tests.Dns;
using Praetor.Tests.Host;
using Praetor.Tests.Support;

namespace Praetor.Tests.Doctor;

/// <summary>The doctor names a silent resolver, a dead recursor and a blocked log, while they last.</summary>
public sealed class DeadTargetTests
{
    private const string Doctor = "/v1/operator/doctor";

    [Fact]
    public async Task A_server_names_the_client_agent_whose_recursor_is_dead_until_it_answers()
    {
        var repaired = new TaskCompletionSource();
        await using var recursor = new Upstream(request => repaired.Task.IsCompleted ? Upstream.Reply(request, 3) : null);
        await using AgentCluster cluster = await AgentCluster.StartAsync(
            1, 1, $$$"""{"recursors": ["{{{recursor.Address}}}"], "dns_config": {"recursor_timeout": "200ms"}}""");
        HostedAgent server = cluster.Agents[0], client = cluster.Agents[1];
        var dns = new IPEndPoint(IPAddress.Parse(client.Address), 8600);
        for (int i = 0; i < 3; i++)
            await DnsClient.AskAsync(dns, new DnsQuery("example.com"), "udp");

        const string Text = "A DNS recursor does not answer, or sends questions back";
        await server.UntilBodyAsync(Doctor, $"""["{client.Name}"],"Text":"{Text}: `praetor doctor` at""");
        Reply own = await client.UntilBodyAsync(Doctor, $"{Text}: {recursor.Address}.");
        Assert.DoesNotContain("at that agent shows which", own.Body, StringComparison.Ordinal);

        repaired.SetResult();
        await server.UntilAsync(async () =>
        {
            await DnsClient.AskAsync(dns, new DnsQuery("example.com"), "udp");
            return !(await server.GetAsync(Doctor)).Body.Contains("recursor", StringComparison.Ordinal);
        }, "the finding ends");
    }

    [Theory]
    [InlineData(true, "\"db\"")]
    [InlineData(false, "agent:read and service:read on all services show which")]
    public void A_hung_Docker_check_is_a_symptom_and_its_id_needs_rights(bool hasRights, string detail)
    {
        ConfigLoad load = ConfigLoader.Load(new ConfigInput { DevMode = true }, new HostFacts("h", () => []));
        var setup = new AgentSetup(load.Config!, NullLoggerFactory.Instance, new ManualTime(), () => load, static _ => { });
        var context = new AgentContext(setup) { OverdueChecks = static () => ["db"] };

        IEnumerable<Symptom> found = DeadTargets.Own(context, "n1", (hasRights ? Caller.Unrestricted : Caller.None).Authorizer);

        Assert.Equal([new Symptom(SymptomKind.OverdueCheck, "n1", detail)], found);
    }

    [Fact]
    public async Task A_server_names_its_blocked_output()
    {
        using var output = new StuckStream();
        using var log = new AgentLog([output], LogLevel.Information, json: false, TimeProvider.System);
        log.Start();
        await using AgentCluster cluster = await AgentCluster.StartAsync(1, log: log);

        await cluster.Agents[0].UntilBodyAsync(Doctor, "A destination of the log is blocked, and may lose lines: standard output.");
        output.Release();
    }

    [Theory]
    [InlineData(true, "for example \"db.example\"")]
    [InlineData(false, "agent:read and service:read on all services show which")]
    public async Task A_silent_resolver_is_a_symptom_and_its_name_needs_rights(bool hasRights, string detail)
    {
        var time = new ManualTime();
        var lookups = new NameLookups(TimeOut, static _ => false, 1, time);
        ConfigLoad load = ConfigLoader.Load(new ConfigInput { DevMode = true }, new HostFacts("h", () => []));
        var setup = new AgentSetup(load.Config!, NullLoggerFactory.Instance, time, () => load, static _ => { }) { Lookups = lookups };
        await Assert.ThrowsAsync<SocketException>(() => lookups.ResolveAsync("db.example", TestContext.Current.CancellationToken));

        Caller caller = hasRights ? Caller.Unrestricted : Caller.None;
        IEnumerable<Symptom> found = DeadTargets.Own(new AgentContext(setup), "n1", caller.Authorizer);

        Assert.Equal([new Symptom(SymptomKind.SilentResolver, "n1", detail)], found);

        IPAddress[] TimeOut(string name)
        {
            time.Advance(TimeSpan.FromSeconds(10));
            throw new SocketException((int)SocketError.TryAgain);
        }
    }
}
