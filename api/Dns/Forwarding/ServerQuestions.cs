using Praetor.Api.Dns.Lookups;
using Praetor.Api.Dns.Recursion;
using Praetor.Core.Background;
using Praetor.Runtime;

namespace Praetor.Api.Dns.Forwarding;

/// <summary>Decides how long a client agent waits for a server, and when the last known state answers (dns 10.1). Thread-safe.</summary>
/// <param name="ask">Asks a server. Throws if none answers.</param>
/// <param name="last">The last replies.</param>
/// <param name="time">Clock.</param>
internal sealed class ServerQuestions(AnswerOnce ask, LastReplies last, TimeProvider time)
{
    /// <summary>Calls continue after their query is answered, to find a server that works. With this many, an outage starts no further ones.</summary>
    public const int MaxLateCalls = 256;

    /// <summary>Wait before the last reply is used. A server needs less to give up on its leader.</summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(1.5);

    /// <summary>The same during an outage.</summary>
    private static readonly TimeSpan s_outagePatience = TimeSpan.FromMilliseconds(100);

    /// <summary>Further wait if there is no last reply. Resolvers give up after five seconds.</summary>
    private static readonly TimeSpan s_furtherPatience = TimeSpan.FromSeconds(3);

    private static readonly Task<PooledReply?> s_noReply = Task.FromResult<PooledReply?>(null);

    private int _replies;
    private int _lateCalls;

    /// <summary>True if no server has replied to any query since one waited in vain.</summary>
    private volatile bool _isOutage;

    /// <summary>Returns the reply of the question's view, otherwise that of a server, otherwise the last known, otherwise null.</summary>
    public async ValueTask<PooledReply?> AskAsync(
        ReadOnlyMemory<byte> packet, LateAsker asker, ResolvedHosts? resolved, CancellationToken cancellation, ViewQuestion? viewed = null)
    {
        // An answer that depends on another token than that of DNS is neither kept nor replaced.
        if (asker.HasOwnRights)
            return await CallAsync(packet, asker, resolved, null, s_noReply, cancellation).ConfigureAwait(false);
        if (_isOutage && Volatile.Read(ref _lateCalls) >= MaxLateCalls)
            return await FindLastKnownAsync(packet, asker, viewed).ConfigureAwait(false);

        // An answer that needed no server tells nothing about an outage. A wait for a barrier counts as one for a server.
        Task<PooledReply?> ofView = viewed?.Views.AnswerAsync(viewed).AsTask() ?? s_noReply;
        if (ofView.IsCompleted && await ofView.ConfigureAwait(false) is { } atOnce)
        {
            last.Note(packet.Span, asker, atOnce);
            return atOnce;
        }

        int repliesBefore = Volatile.Read(ref _replies);
        // The call may outlive the buffer of the packet.
        Task<PooledReply?> call = CallAsync(viewed?.Packet ?? packet.ToArray(), asker, resolved, viewed, ofView, cancellation);
        if (await WithinAsync(call, _isOutage ? s_outagePatience : s_patience).ConfigureAwait(false) is { } reply)
            return reply;
        _isOutage = Volatile.Read(ref _replies) == repliesBefore;
        Duties.OfProcess.Track("late DNS call", CountLateAsync(call));
        return await FindLastKnownAsync(packet, asker, viewed).ConfigureAwait(false)
            ?? await WithinAsync(call, s_furtherPatience).ConfigureAwait(false);
    }

    private async ValueTask<PooledReply?> FindLastKnownAsync(ReadOnlyMemory<byte> packet, LateAsker asker, ViewQuestion? viewed) =>
        (viewed is null ? null : await viewed.Views.AnswerLastKnownAsync(viewed).ConfigureAwait(false))
        ?? last.Find(packet.Span, asker.Transport);

    private async ValueTask<PooledReply?> WithinAsync(Task<PooledReply?> call, TimeSpan patience)
    {
        await ((Task)call).WithinAsync(patience, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return call.IsCompleted ? await call.ConfigureAwait(false) : null;
    }

    private async Task CountLateAsync(Task call)
    {
        Interlocked.Increment(ref _lateCalls);
        await call.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Interlocked.Decrement(ref _lateCalls);
    }

    private async Task<PooledReply?> CallAsync(ReadOnlyMemory<byte> packet, LateAsker asker, ResolvedHosts? resolved, ViewQuestion? viewed,
        Task<PooledReply?> ofView, CancellationToken cancellation)
    {
        try
        {
            if (await ofView.ConfigureAwait(false) is not { } reply)
            {
                reply = await ask(packet, asker, resolved, cancellation).ConfigureAwait(false);
                viewed?.Views.NoteServerReply(viewed.View);
            }

            Interlocked.Increment(ref _replies);
            _isOutage = false;
            last.Note(packet.Span, asker, reply);
            return reply;
        }
        catch (Exception failed) when (failed is IOException or OverloadedException or InvalidDataException)
        {
            return null;
        }
    }
}
