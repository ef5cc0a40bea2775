using Praetor.Api.Http.Catalog;
using Praetor.Api.Http.Forwarding;
using Praetor.Api.Http.Reads;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.Http.Health;

/// <summary>
/// health/services: the instances of the named services, or of all, in one list (http-agent 6.1). With names, only a change of these services
/// wakes a waiting request.
/// </summary>
internal sealed class ManyServicesQuery(IReadOnlyList<string> names, InstanceForm form, InstanceSelection selection,
    string shareKey) : CatalogList
{
    /// <summary>A waiting request watches one topic for each name.</summary>
    public const int MaxNames = 256;

    private readonly string[] _names = [.. names.Select(static name => name.ToLowerInvariant()).Distinct().Order(StringComparer.Ordinal)];

    /// <summary>True to show WAN addresses. Such an answer is never shared.</summary>
    public bool IsForWan { get; init; }

    public override WatchTopic Topic => _names.Length == 0 ? WatchTopic.Table(WatchTable.Services) : TopicOf(_names[0]);

    public override bool Cacheable => true;

    public override string ShareKey => shareKey;

    public override IReadOnlyList<WatchTopic> FurtherTopics(StateRoot root) =>
        _names.Length == 0 ? [WatchTopic.Table(WatchTable.Nodes), WatchTopic.Table(WatchTable.Checks)] : Array.ConvertAll(_names[1..], TopicOf);

    public override long IndexOf(StateRoot root)
    {
        CatalogTables catalog = root.Catalog;
        return _names.Length == 0 ? Math.Max(catalog.ServicesIndex, Math.Max(catalog.NodesIndex, catalog.ChecksIndex)) : _names.Max(name => catalog.Service(name).Index);
    }

    public override DerivedAnswers? Shared(StateRoot root) => IsForWan ? null : root.Catalog.Derived;

    public override RowList Rows(StateRoot root)
    {
        InstanceList list = Instances(root);
        return list.RowsOf(list.All(), instance => IsForWan ? WanAddresses.Of(instance) : instance);
    }

    internal override InstanceList Instances(StateRoot root)
    {
        IEnumerable<string> services = _names.Length == 0 ? selection.ServiceNames(root.Catalog) : _names;
        return new(services.Select(root.Catalog.Service), selection.Candidates, selection.Keeps, form, WithChecks: true);
    }

    private static WatchTopic TopicOf(string service) => WatchTopic.Named(WatchKind.Service, service);
}
