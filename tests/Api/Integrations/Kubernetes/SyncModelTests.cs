using System.Text.Json;
using Praetor.Api.Integrations.Kubernetes;
using Praetor.Core.State.Catalog;

namespace Praetor.Tests.Integrations.Kubernetes;

/// <summary>What the sync writes (kubernetes 3.2).</summary>
public class SyncModelTests
{
    private static readonly KubeNode[] s_nodes = [new("n1", "", "192.0.2.1")];

    [Theory]
    [InlineData("ClusterIP", "", "web-shop 10.0.0.1:8080")]
    [InlineData("ClusterIP", "port=admin", "web-shop 10.0.0.1:9090")]
    [InlineData("ClusterIP", "port=1234", "web-shop 10.0.0.1:1234")]
    [InlineData("ClusterIP", "name= front ", "front 10.0.0.1:8080")]
    [InlineData("ClusterIP", "sync=false", "")]
    [InlineData("NodePort", "", "web-shop 192.0.2.1:30080")]
    [InlineData("NodePort", "port=admin", "web-shop 192.0.2.1:30090")]
    [InlineData("LoadBalancer", "", "web-shop lb.example.com:80")]
    [InlineData("ExternalName", "", "")]
    public void Type_and_annotations_decide_name_address_and_port(string type, string annotation, string expected) =>
        Assert.Equal(expected, Shown(Model(Kube.Service("web", type, annotation: annotation), Kube.Slice("web", "10.0.0.1"))));

    [Fact]
    public void External_addresses_replace_all_others() => Assert.Equal("web-shop 198.51.100.1:80",
        Shown(Model(Kube.Service("web", more: "\"externalIPs\": [\"198.51.100.1\"],"), Kube.Slice("web", "10.0.0.1"))));

    [Fact]
    public void A_denied_namespace_is_left_out_whatever_its_annotations_say() => Assert.Equal("", Shown(
        Model(Kube.Service("web", space: "kube-system", annotation: "sync=true"), Kube.Slice("web", "10.0.0.1", space: "kube-system"))));

    /// <summary>The digits are those of <c>printf web-shop-10.0.0.1 | sha1sum</c>.</summary>
    [Fact]
    public void An_instance_has_the_id_and_the_marks_that_programs_know()
    {
        SyncedInstance instance = Model(Kube.Service("web", annotation: @"tags=a, b\,c"), Kube.Slice("web", "10.0.0.1"))
            .NextChanges(1)[0].Instance;

        Assert.Equal(("web-shop-eb33e6c8b9a8", "shop/web-shop-eb33e6c8b9a8"), (instance.Service.Id, instance.CheckId));
        Assert.Equal(["k8s", "a", "b,c"], instance.Service.Tags!);
        Assert.Equal("kubernetes  shop 8080 9090 Pod pod n1", string.Join(' ', instance.Service.Meta!.Values));
    }

    [Theory]
    [InlineData("name=consul")]
    [InlineData("name= ")]
    [InlineData("sync=flase")]
    [InlineData("port=nowhere")]
    [InlineData("port=70000")]
    [InlineData("weight=-1")]
    [InlineData("meta-a.b=x")]
    [InlineData("meta-consul-x=x")]
    [InlineData("meta-external-source=other")]
    public void A_bad_annotation_is_reported_and_changes_nothing(string annotation)
    {
        SyncModel model = Written(Model(Kube.Service("web"), Kube.Slice("web", "10.0.0.1")));

        Take(model, Kube.Service("web", annotation: annotation));

        Assert.Empty(model.NextChanges(1));
        Assert.Contains($"shop/web: the annotation consul.hashicorp.com/service-{annotation.Split('=')[0]} ",
            Assert.Single(model.Problems()));
    }

