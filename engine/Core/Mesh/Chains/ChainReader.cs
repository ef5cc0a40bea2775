using Praetor.Core.Json;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Fields;

namespace Praetor.Core.Mesh.Chains;

/// <summary>Reads a discovery chain for callers that follow it without a proxy, and so without a plan (dataplane 2.6).</summary>
public static class ChainReader
{
    /// <summary>Reads an answer of <c>/v1/discovery-chain</c>. The meta of the service and the policy of failover are left out.</summary>
    /// <exception cref="GoJsonException">It is no chain, or a member has a wrong type.</exception>
    public static DiscoveryChain Read(ReadOnlySpan<byte> answer)
    {
        var reader = new DocumentReader(DocumentSource.State);
        DiscoveryChain? chain = new DocumentPart(new GoJsonReader(answer).ReadAny(), reader).One("Chain", Chain);
        return reader.Problems.Count == 0 && chain is not null && chain.Nodes.ContainsKey(chain.StartNode)
            ? chain
            : throw new GoJsonException($"not a discovery chain: {string.Join(", ", reader.Problems)}");
    }

    private static DiscoveryChain Chain(DocumentPart chain) => new()
    {
        Service = chain.Text("ServiceName"),
        Datacenter = chain.Text("Datacenter"),
        CustomizationHash = chain.Text("CustomizationHash"),
        IsDefault = chain.Flag("Default"),
        Protocol = chain.Text("Protocol"),
        EnvoyExtensions = chain.Items("EnvoyExtensions", EnvoyExtensionSettings.Fields),
        StartNode = chain.Text("StartNode"),
        Nodes = Map(chain, "Nodes", Node),
        Targets = Map(chain, "Targets", Target),
    };

    private static ChainNode Node(DocumentPart node) => new(node.Text("Name"))
    {
        Routes = node.Has("Routes") ? node.Items("Routes", Route) : null,
        Splits = node.Has("Splits") ? node.Items("Splits", Split) : null,
        Resolver = node.One("Resolver", Resolver),
        LoadBalancer = node.One("LoadBalancer", LoadBalancer.Fields),
    };

    private static ChainRoute Route(DocumentPart route) =>
        new(route.One("Definition", ServiceRoute.Fields) ?? new(), route.Text("NextNode"));

    private static ChainSplit Split(DocumentPart split) => new(
        split.One("Definition", ServiceSplit.Fields) ?? new(),
        Documents.Real(split.Members.GetValueOrDefault("Weight"), "Weight", split.Reader),
        split.Text("NextNode"));

    private static ChainResolver Resolver(DocumentPart resolver) =>
        new(resolver.Text("Target"), resolver.Flag("Default"), resolver.Duration("ConnectTimeout"), resolver.Duration("RequestTimeout"))
        {
            Failover = resolver.One("Failover", static failover => failover.Texts("Targets")),
        };

    private static ChainTarget Target(DocumentPart target) =>
        new(new TargetName(target.Text("Service"), target.Text("ServiceSubset"), target.Text("Datacenter"), target.Text("Peer")))
        {
            ConnectTimeoutNs = target.Duration("ConnectTimeout"),
            Subset = target.Has("ServiceSubset") ? target.One("Subset", ResolverSubset.Fields) : null,
            MeshGatewayMode = target.One("MeshGateway", static gateway => gateway.Text("Mode")) ?? "",
            DialedDirectly = target.One("TransparentProxy", static each => each)?.Flag("DialedDirectly") == true,
            IsExternal = target.Flag("External"),
            Sni = target.Text("SNI"),
            ClusterName = target.Text("Name"),
        };

    private static SortedList<string, T> Map<T>(DocumentPart owner, string name, Func<DocumentPart, T> read)
        where T : class
    {
        var map = new SortedList<string, T>(StringComparer.Ordinal);
        foreach ((string key, object? value) in owner.One(name, static each => each.Members) ?? [])
            map.Add(key, read(new DocumentPart(value, owner.Reader)));
        return map;
    }
}
