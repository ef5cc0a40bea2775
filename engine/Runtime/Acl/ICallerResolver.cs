using Praetor.Core.Acl;

namespace Praetor.Runtime.Acl;

/// <summary>Finds the caller behind a token. Thread-safe.</summary>
public interface ICallerResolver
{
    /// <summary>The caller.</summary>
    /// <param name="secret">The token's secret; empty for the anonymous token.</param>
    /// <param name="cancellation">
    /// Ends the wait for a server or for a large token. A verdict that needs no wait is given although it is cancelled.
    /// </param>
    /// <exception cref="UnknownTokenException">No such token exists, or it has expired.</exception>
    ValueTask<Caller> ResolveAsync(string secret, CancellationToken cancellation);

    /// <summary>Makes a cached token be asked for again at its next use, because a server has just refused it.</summary>
    void Outdate(string secret)
    {
    }
}

/// <summary>For parts whose resolver is null while access control is off.</summary>
public static class OptionalCallers
{
    /// <summary>The caller behind a token; an unrestricted one without a resolver.</summary>
    /// <exception cref="UnknownTokenException">No such token exists, or it has expired.</exception>
    public static ValueTask<Caller> CallerAsync(this ICallerResolver? callers, string secret, CancellationToken cancellation) =>
        callers is null ? new(Caller.Unrestricted) : callers.ResolveAsync(secret, cancellation);
}
