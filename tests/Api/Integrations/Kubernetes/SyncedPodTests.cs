using System.Text.Json;
using Praetor.Api.Integrations.Kubernetes;
using Praetor.Core.Mesh.Plans.Pods;
using Praetor.Core.State.Catalog;

namespace Praetor.Tests.Integrations.Kubernetes;

/// <summary>What the sync writes for a pod with a sidecar (kubernetes 6).</summary>
public class SyncedPodTests
{
    [Fact]
    public void A_pod_has_the_name_of_its_account_and_namespace_and_the_address_and_port_of_its_Service()
    {
        ServiceRecord sidecar = SidecarOf(Kube.Pod(), Kube.Front("shop-front")).Service;

        Assert.Equal("web--shop-sidecar-proxy.p1 10.0.0.1:20000", $"{sidecar.Id} {sidecar.Address}:{sidecar.Port}");
        Assert.Equal(("web--shop", 8080), (sidecar.Proxy!.DestinationServiceName, sidecar.Proxy.LocalServicePort));
        Assert.Equal("10.96.0.5", sidecar.TaggedAddresses!["virtual"].Address);
        Assert.DoesNotContain(SyncedPod.NoteKey, sidecar.Meta!.Keys);
    }

    [Fact]
    public void No_two_accounts_share_a_name_or_the_right_to_one()
    {
        string[] words = ["a", "a-a", "a--a", "a-a-a", "a--a-a", "a-sidecar-proxy"];

        List<string> names = [.. from account in words
                                 from space in words
                                 where PodIdentity.Fault(account, space) is null
                                 from ending in (string[])["", PodIdentity.ProxySuffix]
                                 select PodIdentity.Of(account, space) + ending];

        Assert.Equal(36, names.Distinct().Count());
        Assert.Equal(36, names.Count);
    }

    [Theory]
    [InlineData("web", "a--b")]
    [InlineData("web", "shop-sidecar-proxy")]
    [InlineData("web.v2", "shop")]
    [InlineData("a-name-that-leaves-no-room-for-its-namespace-in-one-label-of-dns", "shop")]
    public void An_account_without_a_name_in_the_mesh_gets_no_entry(string account, string space)
    {
        SyncModel model = Model(Kube.Pod(account: account, space: space));

        Assert.Empty(Write(model));
        Assert.Contains("cannot start", Assert.Single(model.Problems()));
    }

    [Theory]
    [InlineData("", """ "conditions": [{"type": "Ready", "status": "True"}] """)]
    [InlineData("", """ "podIP": "10.0.0.1", "conditions": [{"type": "Ready", "status": "False"}] """)]
    [InlineData(""" "deletionTimestamp": "t", """, """ "podIP": "10.0.0.1", "conditions": [{"type": "Ready", "status": "True"}] """)]
    public void A_pod_that_starts_fails_or_ends_has_a_critical_entry(string metadata, string status) =>
        Assert.Equal(CheckStatus.Critical, SidecarOf(Kube.Pod(metadata: metadata, status: status)).Status);

    [Theory]
    [InlineData("connect-inject=yes")]
    [InlineData("transparent-proxy=off")]
    [InlineData("transparent-proxy=true")]
    [InlineData("connect-service=db--shop")]
    [InlineData("connect-service=web,admin")]
    [InlineData("connect-service-port=grpc")]
    [InlineData("connect-service-upstreams=db")]
    [InlineData("connect-service-upstreams=db:1,api:1")]
    [InlineData("connect-service-upstreams=db:70000")]
    [InlineData("connect-service-upstreams=db.svc.x.ns:1")]
    [InlineData("service-weight=0")]
    [InlineData("service-meta-external-k8s-owner=other")]
    public void A_bad_annotation_keeps_the_entry_critical_and_tells_the_sidecar(string annotation)
    {
        SyncedInstance sidecar = SidecarOf(Kube.Pod(annotation));

        Assert.Equal((CheckStatus.Critical, "web--shop"), (sidecar.Status, sidecar.Service.Proxy!.DestinationServiceName));
        Assert.Contains($"consul.hashicorp.com/{annotation.Split('=')[0]} ", sidecar.Service.Meta![SyncedPod.FaultKey]);
    }

    [Theory]
    [InlineData("db:1", "service db 1  ")]
    [InlineData(" db:1:dc2 ,", "service db 1 dc2 ")]
    [InlineData("db.svc:1", "service db 1  ")]
    [InlineData("db.svc.dc2.dc:1", "service db 1 dc2 ")]
    [InlineData("db.svc.east.peer:1", "service db 1  east")]
    [InlineData("prepared_query:near:1", "prepared_query near 1  ")]
    public void Upstreams_have_the_forms_of_HashiCorps_injector(string text, string expected)
    {
        ServiceUpstream to = Assert.Single(SidecarOf(Kube.Pod($"connect-service-upstreams={text}")).Service.Proxy!.Upstreams!);

        Assert.Equal(expected, $"{to.DestinationType} {to.DestinationName} {to.LocalBindPort} {to.Datacenter} {to.DestinationPeer}");
    }

