using Grpc.Core;
using Praetor.Api.Grpc.Serving;
using Praetor.Core.Acl;
using Praetor.Core.State;
using Praetor.Runtime.Watches;

namespace Praetor.Api.Grpc.Dataplane;

/// <summary>
/// Streams that send a whole value at once and after each change, until their token ends. A slow client gets only the newest value.
/// Thread-safe.
/// </summary>
internal sealed class WatchStreams(ApiCalls api, GrpcCaller callers, WatchHub watches)
{
    /// <summary>No watch reports that a token has expired, or that the primary datacenter has deleted one that is not copied.</summary>
    private static readonly TimeSpan s_tokenCheckPeriod = TimeSpan.FromSeconds(30);

    /// <summary>Returns the caller of a stream. Any valid token is enough.</summary>
    /// <exception cref="RpcException">The call was refused.</exception>
    public Task<Caller> AdmitAsync(ServerCallContext call) => api.ReadAsync(call, _ => callers.AnyValidAsync(call).AsTask());

    /// <summary>Sends until the call is cancelled.</summary>
    /// <param name="call">The call.</param>
    /// <param name="caller">Of <see cref="AdmitAsync"/>.</param>
    /// <param name="output">Its stream.</param>
    /// <param name="current">Returns the value; null while there is none.</param>
    /// <param name="topic">Reports changes of a value of the state. Optional.</param>
    /// <param name="nextChange">Returns a task that ends at the next change of another value. Optional.</param>
    /// <exception cref="UnknownTokenException">The token no longer exists.</exception>
    public async Task SendAsync<T>(
        ServerCallContext call, Caller caller, IServerStreamWriter<T> output, Func<T?> current, WatchTopic? topic, Func<Task>? nextChange)
        where T : class
    {
        using WatchTicket ticket = watches.Register(WatchTopic.Named(WatchKind.Token, caller.AccessorId));
        using WatchTicket? ofValue = topic is { } watched ? watches.Register(watched, ticket) : null;
        Task woken = Task.CompletedTask;
        for (T? sent = null; ;)
        {
            // Waits begin before anything is read, so that no change is missed.
            if (woken.IsCompleted)
                woken = ticket.WaitAsync(s_tokenCheckPeriod, call.CancellationToken).AsTask();
            Task? changed = nextChange?.Invoke();
            await callers.RightsAsync(call).ConfigureAwait(false);
            if (current() is { } value && !value.Equals(sent))
                await output.WriteAsync(sent = value).ConfigureAwait(false);
            await (changed is null ? woken : Task.WhenAny(woken, changed).Unwrap()).ConfigureAwait(false);
        }
    }
}
