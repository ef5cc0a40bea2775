using Praetor.Core.Json;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.Mesh.Plans;

/// <summary>Whether and how one service reaches another. Immutable.</summary>
/// <param name="Call">The call.</param>
/// <param name="Arrives">True if at least a part of the requests arrives.</param>
/// <param name="Protocol">Protocol; empty if the entries contradict each other.</param>
/// <param name="Route">Such as <c>2 of 3</c>; empty without a router.</param>
/// <param name="Parts">Where the requests go.</param>
/// <param name="Entries">The config entries that decide, as <c>kind/name</c>.</param>
/// <param name="Obstacles">What stands in the way of all requests, or of some.</param>
public sealed record CallExplanation(
    CallQuestion Call, bool Arrives, string Protocol, string Route, IReadOnlyList<CallPart> Parts, IReadOnlyList<string> Entries, IReadOnlyList<string> Obstacles)
{
    /// <summary>The caller's proxies that lead to the called service.</summary>
    public IReadOnlyList<ServiceRecord> Proxies { get; init; } = [];

    /// <summary>The one whose way is told. Null if there is none.</summary>
    public ServiceRecord? Proxy => Proxies is [var first, ..] ? first : null;

    /// <summary>True if nothing stops the call at the caller's side.</summary>
    public bool CanCall { get; init; }

    /// <summary>The conditions of the route that the example request takes. Optional.</summary>
    public RouteHttpMatch? Match { get; init; }

    /// <summary>The mesh gateways of this datacenter, if the call passes them.</summary>
    public IReadOnlyList<string> MeshGateways { get; init; } = [];

    /// <summary>Writes the explanation as members of an object.</summary>
    public void WriteMembers(GoJsonWriter json)
    {
        json.Member("Source"u8, Call.FullSource);
        json.Member("Destination"u8, Call.FullDestination);
        json.Member("Arrives"u8, Arrives);
        json.Member("Protocol"u8, Protocol);
        json.Member("Route"u8, Route);
        json.Name("Parts"u8);
        json.ObjectList(Parts, part => part.WriteMembers(json));
        json.Name("Entries"u8);
        json.StringList(Entries);
        json.Name("Obstacles"u8);
        json.StringList(Obstacles);
    }
}

/// <summary>A part of the requests.</summary>
/// <param name="Target">Id of the target that answers.</param>
/// <param name="Percent">Size of the part.</param>
/// <param name="IsFailover">True if the target answers for another one, which is lost or has no healthy instance.</param>
/// <param name="Arrives">True if it is allowed, and an instance is healthy.</param>
/// <param name="Reason">Why it is allowed or not.</param>
/// <param name="Instances">The instances of the target.</param>
public sealed record CallPart(string Target, double Percent, bool IsFailover, bool Arrives, string Reason, IReadOnlyList<CallInstance> Instances)
{
    /// <summary>The service of the target, if its instances are known here.</summary>
    public string Service { get; init; } = "";

    /// <summary>For each earlier member of a failover, why it gets no calls.</summary>
    public IReadOnlyList<string> PassedOver { get; init; } = [];

    /// <summary>The name of the target's cluster in plans.</summary>
    public string Cluster { get; init; } = "";

    /// <summary>What the intentions decide; null if that is not known here.</summary>
    public bool? IsAllowed { get; init; }

    /// <summary>True if the intentions may decide the other way, for a reason that the example does not show.</summary>
    public bool IsUndecided { get; init; }

    /// <summary>True if nothing but intentions could stop it.</summary>
    public bool HasWay { get; init; }

    /// <summary>True if its instances are in another datacenter, and so are not known.</summary>
    public bool IsRemote { get; init; }

    /// <summary>The example as the called proxy sees it; null without requests.</summary>
    public ArrivedRequest? Request { get; init; }

    internal void WriteMembers(GoJsonWriter json)
    {
        json.Member("Target"u8, Target);
        json.Member("Percent"u8, Percent);
        json.Member("Failover"u8, IsFailover);
        json.Member("Arrives"u8, Arrives);
        json.Member("Reason"u8, Reason);
        json.Name("Instances"u8);
        json.ObjectList(Instances, instance =>
        {
            json.Member("Node"u8, instance.Node);
            json.Member("ID"u8, instance.Id);
            json.Member("Address"u8, instance.Address);
            json.Member("Port"u8, instance.Port);
            json.Member("Healthy"u8, instance.IsHealthy);
            json.MemberIfNotEmpty("Gateway"u8, instance.Gateway);
        });
        json.MemberIfNotEmpty("Service"u8, Service);
        json.MemberIfNotEmpty("Request"u8, Request?.Line ?? "");
        if (PassedOver.Count == 0)
            return;
        json.Name("PassedOver"u8);
        json.StringList(PassedOver);
    }
}

/// <summary>What the caller's proxy does with the example request.</summary>
/// <param name="Route">The index of the chain's route that it takes.</param>
/// <param name="Shares">The request as it arrives by each share of that route.</param>
/// <param name="Refusal">Why the proxy does not pass it on; empty if it does.</param>
public sealed record RoutedRequest(int Route, IReadOnlyList<ArrivedRequest> Shares, string Refusal = "");

/// <summary>The example request as the called proxy sees it.</summary>
/// <param name="Line">Method and path.</param>
/// <param name="Status">What that proxy answers before it asks the intentions; 0 if it gets as far.</param>
/// <param name="Matches">Tests the HTTP conditions of a permission. Returns null if they depend on a header that is not known.</param>
public sealed record ArrivedRequest(string Line, int Status, Func<IntentionPermission, bool?> Matches);

/// <summary>An instance that may answer. <c>Gateway</c> is its service, if it is a terminating gateway.</summary>
public sealed record CallInstance(string Node, string Id, string Address, int Port, bool IsHealthy, string Gateway = "");
