using Praetor.Api.Shapes;
using Praetor.Core.Json;
using Praetor.Core.State.Catalog;
using Praetor.Core.Views;
using Praetor.Tests.State.Rows;
using static Praetor.Tests.State.Rows.CatalogModel;

namespace Praetor.Tests.ReadModel;

/// <summary>Draws questions, each with the search in the model's lists that answers it.</summary>
internal sealed class RandomQuestions(Random random, ModelToken[] tokens)
{
    private readonly RandomFilters _filters = new(random);

    public ModelQuestion Next()
    {
        (ModelToken token, string service) = (random.Any(tokens), _filters.AnyService());
        bool isInMesh = random.OneIn(4) && token.SeesService(service) && token.SeesService(service.ToLowerInvariant());
        return random.Next(20) switch
        {
            // DNS asks for the right to the spelling that was registered first, which the model does not know.
            < 6 => ByDns(token, service, isInMesh && token.SeesService(service.ToUpperInvariant())),
            < 13 => Instances(token, service, isInMesh, withChecks: !random.OneIn(3)),
            13 => ChecksOfService(token, service),
            < 16 => ChecksInState(token, random.Any("any", "any", "passing", "critical")),
            16 => ChecksOfNode(token, _filters.AnyNode()),
            17 => ManyServices(token),
            18 => ServiceNames(token),
            _ => Nodes(token),
        };
    }

    private static bool IsOf(ServiceRecord each, string service, bool isInMesh) =>
        Same(isInMesh ? each.MeshDestination : each.Name, service);

    private static bool HasTag(ServiceRecord each, string tag) => tag.Length == 0 || (each.Tags ?? []).Any(own => Same(own, tag));

    /// <summary>Rights apply first, so a row counts as hidden even if it is not wanted.</summary>
    private static bool WriteList<T>(
        GoJsonWriter json, IEnumerable<T> rows, Func<T, bool> isVisible, Func<T, bool> isWanted, Action<GoJsonWriter, T> write)
    {
        json.BeginArray();
        foreach (T row in rows.Where(isVisible).Where(isWanted))
            write(json, row);
        json.EndArray();
        return !rows.All(isVisible);
    }

    private DnsQuestion ByDns(ModelToken token, string service, bool isInMesh)
    {
        string tag = isInMesh ? "" : random.Any("", "", "x", "Y");
        string name = isInMesh ? $"{service}.connect"
            : tag.Length == 0 ? $"{service}.service"
            : random.Any($"{tag}.{service}.service", $"_{service}._{tag}.service");
        return new(token, $"{name}.consul", each => IsOf(each, service, isInMesh) && HasTag(each, tag))
        {
            Topic = isInMesh ? null : ViewTopic.Named(ViewKind.Service, service),
        };
    }

    private HttpQuestion Instances(ModelToken token, string service, bool isInMesh, bool withChecks)
    {
        Condition<ServiceInstance> wanted = Selection(withChecks, hasTags: !isInMesh);
        string target = $"{(withChecks ? "health" : "catalog")}/{(isInMesh ? "connect" : "service")}/{service}?stale{wanted.Text}";
        Action<GoJsonWriter, ServiceInstance> write =
            withChecks ? CatalogJson.CheckServiceNode : (json, each) => CatalogJson.ServiceNode(json, each.Node, each.Service);
        return new(token, target, Write) { Topic = ViewTopic.Named(isInMesh ? ViewKind.Endpoints : ViewKind.Service, service) };

        bool Write(CatalogModel model, GoJsonWriter json) =>
            WriteList(json, model.Instances(each => IsOf(each, service, isInMesh)), token.Sees, wanted.Holds, write);
    }

    private HttpQuestion ManyServices(ModelToken token)
    {
        Condition<ServiceInstance> wanted = Selection(withChecks: true, hasTags: true);
        string[] names = random.Any<string[]>([], ["web", "db"]);
        return new(token, $"health/services?stale{string.Concat(names.Select(name => $"&service={name}"))}{wanted.Text}", (model, json) =>
        {
            IEnumerable<ServiceInstance> rows = model.Instances(each => names.Length == 0 || names.Any(name => Same(name, each.Name)))
                .OrderBy(each => each.Service.Name, StringComparer.OrdinalIgnoreCase);
            return WriteList(json, rows, token.Sees, wanted.Holds, CatalogJson.CheckServiceNode);
        });
    }

