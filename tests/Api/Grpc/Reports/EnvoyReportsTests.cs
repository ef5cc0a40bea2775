using System.Text;
using Praetor.Api.Http.Mesh;
using Praetor.Api.ProxyConfig;
using Praetor.Core.Mesh.Xds;
using Praetor.Runtime;
using Praetor.Runtime.Datacenters;
using Praetor.Tests.Support;

namespace Praetor.Tests.Grpc.Reports;

/// <summary>When an agent reports its Envoys, and what (mesh 14).</summary>
public sealed class EnvoyReportsTests
{
    private readonly ManualTime _time = new();
    private readonly List<DatacenterRequest> _sent = [];
    private readonly FakeEnvoy _envoy = new();
    private readonly EnvoyReports _reports;
    private int _status = 200;

    public EnvoyReportsTests()
    {
        _reports = new EnvoyReports("a1", (request, _) =>
        {
            _sent.Add(request);
            return _status > 0 ? new(new DatacenterAnswer(_status, 0, default)) : throw new IOException("no server");
        }, _time);
        _reports.Add(_envoy);
    }

    private string Last => Encoding.UTF8.GetString(_sent[^1].Body.Span);

    [Fact]
    public async Task A_report_goes_with_the_token_of_its_stream_and_never_contains_it()
    {
        Assert.Equal(1, await LookAsync());
        Assert.Equal(("/v1/internal/mesh/envoy/web-proxy?node=n1", "secret-of-web"), (_sent[0].Target, _sent[0].Token));
        Assert.DoesNotContain("secret-of-web", Last, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_unchanged_Envoy_is_looked_at_and_reported_about_once_a_minute()
    {
        Assert.InRange(await LookAsync(300), 10, 13);
        Assert.Equal(_sent.Count, _envoy.Looks);
    }

    [Fact]
    public async Task A_change_is_reported_at_the_next_look_and_a_revision_without_one_is_not()
    {
        await LookAsync();
        _envoy.Revision++;
        Assert.Equal(0, await LookAsync());
        _envoy.Refuses("first").Refuses("second");
        Assert.Equal(1, await LookAsync(5));
        Assert.Contains("second", Last, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Pending_endpoints_are_followed_until_they_are_accepted()
    {
        _envoy.State = [new(XdsType.Endpoints, [], ["db"], [], [])];
        Assert.Equal(1, await LookAsync(3));
        _envoy.State = [new(XdsType.Endpoints, ["db"], [], [], [])];
        Assert.Equal(1, await LookAsync(3));
    }

    [Fact]
    public async Task A_stream_that_ends_before_any_look_is_reported_with_its_cause()
    {
        _envoy.EndCause = "broken override";
        Assert.Equal(1, await LookAsync(20));
        Assert.Contains("\"Connected\":false", Last, StringComparison.Ordinal);
        Assert.Contains("\"EndCause\":\"broken override\"", Last, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(403)]
    [InlineData(404)]
    [InlineData(409)]
    public async Task The_end_of_a_stream_is_repeated_for_new_leaders_until_one_refuses_it(int status)
    {
        _envoy.EndCause = "too old";
        Assert.InRange(await LookAsync(300), 10, 13);
        _status = 0;
        await LookAsync(100);
        _status = status;
        Assert.Equal(1, await LookAsync(300));
        Assert.Contains("too old", Last, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_proxy_is_connected_while_either_of_two_streams_is_open(bool olderEnds)
    {
        var newer = new FakeEnvoy();
        _reports.Add(newer);
        (olderEnds ? _envoy : newer).EndCause = "";
        Assert.Equal(1, await LookAsync(3));
        Assert.Contains("\"Connected\":true", Last, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(404)]
    [InlineData(0)]
    public async Task A_leader_that_takes_no_reports_is_asked_less_and_less_often(int status)
    {
        _status = status;
        Assert.InRange(await LookAsync(30), 5, 6);
        Assert.InRange(await LookAsync(300), 9, 14);
        _envoy.EndCause = "";
        Assert.InRange(await LookAsync(300), 0, 1);
    }

    [Fact]
    public void The_reports_of_5000_Envoys_with_20_upstreams_fit_into_the_room_of_one_token()
    {
        string[] services = [.. Enumerable.Range(0, 20).Select(static number => $"service-{number}")];
        string[] clusters = Array.ConvertAll(services, FakeEnvoy.ClusterOf);
        _envoy.State =
        [
            new(XdsType.Cluster, clusters, [], [], []),
            new(XdsType.Endpoints, clusters, [], [], []),
            new(XdsType.Listener, Array.ConvertAll(services, static service => $"{service}:127.0.0.1:10000"), [], [], []),
            new(XdsType.Route, services, [], [], []),
        ];
        var kept = new ProxyReports(EnvoyReportRules.Lifetime);
        var report = new ProxyReport("n1", "", "web", "token", _envoy.Report(), new Moment(DateTimeOffset.UnixEpoch, default));
        Assert.Equal(5000, Enumerable.Range(0, 5000).Count(id => kept.TryPut(report with { Id = $"web-proxy-{id}" })));
    }

    [Fact]
    public void The_report_of_an_Envoy_that_refuses_and_asks_without_end_is_bounded()
    {
        string[] names = [.. Enumerable.Range(0, 1000).Select(static number => $"{number}{new string('x', 1000)}.default.dc1")];
        XdsRefusal[] refused = Array.ConvertAll(names, static name => new XdsRefusal(name, name + name));
        _envoy.State = [.. Enum.GetValues<XdsType>().Select(type => new XdsStatus(type, names, names, refused, names))];
        _envoy.Problems = names;
        Assert.InRange(_envoy.Report().Length, 1, 160 * 1024);
    }

    /// <summary>Returns how many reports some looks send.</summary>
    private async Task<int> LookAsync(int looks = 1)
    {
        int before = _sent.Count;
        for (int look = 0; look < looks; look++)
        {
            _time.Advance(EnvoyReports.Look);
            await _reports.LookAsync(TestContext.Current.CancellationToken);
        }

        return _sent.Count - before;
    }
}
