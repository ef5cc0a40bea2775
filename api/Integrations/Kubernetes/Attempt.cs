using Praetor.Core.Background;

namespace Praetor.Api.Integrations.Kubernetes;

/// <summary>Parts of a duty that run together, until the first fails.</summary>
internal static class Attempt
{
    /// <summary>A watch or a write that is refused fails sooner.</summary>
    private static readonly TimeSpan s_proof = TimeSpan.FromSeconds(1);

    /// <summary>Ends the other parts, waits for them, and throws the failure.</summary>
    public static async Task RunAsync(List<Func<CancellationToken, Task>> parts, CancellationToken cancellation)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        List<Task> running = parts.ConvertAll(part => part(ended.Token));
        Task first = await Task.WhenAny(running);
        await ended.CancelAsync();
        await Task.WhenAll(running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first;
    }

    /// <summary>Waits until parts that have begun now would have failed if they were refused.</summary>
    public static Task UntilProvenAsync(TimeProvider time, CancellationToken cancellation) => time.Delay(s_proof, cancellation);

    /// <summary>Returns a part that reports once that the others have lasted.</summary>
    public static Func<CancellationToken, Task> Reporting(Action works, TimeProvider time) => async cancellation =>
    {
        await UntilProvenAsync(time, cancellation);
        works();
        await time.Delay(Timeout.InfiniteTimeSpan, cancellation);
    };
}
