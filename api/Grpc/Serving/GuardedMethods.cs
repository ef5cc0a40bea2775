using Google.Protobuf;
using Grpc.Core;

namespace Praetor.Api.Grpc.Serving;

/// <summary>Collects the methods of services, and gives each failure its status. The library would answer all with Unknown.</summary>
internal sealed class GuardedMethods(GrpcLog log) : ServiceBinderBase
{
    private readonly ServerServiceDefinition.Builder _all = ServerServiceDefinition.CreateBuilder();

    /// <summary>Returns all methods as one service.</summary>
    public ServerServiceDefinition Build() => _all.Build();

    public override void AddMethod<TRequest, TResponse>(
        Method<TRequest, TResponse> method, UnaryServerMethod<TRequest, TResponse>? handler) =>
        _all.AddMethod(Guard(method), async (request, call) =>
        {
            TResponse? response = null;
            await RunAsync(call, async () => response = await handler!(request, call).ConfigureAwait(false)).ConfigureAwait(false);
            return response!;
        });

    public override void AddMethod<TRequest, TResponse>(
        Method<TRequest, TResponse> method, ServerStreamingServerMethod<TRequest, TResponse>? handler) =>
        _all.AddMethod(Guard(method), (TRequest request, IServerStreamWriter<TResponse> responses, ServerCallContext call) =>
            RunAsync(call, () => handler!(request, responses, call)));

    public override void AddMethod<TRequest, TResponse>(
        Method<TRequest, TResponse> method, DuplexStreamingServerMethod<TRequest, TResponse>? handler) =>
        _all.AddMethod(Guard(method), (IAsyncStreamReader<TRequest> got, IServerStreamWriter<TResponse> sent, ServerCallContext call) =>
            RunAsync(call, () => handler!(got, sent, call)));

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
