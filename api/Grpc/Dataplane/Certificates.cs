using System.Text;
using Grpc.Core;
using Praetor.Api.Grpc.Protos;
using Praetor.Api.Grpc.Serving;
using Praetor.Api.Http.Forwarding;
using Praetor.Core;
using Praetor.Core.Acl;
using Praetor.Core.State;
using Praetor.Core.State.Mesh;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Mesh.Local;
using Praetor.Runtime.Server;

namespace Praetor.Api.Grpc.Dataplane;

/// <summary>The roots of the mesh, and the signing of leaf certificates (dataplane 1.1, mesh 1.5). Thread-safe.</summary>
internal sealed class Certificates(ApiCalls api, WatchStreams streams, ServerRuntime server) : ConnectCAService.ConnectCAServiceBase
{
    public override async Task WatchRoots(
        WatchRootsRequest request, IServerStreamWriter<WatchRootsResponse> responseStream, ServerCallContext context)
    {
        api.NeedFeatureOf(LeafRequests.Target);
        Caller caller = await streams.AdmitAsync(context).ConfigureAwait(false);
        WatchTopic topic = WatchTopic.Table(WatchTable.CertificateAuthority);
        await streams.SendAsync(context, caller, responseStream, Current, topic, null).ConfigureAwait(false);

        WatchRootsResponse? Current() => server.Freshness.IsSetAside
            ? throw GrpcStatus.Of(StatusCode.Unavailable, "this server is set aside")
            : RootsOf(server.Root.CertificateAuthority);
    }

    public override async Task<SignResponse> Sign(SignRequest request, ServerCallContext context)
    {
        api.NeedFeatureOf(LeafRequests.Target);
        if (request.Csr.Length == 0)
            throw GrpcStatus.Of(StatusCode.InvalidArgument, "CSR is required");
        byte[] csr = Encoding.UTF8.GetBytes(request.Csr);
        var sign = new OwnCall(new("PUT", LeafRequests.Target) { Token = GrpcCaller.TokenOf(context), Body = csr });
        (DatacenterAnswer answer, _) = await api.SendAsync(context, sign).ConfigureAwait(false);
        // HTTP has one status for wrong names and for an authority that fails. Only the latter is worth a retry.
        return sign.Certificate is { } issued ? new SignResponse { CertPem = issued.Chain }
            : answer.Failure?.Kind == FailureKind.WrongNames ? throw GrpcStatus.Of(StatusCode.InvalidArgument, answer.Text)
            : throw GrpcStatus.Of(answer);
    }

    private static WatchRootsResponse? RootsOf(CertificateAuthority authority)
    {
        if (authority.ActiveRoot is not { } active)
            return null;
        var all = new WatchRootsResponse { ActiveRootId = active.Id, TrustDomain = authority.TrustDomain };
        foreach (AuthorityRoot root in authority.Roots)
        {
            all.Roots.Add(new ListedRoot
            {
                Id = root.Id,
                Name = root.Name,
                SerialNumber = root.SerialNumber,
                SigningKeyId = root.SigningKeyId,
                RootCert = root.Certificate,
                IntermediateCerts = { root.Intermediates },
                Active = root.IsActive,
            });
        }

        return all;
    }
}
