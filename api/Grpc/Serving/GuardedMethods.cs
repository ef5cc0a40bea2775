using Google.Protobuf;
using Grpc.AspNetCore.Server.Model;
using Grpc.Core;

namespace Praetor.Api.Grpc.Serving;

/// <summary>Collects the methods of services, and gives each failure its status. The library would answer all with Unknown.</summary>
internal sealed class GuardedMethods(List<Action<ServiceBinderBase>> services, GrpcLog log)
    : ServiceBinderBase, IServiceMethodProvider<GuardedMethods>
{
    private ServiceMethodProviderContext<GuardedMethods> _all = null!;

    public void OnServiceMethodDiscovery(ServiceMethodProviderContext<GuardedMethods> context)
    {
        _all = context;
        services.ForEach(bind => bind(this));
    }

    public override void AddMethod<TRequest, TResponse>(
        Method<TRequest, TResponse> method, UnaryServerMethod<TRequest, TResponse>? handler) =>
        _all.AddUnaryMethod(Guard(method), [], async (_, request, call) =>
        {
            TResponse? response = null;
            await RunAsync(call, async () => response = await handler!(request, call).ConfigureAwait(false)).ConfigureAwait(false);
            return response!;
        });

    public override void AddMethod<TRequest, TResponse>(
        Method<TRequest, TResponse> method, ServerStreamingServerMethod<TRequest, TResponse>? handler) =>
        _all.AddServerStreamingMethod(Guard(method), [], (_, request, sent, call) => RunAsync(call, () => handler!(request, sent, call)));

    public override void AddMethod<TRequest, TResponse>(
        Method<TRequest, TResponse> method, DuplexStreamingServerMethod<TRequest, TResponse>? handler) =>
        _all.AddDuplexStreamingMethod(Guard(method), [], (_, got, sent, call) => RunAsync(call, () => handler!(got, sent, call)));

    private static Method<TRequest, TResponse> Guard<TRequest, TResponse>(Method<TRequest, TResponse> method)
    {
        Marshaller<TRequest> requests = Marshallers.Create(method.RequestMarshaller.ContextualSerializer, received =>
        {
            try
            {
                return method.RequestMarshaller.ContextualDeserializer(received);
            }
            catch (InvalidProtocolBufferException malformed)
            {
                throw GrpcStatus.Of(StatusCode.Internal, $"the request cannot be decoded: {malformed.Message}");
            }
        });
        return new Method<TRequest, TResponse>(method.Type, method.ServiceName, method.Name, requests, method.ResponseMarshaller);
    }

    private async Task RunAsync(ServerCallContext call, Func<Task> handler)
    {
        try
        {
            await handler().ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is not RpcException && !call.CancellationToken.IsCancellationRequested)
        {
            if (GrpcStatus.CodeOf(failure) is { } code)
                throw GrpcStatus.Of(code, failure.Message);
            log.Failed(call.Method, failure);
            throw GrpcStatus.Of(StatusCode.Internal, "internal error; the agent's log has the cause");
        }
    }
}