    private HttpQuestion ServiceNames(ModelToken token)
    {
        Condition<ServiceInstance> wanted = Selection(withChecks: false, hasTags: false);
        bool isFiltered = wanted.Text.Length > 0;
        return new(token, $"catalog/services?stale{wanted.Text}", Write) { Topic = isFiltered ? null : new(ViewKind.ServiceTags, "") };

        bool Sees(ServiceInstance each) => token.Sees(each) && token.SeesNode(each.Node.Name);

        bool Write(CatalogModel model, GoJsonWriter json)
        {
            ServiceInstance[] all = model.Instances(_ => true);
            ILookup<string, ServiceInstance> byName = all.Where(Sees).Where(wanted.Holds).ToLookup(each => each.Service.Name);
            json.BeginObject();
            foreach (IGrouping<string, ServiceInstance> named in byName.OrderBy(each => each.Key, StringComparer.Ordinal))
            {
                json.Name(named.Key);
                json.StringList(named.SelectMany(each => each.Service.Tags ?? []).Distinct().ToList());
            }

            json.EndObject();
            return !all.All(Sees);
        }
    }

    private HttpQuestion Nodes(ModelToken token)
    {
        Condition<NodeRecord> wanted = _filters.OfNodes();
        return new(token, $"catalog/nodes?stale{wanted.Text}", Write) { Topic = wanted.Text.Length > 0 ? null : new(ViewKind.Nodes, "") };

        bool Write(CatalogModel model, GoJsonWriter json) =>
            WriteList(json, model.Nodes, node => token.SeesNode(node.Name), wanted.Holds, CatalogJson.Node);
    }

    /// <summary>A hidden instance is reported, too, even without a check.</summary>
    private HttpQuestion ChecksOfService(ModelToken token, string service) => Checks(
        token, $"checks/{service}", check => Same(check.ServiceName, service), ViewTopic.Named(ViewKind.Service, service),
        model => !model.Instances(each => Same(each.Name, service)).All(token.Sees));

    private HttpQuestion ChecksInState(ModelToken token, string state) =>
        Checks(token, $"state/{state}", check => state == "any" || Same(check.Status, state), topic: null);

    private HttpQuestion ChecksOfNode(ModelToken token, string node) =>
        Checks(token, $"node/{Uri.EscapeDataString(node)}", check => Same(check.Node, node), ViewTopic.Named(ViewKind.NodeChecks, node));

    private HttpQuestion Checks(
        ModelToken token, string path, Func<CheckRecord, bool> isListed, ViewTopic? topic, Predicate<CatalogModel>? hidesMore = null)
    {
        Condition<CheckRecord> wanted = _filters.OfChecks();
        return new(token, $"health/{path}?stale{wanted.Text}", Write) { Topic = topic };

        bool Write(CatalogModel model, GoJsonWriter json) =>
            WriteList(json, model.Checks.Where(isListed), token.Sees, wanted.Holds, CatalogJson.HealthCheck)
            || hidesMore?.Invoke(model) == true;
    }

    private Condition<ServiceInstance> Selection(bool withChecks, bool hasTags)
    {
        List<Condition<ServiceInstance>> all = [withChecks ? _filters.OfHealth() : _filters.OfCatalog()];
        if (withChecks && random.OneIn(3))
            all.Add(new("&passing", each => each.AllPassing));
        if (hasTags && random.OneIn(5))
            all.Add(new("&tag=x", each => HasTag(each.Service, "x")));
        if (random.OneIn(6))
            all.Add(new("&node-meta=rack:a", each => each.Node.Meta?["rack"] == "a"));
        return new(string.Concat(all.Select(part => part.Text)), each => all.TrueForAll(part => part.Holds(each)));
    }
}
