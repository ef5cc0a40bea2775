using Praetor.Core;
using Praetor.Core.Gossip;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Routing;
using Praetor.Runtime.Server;

namespace Praetor.Runtime.Agent.Sync;

/// <summary>The catalog as an agent without state reaches it: through whichever server answers. Thread-safe.</summary>
/// <param name="servers">The servers.</param>
/// <param name="callTimeout">Maximum time to wait for an answer.</param>
/// <param name="hasTokens">Access control is on. Otherwise the calls carry no token.</param>
public sealed class RemoteCatalogAccess(ServerRouter servers, Func<TimeSpan> callTimeout, bool hasTokens) : ICatalogAccess
{
    /// <summary>Called when a server has answered a write. Optional.</summary>
    public Action? OnWritten { get; init; }

    /// <inheritdoc/>
    public ValueTask<NodeReading> ReadNodeAsync(
        string node, long afterIndex, TimeSpan limit, string token, CancellationToken cancellation) =>
        ReadAsync(NodeReadingCodec.EncodeRequest(node, afterIndex, limit), limit, token, cancellation);

    /// <inheritdoc/>
    public ValueTask<NodeReading> ReadInstanceAsync(
        string node, string serviceId, long afterIndex, TimeSpan limit, string token, CancellationToken cancellation) =>
        ReadAsync(NodeReadingCodec.EncodeRequest(node, afterIndex, limit, serviceId), limit, token, cancellation);

    /// <inheritdoc/>
    public async ValueTask<RequestFailure?> RegisterAsync(RegisterRequest request, string token, CancellationToken cancellation)
    {
        using CommandBuffer command = request.Encode();
        return await WriteAsync(command, token, cancellation).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public async ValueTask<RequestFailure?> DeregisterAsync(DeregisterRequest request, string token, CancellationToken cancellation)
    {
        using CommandBuffer command = request.Encode();
        return await WriteAsync(command, token, cancellation).ConfigureAwait(false);
    }

    private async ValueTask<NodeReading> ReadAsync(byte[] request, TimeSpan limit, string token, CancellationToken cancellation) =>
        NodeReadingCodec.Decode((await AskAsync(ServerMethod.ReadNode, request, limit, token, cancellation).ConfigureAwait(false)).Span);

    /// <summary>Registering or deregistering twice is the same as once: it may be sent again whatever became of it.</summary>
    private async ValueTask<RequestFailure?> WriteAsync(CommandBuffer command, string token, CancellationToken cancellation)
    {
        ReadOnlyMemory<byte> answer = await AskAsync(ServerMethod.Write, command.Span.ToArray(), wait: TimeSpan.Zero, token, cancellation).ConfigureAwait(false);
        OnWritten?.Invoke();
        return ResultCodec.Decode(answer.Span) is { Refusal: { } text } result ? new(text, result.Kind) : null;
    }

    private ValueTask<ReadOnlyMemory<byte>> AskAsync(ServerMethod method, byte[] request, TimeSpan wait, string token, CancellationToken cancellation) => hasTokens
        ? servers.AskAsync(ServerMethod.WithToken, new TokenCall(token, method, request).Encode(), isRead: true, wait, callTimeout(), cancellation)
        : servers.AskAsync(method, request, isRead: true, wait, callTimeout(), cancellation);
}
