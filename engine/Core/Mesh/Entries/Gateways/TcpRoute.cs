using Praetor.Core.Codec;
using Praetor.Core.State;

namespace Praetor.Core.Mesh.Entries.Gateways;

/// <summary>
/// Attaches to a <c>tcp</c> listener of an API gateway, and sends all its connections to one service. A port serves one route: a second one
/// gets no traffic until the first is gone. After a write, the route's <c>Status</c> shows whether the gateway has taken it (mesh 4.11).
/// </summary>
[Field(FieldStyle.Shown)]
public sealed partial class TcpRoute() : JudgedEntry(Description)
{
    /// <summary>The kind.</summary>
    public static readonly EntryKind<TcpRoute> Description = new("tcp-route", EntryRights.Mesh, Fields);

    /// <summary>
    /// The API gateways that the route attaches to. With a <c>SectionName</c> it attaches to that listener, and otherwise to every listener
    /// whose protocol fits. The same parent may not be listed twice.
    /// </summary>
    public IReadOnlyList<EntryReference>? Parents { get; internal set; }

    /// <summary>The service that receives the connections. More than one is refused.</summary>
    public IReadOnlyList<TcpRouteService>? Services { get; internal set; }

    internal override void Normalize()
    {
        EntryReference.SetKind(Parents, ApiGateway.Description.Name);
        foreach (TcpRouteService service in Services ?? [])
            service.Normalize();
    }

    internal override void Validate(EntryProblems problems)
    {
        problems.AddIf(Name.Length == 0, "Name is required");
        problems.AddIf(Services?.Count > 1, "tcp-route currently only supports one service");
        EntryReference.ValidateParents(Parents, problems);
        foreach (TcpRouteService service in Services ?? [])
            service.Validate("", problems);
    }
}

/// <summary>A service that connections go to.</summary>
public sealed partial class TcpRouteService : RouteService;
