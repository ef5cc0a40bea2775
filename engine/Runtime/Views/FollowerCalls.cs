using System.Security.Cryptography;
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
        try
        {
            ReadOnlyMemory<byte> answer =
                servers is null ? default : await servers.CallViewsAsync(call.Encode(), s_limit, stopping).ConfigureAwait(false);
            run(() => Apply(follower, call, answer, ViewMeters.NowMs(time)));
        }
        catch (Exception lost) when (lost is IOException or OperationCanceledException or ObjectDisposedException)
        {
            run(() => follower.OnFailure(call, ViewMeters.NowMs(time)));
        }
        catch (Exception)
        {
            // The server has no views. Forwarding gives the right answers.
            run(() => follower.EndAll(ViewEnd.Unsupported));
        }
    }

    private static void Apply(Follower follower, ViewCall call, ReadOnlyMemory<byte> answer, long nowMs)
    {
        try
        {
            follower.OnAnswer(call, answer, nowMs);
        }
        catch (Exception)
        {
            // This release does not understand the server's views.
            follower.EndAll(ViewEnd.Unsupported);
        }
    }
}
