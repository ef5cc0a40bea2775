using Praetor.Core;
using Praetor.Core.Acl;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.State;
using Praetor.Core.Views;

namespace Praetor.Runtime.Views;

/// <summary>How the parts of an agent follow a topic with a token: in the state on a server, in a view on a client agent.</summary>
public interface ITopicSource
{
    /// <summary>Returns a watch that has all committed writes. Null if only the HTTP API can answer, as for every refusal.</summary>
    /// <param name="token">Its rights apply.</param>
    /// <param name="topic">The topic.</param>
    /// <param name="datacenter">Another datacenter; empty for the agent's own.</param>
    /// <param name="cancellation">Ends the attempt.</param>
    ValueTask<ITopicWatch?> OpenAsync(string token, ViewTopic topic, string datacenter, CancellationToken cancellation);

    /// <summary>Says which limit has last kept a topic from having a view; null if none is known to.</summary>
    ProxyProblem? ObstacleOf(ViewTopic topic) => null;
}

/// <summary>One topic that is followed with one token. It ends when the token's rights change. Thread-safe.</summary>
public interface ITopicWatch : IDisposable
{
    /// <summary>Who the token belongs to, as a server has decided.</summary>
    Caller Caller { get; }

    /// <summary>False after its end.</summary>
    bool IsOpen { get; }

    /// <summary>False while no leader stands behind the state.</summary>
    bool IsCurrent { get; }

    /// <summary>Returns a state in which only this topic may be read; null after the end. A server computes it for each call.</summary>
    StateRoot? Read();

    /// <summary>Waits for a change since the last <see cref="Read"/>, or of <see cref="IsCurrent"/>. False at the end.</summary>
    ValueTask<bool> ChangeAsync(CancellationToken cancellation);
}

/// <summary>Follows topics for as long as they are needed.</summary>
public static class TopicSources
{
    private static readonly Backoff s_backoff = new(TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(5));

    /// <summary>Runs until it is cancelled. The two callbacks never run at the same time.</summary>
    /// <param name="open">Opens a watch, or returns null.</param>
    /// <param name="take">Called at the start of each watch, and after each change.</param>
    /// <param name="otherwise">Runs while there is no watch, and is cancelled when there is one again.</param>
    /// <param name="time">Clock.</param>
    /// <param name="stopping">Ends it.</param>
    public static async Task FollowAsync(Func<ValueTask<ITopicWatch?>> open, Func<ITopicWatch, Task> take,
        Func<CancellationToken, Task> otherwise, TimeProvider time, CancellationToken stopping)
    {
        while (true)
        {
            long begun = time.GetTimestamp();
            using (ITopicWatch watch = await open().ConfigureAwait(false)
                ?? await BridgeAsync(open, otherwise, time, stopping).ConfigureAwait(false))
            {
                do
                    await take(watch).ConfigureAwait(false);
                while (await watch.ChangeAsync(stopping).ConfigureAwait(false));
            }

            // Watches that end at once must not take a core.
            bool wasShort = time.GetElapsedTime(begun) < s_backoff.First;
            await Task.Delay(wasShort ? s_backoff.First : TimeSpan.Zero, time, stopping).ConfigureAwait(false);
        }
    }

    private static async Task<ITopicWatch> BridgeAsync(
        Func<ValueTask<ITopicWatch?>> open, Func<CancellationToken, Task> otherwise, TimeProvider time, CancellationToken stopping)
    {
        using var opened = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        Task bridging = BackgroundLoop.Run("topic without a view", () => otherwise(opened.Token), time, null, null, opened.Token);
        try
        {
            for (int failures = 1; ; failures++)
            {
                await Task.Delay(s_backoff.After(failures), time, stopping).ConfigureAwait(false);
                if (await open().ConfigureAwait(false) is { } watch)
                    return watch;
            }
        }
        finally
        {
            await opened.CancelAsync().ConfigureAwait(false);
            await bridging.ConfigureAwait(false);
        }
    }
}
