using System.Security.Cryptography;
using Praetor.Core.Ports;
using Praetor.Core.Views;
using Praetor.Core.Views.Following;
using Praetor.Core.Views.Publishing;

namespace Praetor.Runtime.Views;

/// <summary>Carries the calls of a <see cref="Follower"/> to the servers, for a client agent and for a relay. Stateless.</summary>
internal static class FollowerCalls
{
    private static readonly TimeSpan s_limit = TimeSpan.FromMilliseconds(2 * Publisher.PulseMs);

    /// <summary>Returns a number that others cannot guess.</summary>
    public static ulong NewStream() => BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(8));

    /// <summary>Makes one call. Its outcome is an event for the follower, which <paramref name="run"/> executes in its turn.</summary>
    public static async Task MakeAsync(
        IViewServers? servers, Follower follower, ViewCall call, Action<Action> run, TimeProvider time, CancellationToken stopping)
    {
        int queued = 0;
        try
        {
            PartReceiver? pushed = call.Waits ? OnPush : null;
            ReadOnlyMemory<byte> answer =
                servers is null ? default : await servers.CallViewsAsync(call.Encode(), pushed, s_limit, stopping).ConfigureAwait(false);
            run(() => Apply(follower, call, answer, open: null, ViewMeters.NowMs(time)));
        }
        catch (Exception lost) when (lost is IOException or OperationCanceledException or ObjectDisposedException)
        {
            run(() => follower.OnFailure(call, ViewMeters.NowMs(time)));
        }
        catch (Exception)
        {
            // An unexpected failure ends only the views. Forwarding gives the right answers.
            run(() => follower.EndAll(ViewEnd.Unsupported));
        }

        void OnPush(ReadOnlySpan<byte> part, IOpenCall open)
        {
            // A relay queues its events. What a server sends beyond its credit must not pile up there.
            if (Interlocked.Increment(ref queued) > Credit.Window)
            {
                Interlocked.Decrement(ref queued);
                open.TrySend([Credit.Leave]);
                return;
            }

            byte[] delivery = part.ToArray();
            run(() =>
            {
                Interlocked.Decrement(ref queued);
                Apply(follower, call, delivery, open, ViewMeters.NowMs(time));
            });
        }
    }

    private static void Apply(Follower follower, ViewCall call, ReadOnlyMemory<byte> answer, IOpenCall? open, long nowMs)
    {
        try
        {
            if (open is null)
                follower.OnAnswer(call, answer, nowMs);
            else
                follower.OnPush(call, answer, credit => open.TrySend([credit]), nowMs);
        }
        catch (Exception)
        {
            // This release does not understand the server's views.
            follower.EndAll(ViewEnd.Unsupported);
        }
    }
}
