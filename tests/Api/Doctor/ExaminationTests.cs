using Praetor.Api.Http.Doctor;
using Praetor.Core.Acl;
using Praetor.Core.Doctor;
using Praetor.Core.Gossip;
using Praetor.Core.Ports;
using Praetor.Runtime.Agent;
using Praetor.Runtime.Cluster;
using Praetor.Tests.Cli;
using Praetor.Tests.Support;

namespace Praetor.Tests.Doctor;

/// <summary>Five servers and 1,000 client agents that exist only in gossip, at an address where nothing listens.</summary>
public sealed class ExaminationTests
{
    private readonly ManualTime _time = new();
    private readonly DoctorGauges _gauges = new();
    private readonly List<string> _called = [];
    private readonly List<Member> _members;

    public ExaminationTests()
    {
        string address = $"{Loopback.FreshNetwork()}.1";
        AgentOptions Of(string name) => new() { NodeName = name, NodeId = name, Address = address, Datacenter = "dc1" };
        _members =
        [
            .. Enumerable.Range(0, 1000).Select(i => OwnMember.Client(Of($"c{i:000}"), new ServerFacts())),
            .. Enumerable.Range(1, 5).Select(i => OwnMember.Lan(Of($"s{i}"), new ServerFacts { ClusterId = i == 5 ? "other" : "ours" })),
        ];
    }

    [Fact]
    public async Task Each_server_of_the_cluster_is_called_once_and_a_silent_one_costs_three_seconds()
    {
        Task<List<SeenAgent>> asking = Open().AskServersAsync("secret", TestContext.Current.CancellationToken);
        _time.Advance(TimeSpan.FromSeconds(3));
        List<SeenAgent> servers = await asking;

        Assert.Equal(["s1", "s2", "s3", "s4"], _called);
        Assert.Equal(["report", "refused", "no answer in time", "malformed", "foreign"], servers.Select(static server => server switch
        {
            { Report: not null } => "report",
            { IsForeign: true } => "foreign",
            { Name: "s4", Silence.Length: > 0 } => "malformed",
            _ => server.Silence,
        }));
    }

    [Fact]
    public async Task The_failed_servers_of_a_replaced_cluster_are_the_foreign_ones()
    {
        for (int i = 1000; i < 1004; i++)
            _members[i] = _members[i] with { Status = MemberStatus.Failed };

        Task<List<SeenAgent>> asking = Open().AskServersAsync("secret", TestContext.Current.CancellationToken);
        _time.Advance(TimeSpan.FromSeconds(3));

        Assert.Equal("s5", Assert.Single(await asking, static server => !server.IsForeign).Name);
    }

    [Fact]
    public async Task A_thousand_agents_cost_a_bounded_number_of_connections_and_few_findings()
    {
        List<SeenAgent> all = await Open().CompleteAsync([], Authorizer.Everything);
        List<Finding> found = Diagnosis.Of(all);

        Assert.Equal((1005, 5 + PortProbes.MaxOfRole), (all.Count, all.Count(static agent => agent.ClosedPort == 8301)));
        Assert.Equal(50, Assert.Single(found, static finding => finding.Topic == "acl").Nodes.Count);
        Assert.Single(found, static finding => finding.Topic == "ports");
    }

    [Fact]
    public async Task The_former_name_of_a_renamed_agent_is_no_agent()
    {
        _members.Add(_members[990] with { Name = "C990", Status = MemberStatus.Failed });

        Assert.Equal("c990", Assert.Single(await Open().CompleteAsync([], Authorizer.Everything), static seen => seen.Id == "c990").Name);
    }

    [Fact]
    public async Task Requests_share_a_round_of_ports_for_ten_seconds()
    {
        var ports = new PortProbes("c990", null, _gauges, _time);
        List<Member> first = await ports.ClosedAsync(_members);

        _time.Advance(TimeSpan.FromSeconds(9));
        Assert.Same(first, await ports.ClosedAsync(_members));
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.NotSame(first, await ports.ClosedAsync(_members));
    }

    [Fact]
    public void The_gauges_read_this_machine()
    {
        (long size, long free) = _gauges.Disk(Path.GetTempPath());

        Assert.InRange(free, 1, size);
        Assert.Equal((0, 0), _gauges.Disk(Path.Join(Path.GetTempPath(), Guid.NewGuid().ToString())));
        Assert.InRange(_gauges.Heap().Live, 0, _gauges.Heap().Limit);
    }

    [Theory]
    [InlineData("-skip=disk,nose", "Unknown topic \"nose\"")]
    [InlineData("-format=xml", "Invalid format \"xml\"")]
    [InlineData("-nonsense", "flag provided but not defined")]
    [InlineData("more", "Too many arguments")]
    [InlineData("-skip=disk", "Check that the agent runs")]
    public async Task The_command_exits_with_3_if_it_cannot_look(string word, string expected)
    {
        var console = new TestConsole(("CONSUL_HTTP_ADDR", $"{_members[0].Addr}:8500"));

        Assert.Equal(3, await console.RunAsync("doctor", word));
        Assert.Contains(expected, console.Error, StringComparison.Ordinal);
    }

    private Examination Open() => new("c990", () => _members, CallAsync, _ => new AgentFacts { Now = _time.GetUtcNow() },
        new PortProbes("c990", null, _gauges, _time), _gauges, _time);

    private async ValueTask<ReadOnlyMemory<byte>> CallAsync(ServerAddress to, byte[] token, CancellationToken cancellation)
    {
        _called.Add(to.Id);
        if (to.Id == "s3")
            await Task.Delay(Timeout.Infinite, cancellation);
        return to.Id switch
        {
            "s1" => new ServerReport("s1", 1, 1, [], []).Encode(),
            "s2" => throw new ServerErrorException("refused"),
            _ => new byte[] { 200 },
        };
    }
}
