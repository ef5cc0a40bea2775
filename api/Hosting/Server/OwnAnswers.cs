using Praetor.Api.Hosting.Gossip;
using Praetor.Api.Http;
using Praetor.Api.Http.Forwarding;
using Praetor.Api.Http.Mesh;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.MeshTopics;
using Praetor.Core;
using Praetor.Core.Acl;
using Praetor.Core.State;
using Praetor.Core.State.Coordinates;
using Praetor.Runtime;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Mesh;
using Praetor.Runtime.Mesh.Local;
using Praetor.Runtime.Server;

namespace Praetor.Api.Hosting.Server;

/// <summary>Takes the writes of a server's own parts by their types, and passes on their remote requests. Thread-safe.</summary>
internal sealed class OwnAnswers(AgentContext context, ApiServices services)
{
    private string Node => services.Options.NodeName;

    /// <summary>A <see cref="DatacenterCall"/>.</summary>
    public async ValueTask<DatacenterAnswer> AskAsync(DatacenterRequest request, CancellationToken cancellation)
    {
        try
        {
            if (request.Datacenter.Length > 0 && request.Datacenter != services.Options.Datacenter)
                return await services.Datacenters!.AskAsync(request, Node, cancellation);
            if (request is not CoordinateReport && MissingFeatures.Find(LeafRequests.Target, services.Options) is { } off)
                return DatacenterAnswer.Failed(off.Text);
            if (request is OwnReport && !services.Runtime.IsReadyLeader)
                return await new OwnRequests(AskLeaderAsync, Node).SendAsync(request, cancellation);
            StateRoot root = await services.Runtime.ReadAsync(ReadConsistency.Stale, cancellation);
            Caller caller = await services.Callers.CallerAsync(request.Token, cancellation);
            return request switch
            {
                CoordinateReport report => Take(report.Place, caller),
                OwnReport report => Take(report, root, caller),
                WantedCertificate wanted =>
                    new DatacenterAnswer<IssuedCertificate>(await services.Issuer.SignAsync(wanted.Csr, caller, cancellation), root.Index),
                _ => throw new ArgumentException($"a server cannot answer {request} itself", nameof(request)),
            };
        }
        catch (Exception failure) when (!cancellation.IsCancellationRequested)
        {
            Rejection rejection = failure switch
            {
                PermissionDeniedException => Rejection.Forbidden,
                OverloadedException or SigningRefusedException { IsRateLimit: true } => Rejection.Busy,
                SigningRefusedException { IsMalformed: true } => Rejection.Invalid,
                _ => Rejection.None,
            };
            return new(new DatacenterFailure(failure.Message, rejection, failure.ToFailure().Kind));
        }
    }

    private ValueTask<ReadOnlyMemory<byte>> AskLeaderAsync(ReadOnlyMemory<byte> request, bool _, TimeSpan wait, CancellationToken ended) =>
        new(services.Runtime.AskLeaderAsync(Core.Ports.ServerMethod.Http, request,
            static () => throw new IOException("new leader"), ended));

    private DatacenterAnswer Take(NodeCoordinate place, Caller caller)
    {
        caller.RefuseIfMissing(caller.Authorizer.Missing(new AclRight(AclResource.Node, AclLevel.Write, place.Node)));
        services.Coordinates.Add(place);
        return new(failure: null);
    }

    private DatacenterAnswer Take(OwnReport own, StateRoot root, Caller caller)
    {
        var report = new ProxyReport(own.Node.Length > 0 ? own.Node : Node, own.Id, "", caller.AccessorId, [], Moment.Of(context.Time));
        report = report with { IsOfEnvoy = own.IsOfEnvoy, Own = own.Content, Term = services.Runtime.ReadyTerm };
        return new(context.LiveProxies.Take(root, caller, report, ReportRights.ServerIdsOf(services.Runtime)));
    }
}
