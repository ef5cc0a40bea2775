using System.Text.Json;
using Praetor.Api.Integrations.Kubernetes;
using Praetor.Core.Mesh.Plans.Pods;
using Praetor.Core.State.Catalog;

namespace Praetor.Tests.Integrations.Kubernetes;

/// <summary>The routes that the sync writes, and their order (kubernetes 6.4). The generator judges where they lead.</summary>
public class RoutesTests
{
    private const string Transparent = """ "initContainers": [{"name": "praetor-redirect"}], """;
    private const string OfPod = "10.0.0.1 pod web--shop", OfAccount = "10.96.0.5:80 account web--shop";
    private const string OfService = "10.96.0.5:80 service shop/web:80";

    private readonly SyncModel _model = new(new() { HasMesh = true });
    private readonly SortedDictionary<string, ServiceRecord> _catalog = new(StringComparer.Ordinal);

    public RoutesTests() => _model.Hold([], []);

    private static ServiceRecord OldSidecar => new()
    {
        Kind = ServiceKinds.ConnectProxy,
        Id = "web--shop-sidecar-proxy.p1",
        Name = "web--shop-sidecar-proxy",
        Meta = SyncedInstance.MetaOf(""),
    };

    [Fact]
    public void A_Service_whose_endpoints_all_have_sidecars_is_left_to_Kubernetes()
    {
        Begin();

        Assert.Equal([OfPod, OfAccount, OfService, RouteTexts.Complete], Routes());
    }

    [Fact]
    public void A_joining_pod_makes_callers_choose_before_it_has_an_address()
    {
        Begin(Kube.Pod(spec: Transparent, status: ""), Endpoint("10.0.0.9", "plain"));

        Assert.Equal([OfAccount, "10.96.0.5:80 endpoint 10.0.0.9 8080", RouteTexts.Complete], Routes());
    }

    [Fact]
    public void A_slice_that_is_ahead_of_the_pods_does_not_make_a_Service_mixed()
    {
        Begin(Kube.Pod(spec: Transparent, metadata: """ "uid": "u1", """, status: ""));

        Assert.Equal([OfAccount, OfService, RouteTexts.Complete], Routes());
    }

    [Fact]
    public void A_pod_that_is_gone_before_its_endpoint_is_not_called_in_plain_text()
    {
        string second = Kube.Pod(spec: Transparent, metadata: """ "uid": "u2", """).Replace("p1", "p2").Replace("10.0.0.1", "10.0.0.2");
        Begin(endpoints: $"{Endpoint("10.0.0.1", "u1")}, {Endpoint("10.0.0.2", "u2")}");
        _model.Take(KubePod.Read(JsonElement.Parse(second)), isGone: false);
        Write();

        _model.Take(KubePod.Read(JsonElement.Parse(second)), isGone: true);

        Assert.Equal([OfPod, OfAccount, OfService, RouteTexts.Complete], Routes());
    }

    [Theory]
    [InlineData(""" "args": ["-exclude-inbound-port=8080"] """)]
    [InlineData(""" "command": ["praetor", "--exclude-inbound-port", "8080:8080", "-exclude-inbound-port=20100"] """)]
    public void An_excluded_port_is_read_from_the_command_of_the_redirection(string words)
    {
        Begin(Kube.Pod(spec: $$""" "initContainers": [{"name": "praetor-redirect", {{words}} }], """, metadata: """ "uid": "u1", """));

        Assert.Equal(["10.0.0.1 open 8080 8080", "10.96.0.5:80 endpoint 10.0.0.1 8080"], Routes().Where(each => each.Contains("8080")));
        Assert.Equal("8080", _catalog[OldSidecar.Id].Meta![PodTags.OpenPortsKey]);
    }

    [Fact]
    public void Callers_of_a_mesh_that_routed_by_accounts_get_routes_only_after_all_pods_are_prepared()
    {
        _model.Hold([OldSidecar], []);
        Begin();

        List<string> written = Write();

        Assert.Contains(OldSidecar.Id, written);
        Assert.Equal(RouteTexts.Complete, written[^1]);
    }

    [Fact]
    public void A_new_mesh_has_routes_before_any_pod_can_start()
    {
        Begin();

        List<string> written = Write();

        Assert.True(written.IndexOf(RouteTexts.Complete) < written.IndexOf(OldSidecar.Id));
    }