    [Fact]
    public void A_second_service_with_a_name_is_reported_and_changes_no_instance_of_the_first()
    {
        SyncModel model = Written(Model(Kube.Service("web"), Kube.Slice("web", "10.0.0.1"), Kube.Slice("other", "10.0.0.1!")));
        void HasOnly(SyncStep step)
        {
            SyncChange change = Assert.Single(model.NextChanges(9));
            Assert.True(change.Step == step && change.Instance.Service.Id != SyncedInstance.IdOf("web-shop", "10.0.0.1"));
            model.Written(change);
        }

        Take(model, Kube.Service("other", annotation: "name=web-shop"));
        HasOnly(SyncStep.Set);
        Assert.Equal(["shop/other and shop/web share the name \"web-shop\", and its traffic"], model.Problems());

        Take(model, Kube.Service("other"), isGone: true);
        HasOnly(SyncStep.Delete);
    }

    [Fact]
    public void Services_that_all_ask_for_a_name_share_it_without_a_problem() =>
        Assert.Empty(Model(Kube.Service("blue", annotation: "name=web"), Kube.Service("green", annotation: "name=web")).Problems());

    [Fact]
    public void A_name_that_is_too_long_for_DNS_is_a_problem() =>
        Assert.Contains("too long for DNS", Assert.Single(Model(Kube.Service(new string('a', 59))).Problems()));

    [Theory]
    [InlineData("ClusterIP", "", "http=8080! admin=9090")]
    [InlineData("ClusterIP", "port=admin", "http=8080 admin=9090!")]
    [InlineData("ClusterIP", "port=9090", "http=8080 admin=9090!")]
    [InlineData("ClusterIP", "port=1234", "")]
    [InlineData("NodePort", "", "http=30080! admin=30090")]
    [InlineData("LoadBalancer", "", "http=80! admin=90")]
    public void Several_ports_are_named_with_their_numbers_at_the_address(string type, string annotation, string expected)
    {
        SyncModel model = Model(Kube.Service("web", type, annotation: annotation), Kube.Slice("web", "10.0.0.1"));

        ServicePort[] ports = model.NextChanges(1)[0].Instance.Service.Ports ?? [];

        Assert.Equal(expected, string.Join(' ', ports.Select(port => $"{port.Name}={port.Port}{(port.IsDefault ? "!" : "")}")));
    }

    [Theory]
    [InlineData("10.0.0.3 10.0.0.4")]
    [InlineData("10.0.0.1! 10.0.0.2! 10.0.0.3 10.0.0.4")]
    public void New_instances_pass_before_old_ones_are_withdrawn(string addresses)
    {
        SyncModel model = Written(Model(Kube.Service("web"), Kube.Slice("web", "10.0.0.1 10.0.0.2")));

        Take(model, Kube.Slice("web", addresses));

        Assert.Equal([false, false, true, true], model.NextChanges(9).Select(change => change.Withdraws));
    }

    [Fact]
    public void A_pod_that_is_no_longer_ready_costs_one_check()
    {
        SyncModel model = Written(Model(Kube.Service("web"), Kube.Slice("web", "10.0.0.1 10.0.0.2")));

        Take(model, Kube.Slice("web", "10.0.0.1! 10.0.0.2"));

        Assert.Equal([(SyncStep.Check, "critical")], model.NextChanges(9).Select(change => (change.Step, change.Instance.Status)));
    }

    [Fact]
    public void Instances_of_other_writers_stay()
    {
        SyncModel model = Model(Kube.Service("web"), Kube.Slice("web", "10.0.0.1"));

        model.Hold([
            new() { Id = "by-hand", Name = "web-shop" },
            new() { Id = "other-cluster", Name = "web-shop", Meta = SyncedInstance.MetaOf("other") },
            new() { Id = SyncedInstance.IdOf("web-shop", "10.0.0.1"), Name = "x" }], []);

        Assert.Empty(model.NextChanges(9));
        Assert.Contains("another writer has registered the ID", Assert.Single(model.Problems()));
    }

