using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Praetor.Api.Grpc.Serving;
using Praetor.Runtime;
using Praetor.Tests.Support;

namespace Praetor.Tests.Grpc.Serving;

/// <summary>A service whose messages are one text.</summary>
internal sealed class EchoService
{
    /// <summary>Returns the text, or does what it says.</summary>
    public const string Once = "/test.Echo/Once";

    /// <summary>Returns each text of a stream.</summary>
    public const string Each = "/test.Echo/Each";

    private static readonly Marshaller<StringValue> s_texts =
        Marshallers.Create(static text => text.ToByteArray(), StringValue.Parser.ParseFrom);

    private readonly GrpcCaller _caller = new(new RuledCallers(new Dictionary<string, string> { ["known"] = "" }));

    /// <summary>Completes when the handler of a stream has ended.</summary>
    public TaskCompletionSource StreamEnded { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public static StringValue Text(string text) => new() { Value = text };

    public ServerServiceDefinition Bind() => ServerServiceDefinition.CreateBuilder()
        .AddMethod(new Method<StringValue, StringValue>(MethodType.Unary, "test.Echo", nameof(Once), s_texts, s_texts), OnceAsync)
        .AddMethod(new Method<StringValue, StringValue>(MethodType.DuplexStreaming, "test.Echo", nameof(Each), s_texts, s_texts), EachAsync)
        .Build();

    private async Task<StringValue> OnceAsync(StringValue request, ServerCallContext call) => Text(request.Value switch
    {
        "peer" => call.Peer,
        "rights" => (await _caller.RightsAsync(call)).AccessorId,
        "any valid" => (await _caller.AnyValidAsync(call)).AccessorId,
        "deny" => throw new Praetor.Core.Acl.PermissionDeniedException(),
        "no leader" => throw new NoLeaderException(),
        "overload" => throw new OverloadedException(),
        "bug" => throw new InvalidOperationException("inner detail"),
        string other => other,
    });

    private async Task EachAsync(
        IAsyncStreamReader<StringValue> requests, IServerStreamWriter<StringValue> responses, ServerCallContext call)
    {
        try
        {
            while (await requests.MoveNext(call.CancellationToken))
                await responses.WriteAsync(await OnceAsync(requests.Current, call), call.CancellationToken);
        }
        finally
        {
            StreamEnded.TrySetResult();
        }
    }
}
