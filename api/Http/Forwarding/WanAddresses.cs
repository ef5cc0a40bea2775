using Praetor.Api.Http.Pipeline;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.PreparedQueries;

namespace Praetor.Api.Http.Forwarding;

/// <summary>
/// Addresses for clients in another datacenter (datacenters 2.7). The agent that was asked decides (translate_wan_addrs) and adds its datacenter to the query; the
/// server that has the rows replaces the addresses.
/// </summary>
internal static class WanAddresses
{
    private const string Wan = "wan";
    private const string Parameter = "wan-addresses-for";

    /// <summary>Asks for such addresses if the agent wants them.</summary>
    public static void Ask(ApiRequest request)
    {
        if (request.Options.TranslateWanAddresses && !request.IsForwarded)
            request.AddParameter(Parameter, request.Options.Datacenter);
    }

    /// <summary>True if the agent that was asked wants them, and is in another datacenter.</summary>
    /// <remarks>An agent that answers from a view of another datacenter has the rows itself.</remarks>
    public static bool AreWanted(ApiRequest request) => request.Query.TryGet(Parameter, out string? datacenter)
        ? datacenter != request.Options.Datacenter
        : request.Options.TranslateWanAddresses && !request.IsForwarded && CommonParameters.OtherDatacenterOf(request).Length > 0;

    /// <summary>True if the agent that was asked wants them, and a prepared query has found instances outside its datacenter.</summary>
    public static bool AreWantedFor(ApiRequest request, QueryResult found)
    {
        string asking = request.IsForwarded || !request.Options.TranslateWanAddresses ? request.Query.Get(Parameter) : request.Options.Datacenter;
        return asking.Length > 0 && asking != found.DatacenterOr(request.Options.Datacenter);
    }

    /// <summary>A node at its WAN address, if it has one.</summary>
    public static NodeRecord Of(NodeRecord node) => node.TaggedAddresses?.TryGetValue(Wan, out string? address) == true && address.Length > 0 ? node with { Address = address } : node;

    /// <summary>An instance at its WAN address, if it has one.</summary>
    public static ServiceRecord Of(ServiceRecord service) =>
        service.TaggedAddresses?.TryGetValue(Wan, out ServiceAddress? address) == true
            ? service with
            {
                Address = address.Address.Length > 0 ? address.Address : service.Address,
                Port = address.Port > 0 ? address.Port : service.GivenPort,
            }
            : service;

    /// <summary>An instance and its node at their WAN addresses.</summary>
    public static ServiceInstance Of(ServiceInstance instance) => new(Of(instance.Node), Of(instance.Service), instance.Checks);
}