    [Theory]
    [InlineData("", "direct")]
    [InlineData(""" "initContainers": [{"name": "praetor-redirect"}], """, "transparent")]
    public void The_containers_decide_the_mode_and_no_annotation(string spec, string mode) =>
        Assert.Equal(mode, SidecarOf(Kube.Pod("transparent-proxy=false", spec: spec)).Service.Proxy!.Mode);

    [Theory]
    [InlineData("connect-inject=true", "10.96.0.2")]
    [InlineData("kubernetes-service=admin", "10.96.0.1")]
    [InlineData("kubernetes-service=none", null)]
    public void One_of_two_Services_has_the_main_port(string annotation, string? address)
    {
        SyncedInstance sidecar = SidecarOf(Kube.Pod(annotation), Kube.Front("admin", "10.96.0.1"), Kube.Front("web", "10.96.0.2"));

        Assert.Equal((CheckStatus.Passing, address), (sidecar.Status, sidecar.Service.TaggedAddresses?["virtual"].Address));
    }

    [Fact]
    public void An_annotation_without_effect_gets_a_note() => Assert.Contains(
        "consul.hashicorp.com/enable-metrics has no effect", SidecarOf(Kube.Pod("enable-metrics=true")).Service.Meta![SyncedPod.NoteKey]);

    [Fact]
    public void A_transparent_pod_cannot_run_as_the_user_of_its_sidecar()
    {
        string pod = Kube.Pod(spec: """ "securityContext": {"runAsUser": 5995}, "initContainers": [{"name": "praetor-redirect"}], """);

        Assert.Contains("runs as 5995", SidecarOf(pod).Service.Meta![SyncedPod.FaultKey]);
    }

    [Fact]
    public void A_Service_of_another_namespace_does_not_lead_to_the_pod() =>
        Assert.Null(SidecarOf(Kube.Pod(space: "bank"), Kube.Front("web")).Service.TaggedAddresses);

    [Theory]
    [InlineData(false, "10.96.0.9")]
    [InlineData(true, null)]
    public void The_entry_follows_its_Service(bool isGone, string? address)
    {
        SyncModel model = Model(Kube.Pod(), Kube.Front("web"));
        Write(model);

        model.Take(KubeService.Read(JsonElement.Parse(Kube.Front("web", "10.96.0.9"))), isGone);

        ServiceRecord sidecar = Write(model).Single(change => change.Instance.Service.Proxy is not null).Instance.Service;
        Assert.Equal(address, sidecar.TaggedAddresses?["virtual"].Address);
    }

    [Fact]
    public void Another_writer_cannot_keep_a_pod_out_by_taking_its_id()
    {
        SyncModel model = Model(Kube.Pod());

        model.Hold([new() { Id = "web--shop-sidecar-proxy.p1", Name = "other--bank" }], []);

        Assert.Equal(["web--shop.p1", "web--shop-sidecar-proxy.p1"], Write(model).Select(change => change.Instance.Service.Id));
    }

    [Fact]
    public void A_pod_that_has_ended_loses_both_instances()
    {
        SyncModel model = Model(Kube.Pod());
        Write(model);

        model.Take(KubePod.Read(JsonElement.Parse(Kube.Pod())), isGone: true);

        Assert.Equal([SyncStep.Delete, SyncStep.Delete], Write(model).Select(change => change.Step));
    }

    private static SyncedInstance SidecarOf(string pod, params string[] services) =>
        Write(Model(pod, services)).Single(change => change.Instance.Service.Proxy is not null).Instance;

    /// <summary>Writes all changes, and returns those that are no routes.</summary>
    private static List<SyncChange> Write(SyncModel model)
    {
        List<SyncChange> written = [];
        while (model.NextChanges(9) is [_, ..] changes)
        {
            changes.ForEach(model.Written);
            written.AddRange(changes.Where(static change => change.Name != RouteTexts.Service));
        }

        return written;
    }

    private static SyncModel Model(string pod, params string[] services)
    {
        var model = new SyncModel(new() { HasMesh = true });
        model.Take(KubePod.Read(JsonElement.Parse(pod)), isGone: false);
        foreach (string service in services)
            model.Take(KubeService.Read(JsonElement.Parse(service)), isGone: false);
        return model;
    }
}
