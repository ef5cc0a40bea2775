using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Fields;

namespace Praetor.Core.Mesh.Chains;

/// <summary>Writes chains as clients see them (mesh 5).</summary>
public static class ChainJson
{
    /// <summary>Writes the members of a chain, up to <c>Targets</c>, into an object that is already open.</summary>
    public static void WriteMembers(GoJsonWriter json, DiscoveryChain chain)
    {
        json.Member("ServiceName"u8, chain.Service);
        json.Member("Namespace"u8, DiscoveryChain.Default);
        json.Member("Partition"u8, DiscoveryChain.Default);
        json.Member("Datacenter"u8, chain.Datacenter);
        json.MemberIfNotEmpty("CustomizationHash"u8, chain.CustomizationHash);
        json.MemberIfTrue("Default"u8, chain.IsDefault);
        json.Member("Protocol"u8, chain.Protocol);
        if (chain.ServiceMeta is { } meta)
        {
            json.Name("ServiceMeta"u8);
            json.StringMap(meta);
        }

        json.Items("EnvoyExtensions"u8, chain.EnvoyExtensions, EnvoyExtensionSettings.Fields);
        json.Member("StartNode"u8, chain.StartNode);
        WriteMap(json, "Nodes"u8, chain.Nodes, WriteMembers);
        WriteMap(json, "Targets"u8, chain.Targets, WriteMembers);
    }

    private static void WriteMembers(GoJsonWriter json, ChainNode node)
    {
        json.Member("Type"u8, node.Type);
        json.Member("Name"u8, node.Name);
        json.Items("Routes"u8, node.Routes, WriteMembers, isShownEmpty: true);
        json.Items("Splits"u8, node.Splits, WriteMembers, isShownEmpty: true);
        json.Part("Resolver"u8, node.Resolver, WriteMembers);
        json.Part("LoadBalancer"u8, node.LoadBalancer, LoadBalancer.Fields);
    }

    private static void WriteMembers(GoJsonWriter json, ChainRoute route)
    {
        json.Part("Definition"u8, route.Definition, ServiceRoute.Fields);
        json.Member("NextNode"u8, route.NextNode);
    }

    private static void WriteMembers(GoJsonWriter json, ChainSplit split)
    {
        json.Part("Definition"u8, split.Definition, ServiceSplit.Fields);
        json.Member("Weight"u8, split.Weight);
        json.Member("NextNode"u8, split.NextNode);
    }

    private static void WriteMembers(GoJsonWriter json, ChainResolver resolver)
    {
        json.Member("ConnectTimeout"u8, GoDuration.Format(resolver.ConnectTimeoutNs));
        json.MemberIfTrue("Default"u8, resolver.IsDefault);
        json.MemberIfNotZero("RequestTimeout"u8, resolver.RequestTimeoutNs);
        json.Member("Target"u8, resolver.Target);
        json.Part("Failover"u8, resolver.Failover is null ? null : resolver, static (json, resolver) =>
        {
            json.Texts("Targets"u8, resolver.Failover, isShownEmpty: true);
            json.MemberIfNotEmpty("Policy"u8, resolver.FailoverPolicy?.Mode ?? "");
            json.Texts("Regions"u8, resolver.FailoverPolicy?.Regions);
        });
    }

    private static void WriteMembers(GoJsonWriter json, ChainTarget target)
    {
        json.Member("ConnectTimeout"u8, GoDuration.Format(target.ConnectTimeoutNs));
        json.Member("ID"u8, target.Id);
        json.Member("Service"u8, target.Name.Service);
        json.MemberIfNotEmpty("ServiceSubset"u8, target.Name.Subset);
        json.Member("Namespace"u8, DiscoveryChain.Default);
        json.Member("Partition"u8, DiscoveryChain.Default);
        json.MemberIfNotEmpty("Datacenter"u8, target.Name.Datacenter);
        json.MemberIfNotEmpty("Peer"u8, target.Name.Peer);
        json.Part("MeshGateway"u8, target, static (json, target) => json.MemberIfNotEmpty("Mode"u8, target.MeshGatewayMode));
        json.Part("Subset"u8, target.Subset ?? new(), ResolverSubset.Fields);
        json.Part("TransparentProxy"u8, target, static (json, target) => json.MemberIfTrue("DialedDirectly"u8, target.DialedDirectly));
        json.MemberIfTrue("External"u8, target.IsExternal);
        json.MemberIfNotEmpty("SNI"u8, target.Sni);
        json.MemberIfNotEmpty("Name"u8, target.ClusterName);
    }

    private static void WriteMap<T>(
        GoJsonWriter json, ReadOnlySpan<byte> name, IReadOnlyDictionary<string, T> map, Action<GoJsonWriter, T> writeMembers)
    {
        json.Name(name);
        json.BeginObject();
        foreach ((string key, T value) in map)
        {
            json.Name(key);
            json.Object(value, writeMembers);
        }

        json.EndObject();
    }
}
