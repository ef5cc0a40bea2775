using Praetor.Core.Codec;
using Praetor.Core.State;

namespace Praetor.Core.Mesh.Entries.Gateways;

/// <summary>Sends the connections to listeners of an API gateway to a service (mesh 4.11).</summary>
[Field(FieldStyle.Shown)]
public sealed partial class TcpRoute() : JudgedEntry(Description)
{
    /// <summary>The kind.</summary>
    public static readonly EntryKind<TcpRoute> Description = new("tcp-route", EntryRights.Mesh, Fields);

    /// <inheritdoc/>
    public override int Level => RouteService.Of(this).Any(static service => service.IsOfConsul2) ? FeatureLevel.Consul2 : 0;

    /// <summary>Gateways or their listeners; null if there are none.</summary>
    public IReadOnlyList<EntryReference>? Parents { get; internal set; }

    /// <summary>At most one service; null if there is none.</summary>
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
