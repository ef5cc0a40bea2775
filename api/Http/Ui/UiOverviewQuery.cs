using Praetor.Api.Http.Reads;
using Praetor.Core.Acl;
using Praetor.Core.Json;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.Rows;

namespace Praetor.Api.Http.Ui;

/// <summary>internal/ui/catalog-overview: how many of everything are in which health. It reads only the checks that do not pass.</summary>
internal sealed class UiOverviewQuery : UiRead
{
    /// <summary>A name's place in the order.</summary>
    private const int NameBytes = 16;

    /// <summary>Operators see the numbers of all there is. The refusal names no accessor, as Consul's.</summary>
    public override ValueTask<StateRoot> VisibleAsync(StateRoot root, ApiRequest request)
    {
        var right = new AclRight(AclResource.Operator, AclLevel.Read);
        return request.Caller.Authorizer.Allows(right)
            ? new ValueTask<StateRoot>(root)
            : throw new PermissionDeniedException(request.Caller with { AccessorId = "" }, right);
    }

    public override long PassBytes(StateRoot root) => (long)NameBytes * root.Catalog.ServiceNameCount;

    public override RowList Rows(StateRoot root)
    {
        CatalogTables catalog = root.Catalog;
        var nodes = new HealthCounts("", catalog.NodeCount);
        Dictionary<string, HealthCounts> checks = catalog.CountChecksByName().ToDictionary(
            static pair => pair.Key, static pair => new HealthCounts(pair.Key, pair.Value), StringComparer.Ordinal);
        var troubled = new Dictionary<string, HealthCounts>(StringComparer.Ordinal);
        foreach (List<CheckRecord> failing in catalog.FailingChecksByNode())
        {
            failing.ForEach(check => checks[check.Name].Count([check]));
            nodes.Count(failing.Where(static check => check.ServiceId.Length == 0));
            foreach (ServiceRecord instance in catalog.InstancesWith(failing))
            {
                string name = catalog.NameOfService(instance.Name) ?? instance.Name;
                (troubled[name] = CountsOf(name)).Count(
                    catalog.ChecksOfInstance(instance.Node, "").Concat(catalog.ChecksOfInstance(instance.Node, instance.Id)));
            }
        }

        string[] names = [.. catalog.ServiceNames()];
        Array.Sort(names, StringComparer.Ordinal);
        var rows = RowList.Of(names, (json, name) => CountsOf(name).Write(json));
        rows.Open = json =>
        {
            json.BeginObject();
            json.Name("Nodes"u8);
            Write(json, [nodes]);
            json.Name("Services"u8);
            json.BeginArray();
        };
        rows.Close = json =>
        {
            json.EndArray();
            json.Name("Checks"u8);
            Write(json, checks.Values);
            json.EndObject();
        };
        return rows;

        HealthCounts CountsOf(string name) =>
            troubled.GetValueOrDefault(name) ?? new HealthCounts(name, catalog.Variants(name).Sum(static variant => variant.Count));
    }

    private static void Write(GoJsonWriter json, IEnumerable<HealthCounts> all) =>
        json.List(all.OrderBy(static each => each.Name, StringComparer.Ordinal), static (json, counts) => counts.Write(json));

    /// <summary>Things by the worst of their checks. What is not counted passes.</summary>
    private sealed class HealthCounts(string name, int total)
    {
        private int _warning;
        private int _critical;

        public string Name => name;

        public void Count(IEnumerable<CheckRecord> checks)
        {
            string worst = ServiceSummary.Worst(checks);
            _warning += worst == CheckStatus.Warning ? 1 : 0;
            _critical += worst == CheckStatus.Critical ? 1 : 0;
        }

        public void Write(GoJsonWriter json)
        {
            json.BeginObject();
            json.MemberIfNotEmpty("Name"u8, name);
            json.Member("Total"u8, total);
            json.Member("Passing"u8, total - _warning - _critical);
            json.Member("Warning"u8, _warning);
            json.Member("Critical"u8, _critical);
            json.EndObject();
        }
    }
}
