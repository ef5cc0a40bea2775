using System.Collections.Concurrent;
using System.Net;
using Microsoft.Extensions.Logging;

namespace Praetor.Runtime.Gossip;

/// <summary>One attempt to join. Each end point is tried once, as soon as it is known: a silent resolver delays no other.</summary>
/// <param name="join">Joins one end point. Returns the error, or null.</param>
/// <param name="defaultPort">Port for addresses without one.</param>
/// <param name="resolve">Looks a name up.</param>
internal sealed class JoinRound(Func<IPEndPoint, Task<string?>> join, int defaultPort, HostResolver resolve)
{
    private readonly ConcurrentDictionary<IPEndPoint, Lazy<Task<string?>>> _attempts = new();

    /// <summary>Tries some addresses.</summary>
    public async Task<JoinResult> JoinAsync(IReadOnlyList<string> addresses, CancellationToken cancellation) =>
        await ResultOfAsync(await BeginAsync(addresses, cancellation).ConfigureAwait(false), cancellation).ConfigureAwait(false);

    /// <summary>Tries some addresses, and those that the sources have now.</summary>
    public async Task<JoinResult> JoinAsync(
        IReadOnlyList<string> addresses, IReadOnlyList<ISeedSource> sources, ILogger log, CancellationToken cancellation)
    {
        Task<Begun[]> configured = BeginAsync(addresses, cancellation);
        Begun[][] parts = await Task.WhenAll([configured, .. sources.Select(source => BeginAsync(source, log, cancellation))])
            .ConfigureAwait(false);
        Begun[] all = [.. parts.SelectMany(static part => part)];
        return all.Length == 0 ? new JoinResult(0, ["No servers to join"]) : await ResultOfAsync(all, cancellation).ConfigureAwait(false);
    }

    private async Task<Begun[]> BeginAsync(ISeedSource source, ILogger log, CancellationToken cancellation)
    {
        IReadOnlyList<string> found;
        try
        {
            found = await source.FindAsync(cancellation).ConfigureAwait(false);
        }
        catch (IOException failed)
        {
            JoinLog.CannotDiscover(log, source.Name, failed.Message);
            return [new Begun([], $"Cannot discover address: {source.Name}", IsOfSource: true)];
        }

        JoinLog.Discovered(log, source.Name, string.Join(' ', found));
        return await BeginAsync(found, cancellation).ConfigureAwait(false);
    }

    private Task<Begun[]> BeginAsync(IReadOnlyList<string> addresses, CancellationToken cancellation) =>
        Task.WhenAll(addresses.Select(address => BeginAsync(address, cancellation)));

    private async Task<Begun> BeginAsync(string address, CancellationToken cancellation)
    {
        IReadOnlyList<IPEndPoint> seeds;
        try
        {
            seeds = await SeedAddress.ResolveAsync(address, defaultPort, resolve, cancellation).ConfigureAwait(false);
        }
        catch (Exception bad) when (bad is FormatException or IOException)
        {
            return new Begun([], $"Failed to resolve {address}: {bad.Message}");
        }

        return new Begun([.. seeds.Select(AttemptAt)]);
    }

    private Attempt AttemptAt(IPEndPoint seed) => new(seed, _attempts.GetOrAdd(seed, new Lazy<Task<string?>>(() => join(seed))).Value);

    /// <summary>The order of errors follows the configuration and not the time, because a repeated error is logged only once.</summary>
    private static async Task<JoinResult> ResultOfAsync(Begun[] all, CancellationToken cancellation)
    {
        List<string> errors = [.. all.OrderByDescending(static each => each.IsOfSource).Select(static each => each.Error).OfType<string>()];
        int contacted = 0;
        foreach (Attempt attempt in all.SelectMany(static each => each.Attempts).DistinctBy(static attempt => attempt.Seed))
        {
            if (await attempt.Joined.WaitAsync(cancellation).ConfigureAwait(false) is { } error)
                errors.Add($"Failed to join {attempt.Seed}: {error}");
            else
                contacted++;
        }

        return new JoinResult(contacted, errors);
    }

    private sealed record Attempt(IPEndPoint Seed, Task<string?> Joined);

    /// <summary>The attempts for one address, or why there are none.</summary>
    private sealed record Begun(Attempt[] Attempts, string? Error = null, bool IsOfSource = false);
}
