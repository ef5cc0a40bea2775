using System.Net;
using System.Net.Sockets;
using System.Runtime.ExceptionServices;
using Praetor.Core.Background;

namespace Praetor.Runtime.Outbound;

/// <summary>
/// Connects to the first address of a name that accepts. The next address is tried when an attempt fails, or after <see cref="Stagger"/>.
/// The kernel waits two minutes for a silent address, so trying them in turn would never reach the second. Thread-safe.
/// </summary>
public sealed class AddressRace(TimeProvider time)
{
    /// <summary>The head start of each address, as in Go.</summary>
    public static readonly TimeSpan Stagger = TimeSpan.FromMilliseconds(300);

    /// <summary>True to throw the first failure, as Go does. Otherwise it is the last one.</summary>
    public bool ThrowsFirstFailure { get; init; }

    /// <summary>Returns the first connection, and closes any other.</summary>
    /// <exception cref="Exception">What an attempt has thrown, if all have failed.</exception>
    public Task<T> ConnectAsync<T>(
        IReadOnlyList<IPAddress> addresses, Func<IPAddress, CancellationToken, Task<T>> connect, CancellationToken cancellation)
        where T : class, IDisposable =>
        addresses.Count == 1 ? connect(addresses[0], cancellation) : RaceAsync(addresses, connect, cancellation);

    private async Task<T> RaceAsync<T>(
        IReadOnlyList<IPAddress> addresses, Func<IPAddress, CancellationToken, Task<T>> connect, CancellationToken cancellation)
        where T : class, IDisposable
    {
        using var losers = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        List<Task<T>> attempts = [];
        Exception? failure = null;
        try
        {
            for (int started = 0; started < addresses.Count || attempts.Count > 0;)
            {
                if (started < addresses.Count)
                    attempts.Add(connect(addresses[started++], losers.Token));
                TimeSpan patience = started < addresses.Count ? Stagger : Timeout.InfiniteTimeSpan;
                if (await NextEndedAsync(attempts, patience).ConfigureAwait(false) is not { } ended)
                    continue;
                attempts.Remove(ended);
                try
                {
                    return await ended.ConfigureAwait(false);
                }
                catch (Exception error) when (error is not OperationCanceledException)
                {
                    failure = Choose(failure, error);
                }
            }
        }
        finally
        {
            await losers.CancelAsync().ConfigureAwait(false);
            await DiscardAsync(attempts).ConfigureAwait(false);
        }

        ExceptionDispatchInfo.Throw(failure ?? new SocketException((int)SocketError.HostNotFound));
        return null;
    }

    /// <summary>Closes the attempts that have connected although they were cancelled.</summary>
    private static async Task DiscardAsync<T>(List<Task<T>> attempts) where T : IDisposable
    {
        foreach (Task<T> attempt in attempts)
        {
            await ((Task)attempt).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (attempt.IsCompletedSuccessfully)
                (await attempt.ConfigureAwait(false)).Dispose();
        }
    }

    /// <summary>Returns null if no attempt ends in time.</summary>
    private async Task<Task<T>?> NextEndedAsync<T>(List<Task<T>> attempts, TimeSpan patience)
    {
        using var delayEnd = new CancellationTokenSource();
        Task ended = await Task.WhenAny([.. attempts, time.Delay(patience, delayEnd.Token)]).ConfigureAwait(false);
        await delayEnd.CancelAsync().ConfigureAwait(false);
        return attempts.Find(attempt => attempt == ended);
    }

    /// <summary>That this machine lacks a family says nothing about the host.</summary>
    private Exception Choose(Exception? earlier, Exception later)
    {
        bool keepsEarlier = ThrowsFirstFailure || later is SocketException { SocketErrorCode: SocketError.AddressFamilyNotSupported };
        return earlier is not null && keepsEarlier ? earlier : later;
    }
}