    [Theory]
    [InlineData(true, "k8s", 1)]
    [InlineData(true, "k8s-east", 0)]
    [InlineData(false, "k8s", 0)]
    public void An_instance_of_HashiCorps_sync_is_taken_over_only_with_our_tag(bool takesOver, string tag, int deletions)
    {
        var model = new SyncModel(new() { TakesOver = takesOver });
        Dictionary<string, string> meta = new() { ["external-source"] = "kubernetes" };

        model.Hold([new() { Id = "a", Name = "a", Tags = [tag], Meta = meta }], []);

        Assert.Equal(deletions, model.NextChanges(9).Count);
    }

    [Fact]
    public void Node_ports_stay_until_the_nodes_are_known()
    {
        string[] objects = [Kube.Service("web", "NodePort"), Kube.Slice("web", "10.0.0.1")];
        var model = new SyncModel(new());
        Array.ForEach(objects, each => Take(model, each));

        model.Hold([Model(objects).NextChanges(1)[0].Instance.Service], []);

        Assert.Empty(model.NextChanges(9));
    }

    /// <summary>Writers are replaced at random. No instance may be deleted that a writer with fresh lists would write.</summary>
    [Slow]
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void After_any_changes_the_catalog_has_what_a_fresh_start_would_write(int seed)
    {
        var random = new Random(seed);
        string Any(params string[] choices) => choices[random.Next(choices.Length)];
        Dictionary<string, string> objects = [];
        Dictionary<string, SyncedInstance> catalog = [];
        SyncModel model = Model();
        for (int step = 0; step < 1000; step++)
        {
            (string name, string space, string slice) = (Any("web", "db"), Any("shop", "bank"), Any("", "a", "b"));
            string item = slice.Length > 0 ? Kube.Slice(name, Any("", "10.0.0.1", "10.0.0.1! 10.0.0.2", "10.0.0.3"), slice, space)
                : Kube.Service(name, Any("ClusterIP", "NodePort", "LoadBalancer"), space,
                    Any("", "name=x", "name=X", "sync=false", "tags=t"));
            bool isGone = random.Next(4) == 0;
            objects[name + space + slice] = isGone ? "" : item;
            Take(model, item, isGone);
            SyncModel Fresh() => Model([.. objects.Values.Where(each => each.Length > 0)]);
            if (random.Next(10) == 0)
            {
                (model = Fresh()).Hold([.. catalog.Values.Select(each => each.Service)],
                    [.. catalog.Values.Where(each => each.CheckId.Length > 0).Select(CheckOf)]);
            }

            var wanted = Fresh().NextChanges(999).ToDictionary(change => change.Instance.Service.Id, change => change.Instance.Mark());
            foreach (SyncChange change in model.NextChanges(999))
            {
                model.Written(change);
                string id = change.Instance.Service.Id;
                if (change.Step == SyncStep.Delete)
                    Assert.True(catalog.Remove(id) && !wanted.ContainsKey(id));
                else
                    catalog[id] = change.Step == SyncStep.Check ? catalog[id] with { Status = change.Instance.Status } : change.Instance;
            }

            Assert.Equal(wanted, catalog.ToDictionary(each => each.Key, each => each.Value.Mark()));
        }
    }

    private static CheckRecord CheckOf(SyncedInstance of) =>
        new() { CheckId = of.CheckId, ServiceId = of.Service.Id, Type = SyncedInstance.CheckType, Status = of.Status };

    private static SyncModel Model(params string[] objects)
    {
        var model = new SyncModel(new());
        model.Take(s_nodes);
        Array.ForEach(objects, each => Take(model, each));
        return model;
    }

    private static void Take(SyncModel model, string json, bool isGone = false)
    {
        var item = JsonElement.Parse(json);
        if (item.TryGetProperty("spec", out _))
            model.Take(KubeService.Read(item), isGone);
        else
            model.Take(KubeSlice.Read(item), isGone);
    }

    private static SyncModel Written(SyncModel model)
    {
        model.NextChanges(999).ForEach(model.Written);
        return model;
    }

    private static string Shown(SyncModel model) => string.Join(", ",
        model.NextChanges(999).Select(change => $"{change.Name} {change.Instance.Service.Address}:{change.Instance.Service.Port}"));
}
