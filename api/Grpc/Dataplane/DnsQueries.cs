using Google.Protobuf;
using Grpc.Core;
using Praetor.Api.Dns;
using Praetor.Api.Dns.Answers;
using Praetor.Api.Grpc.Protos;
using Praetor.Api.Grpc.Serving;

namespace Praetor.Api.Grpc.Dataplane;

/// <summary>Answers DNS messages as the DNS port does, but with the token of the call (dataplane 1.1). Thread-safe.</summary>
internal sealed class DnsQueries(IDnsListener dns, GrpcCaller callers) : DNSService.DNSServiceBase
{
    public override async Task<DnsQueryResponse> Query(DnsQueryRequest request, ServerCallContext context)
    {
        DnsTransport transport = request.Protocol switch
        {
            DnsProtocol.Tcp => DnsTransport.Tcp,
            DnsProtocol.Udp => DnsTransport.Udp,
            DnsProtocol.Unset => throw GrpcStatus.Of(StatusCode.InvalidArgument, "error protocol type not set: PROTOCOL_UNSET_UNSPECIFIED"),
            _ => throw GrpcStatus.Of(StatusCode.InvalidArgument, $"error protocol type not set: {(int)request.Protocol}"),
        };
        string? token = GrpcCaller.TokenOf(context) is { Length: > 0 } given ? given : null;
        // The TLS port may be open to other clusters, which must get neither the rights of the DNS token nor the recursors.
        await callers.AnyValidAsync(context).ConfigureAwait(false);
        byte[] reply = await dns.QueryAsync(request.Msg.Memory, transport, ApiCalls.ClientOf(context), token, context.CancellationToken)
            .ConfigureAwait(false)
            ?? throw GrpcStatus.Of(StatusCode.InvalidArgument, "failure decoding dns request: not a DNS query");
        return new DnsQueryResponse { Msg = UnsafeByteOperations.UnsafeWrap(reply) };
    }
}
