using Praetor.Api.Dns.Lookups;
using Praetor.Api.Dns.Recursion;
using Praetor.Api.Dns.Sockets;
using Praetor.Runtime.Server;

namespace Praetor.Api.Dns.Forwarding;

/// <summary>Decides how long a client agent waits for a server, and when its last reply answers instead (dns 10.1). Thread-safe.</summary>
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

    private int _replies;
    private int _lateCalls;

    /// <summary>True if no server has replied to any query since one waited in vain.</summary>
    private volatile bool _isOutage;

    /// <summary>Returns the reply of a server, otherwise the last one, otherwise null.</summary>
    public async ValueTask<PooledReply?> AskAsync(ReadOnlyMemory<byte> packet, LateAsker asker, ResolvedHosts? resolved, CancellationToken cancellation)
    {
        // The answer for a person depends on a second token, so it is neither kept nor replaced.
        if (asker.Reader is not null)
            return await CallAsync(packet, asker, resolved, cancellation).ConfigureAwait(false);
        if (_isOutage && Volatile.Read(ref _lateCalls) >= MaxLateCalls)
            return last.Find(packet.Span, asker.Transport);

        int repliesBefore = Volatile.Read(ref _replies);
        // The call may outlive the buffer of the packet.
        Task<PooledReply?> call = CallAsync(packet.ToArray(), asker, resolved, cancellation);
        if (await WithinAsync(call, _isOutage ? s_outagePatience : s_patience).ConfigureAwait(false) is { } reply)
            return reply;
        _isOutage = Volatile.Read(ref _replies) == repliesBefore;
        _ = CountLateAsync(call);
        return last.Find(packet.Span, asker.Transport) ?? await WithinAsync(call, s_furtherPatience).ConfigureAwait(false);
    }

    private async ValueTask<PooledReply?> WithinAsync(Task<PooledReply?> call, TimeSpan patience)
    {
        await ((Task)call).WaitAsync(patience, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return call.IsCompleted ? await call.ConfigureAwait(false) : null;
    }

    private async Task CountLateAsync(Task call)
    {
        Interlocked.Increment(ref _lateCalls);
        await call.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Interlocked.Decrement(ref _lateCalls);
    }

    private async Task<PooledReply?> CallAsync(ReadOnlyMemory<byte> packet, LateAsker asker, ResolvedHosts? resolved, CancellationToken cancellation)
    {
        try
        {
            PooledReply reply = await ask(packet, asker, resolved, cancellation).ConfigureAwait(false);
            Interlocked.Increment(ref _replies);
            _isOutage = false;
            if (asker.Reader is null && reply.Length != Responder.NeedsHosts)
                last.Note(packet.Span, asker.Transport, asker.Token ?? "", reply.Array is { } frame ? frame.AsSpan(IDnsAnswers.LengthBytes, reply.Length) : []);
            return reply;
        }
        catch (Exception failed) when (failed is IOException or OverloadedException or InvalidDataException)
        {
            return null;
        }
    }
}