    [Fact]
    public void When_the_mesh_is_switched_off_callers_leave_the_routes_first()
    {
        Begin();
        Write();
        var back = new SyncModel(new());

        back.Hold([.. _catalog.Values], []);

        SyncChange first = Assert.Single(back.NextChanges(42));
        Assert.Equal((SyncStep.Delete, RouteTexts.Complete), (first.Step, first.Instance.Service.Id));
    }

    [Fact]
    public void A_new_writer_keeps_the_routes_of_nodes_until_it_has_their_list()
    {
        string route = RouteTexts.Node("192.0.2.1");
        _catalog[route] = new() { Id = route, Name = RouteTexts.Service, Meta = SyncedInstance.MetaOf("") };
        _model.Hold([.. _catalog.Values], []);
        Assert.Contains(route, Routes());

        _model.Take([]);

        Assert.DoesNotContain(route, Routes());
    }

    [Fact]
    public void Refused_routes_are_a_problem_and_hold_up_no_entry()
    {
        Begin();
        _model.Refused(_model.NextChanges(42)[0].Name, "Permission denied");

        Assert.Contains(OldSidecar.Id, Write());
        Assert.Contains(RouteTexts.Service, Assert.Single(_model.Problems()));
        _model.MarkRefused();
        Assert.Contains(OfPod, Routes());
    }

    [Fact]
    public void No_annotation_writes_a_route_or_a_tag_of_the_mesh()
    {
        Begin(Kube.Pod($"service-tags={PodTags.Localhost}", spec: Transparent));
        _model.Take(KubeService.Read(JsonElement.Parse(Kube.Service("db", annotation: $"name={RouteTexts.Service}"))), isGone: false);
        Write();

        Assert.DoesNotContain(PodTags.Localhost, _catalog[OldSidecar.Id].Tags!);
        Assert.Contains(_model.Problems(), problem => problem.Contains("service-name is no name"));
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("192.0.2.1", true)]
    [InlineData("10.96.0.9", false)]
    public void A_host_port_has_a_route_only_at_the_address_of_its_node(string address, bool hasRoute)
    {
        Begin(Kube.Pod(spec: Transparent, status: """ "podIP": "10.0.0.1", "hostIP": "192.0.2.1" """)
            .Replace("9090", $"9090, \"hostPort\": 90, \"hostIP\": \"{address}\""));

        Assert.Equal(hasRoute ? ["claimed-192.0.2.1:90 account web--shop"] : [], Routes().Where(each => each.Contains(":90 ")));
    }

    [Theory]
    [InlineData("9090", "20000", "cannot start: a container declares the port 20000")]
    [InlineData("9090", "15001", "cannot start: a container declares the port 15001")]
    [InlineData("10.0.0.1", "fd00::1", "the Service shop/web are refused")]
    public void A_shape_that_cannot_be_served_is_a_problem(string usual, string odd, string problem)
    {
        Begin(Kube.Pod(spec: Transparent).Replace(usual, odd));

        Assert.Contains(problem, Assert.Single(_model.Problems()));
    }

    private static string Endpoint(string address, string uid) =>
        $$"""{"addresses": ["{{address}}"], "targetRef": {"kind": "Pod", "uid": "{{uid}}"} }""";

    /// <summary>Gives the model the Service web, a pod that it selects, and a slice.</summary>
    private void Begin(string? pod = null, string? endpoints = null)
    {
        _model.Take(KubeService.Read(JsonElement.Parse(Kube.Front("web"))), isGone: false);
        _model.Take(KubePod.Read(JsonElement.Parse(pod ?? Kube.Pod(spec: Transparent, metadata: """ "uid": "u1", """))), isGone: false);
        _model.Take(KubeSlice.Read(JsonElement.Parse($$"""
            {"metadata": {"namespace": "shop", "name": "a", "labels": {"kubernetes.io/service-name": "web"} },
             "ports": [{"port": 8080}], "endpoints": [{{endpoints ?? Endpoint("10.0.0.1", "u1")}}]}
            """)), isGone: false);
    }

    /// <summary>Writes all differences, and returns their IDs in order.</summary>
    private List<string> Write()
    {
        List<string> ids = [];
        while (_model.NextChanges(42) is [_, ..] changes)
        {
            foreach (SyncChange change in changes)
            {
                ServiceRecord service = change.Instance.Service;
                _model.Written(change);
                ids.Add(service.Id);
                _catalog[service.Id] = service;
                if (change.Step == SyncStep.Delete)
                    _catalog.Remove(service.Id);
            }
        }

        return ids;
    }

    private string[] Routes()
    {
        Write();
        return [.. _catalog.Values.Where(each => each.Name == RouteTexts.Service).Select(each => each.Id)];
    }
}
