using Microsoft.Extensions.Logging;
using Praetor.Api.Client;
using Praetor.Core.Acl;
using Praetor.Core.Background;
using Praetor.Core.Doctor;

namespace Praetor.Api.Watches;

/// <summary>Returns the rights with which a watch reads; null if they cannot be had now.</summary>
/// <param name="token">The token of the watch; empty for the default one.</param>
/// <param name="cancellation">Ends the wait for a server.</param>
public delegate Task<Authorizer?> WatchRights(string token, CancellationToken cancellation);

/// <summary>
/// Tells the doctor what is wrong with one configured watch. The texts name neither its handler nor its token, which may be secret.
/// </summary>
/// <param name="watched">What the watch looks at.</param>
/// <param name="duties">Those of the watch. Its failures end with them.</param>
/// <param name="rightsOf">Null if only the agent's answers tell of rights.</param>
/// <param name="log">Log.</param>
internal sealed class WatchFailures(WatchParameters watched, Duties duties, WatchRights? rightsOf, ILogger log)
{
    private readonly DutyState _query = duties.State(DutyChecks.WatchQuery);

    // Nothing repeats a result, so these two count at once.
    private readonly DutyState _handler = duties.State(DutyChecks.WatchHandler, TimeSpan.Zero);
    private readonly DutyState _rights = duties.State(DutyChecks.WatchRights, TimeSpan.Zero);
    private volatile bool _isHandling;

    /// <summary>True if the last run of the handler has failed, and no other has begun.</summary>
    public bool HasMissedResult => _handler.IsFailing && !_isHandling;

    public void OnFailedQuery(string error) => _query.Set($"{watched.Subject}: {error}");

    /// <summary>See <see cref="WatchPlan.IsHidden"/>.</summary>
    public async Task<bool> OnAnswerAsync(ApiAnswer answer, CancellationToken cancellation)
    {
        _query.Set(null);
        string? lack = IsEmpty(answer) ? await LackAsync(answer, cancellation).ConfigureAwait(false) : null;
        if (lack is not null && !_rights.IsFailing)
            WatchLog.Hidden(log, watched.Type, lack);
        _rights.Set(lack is null ? null : $"{watched.Subject}: {lack}");
        return lack is not null;
    }

    /// <summary>Runs the handler, which returns null or its error.</summary>
    public async Task HandleAsync(Func<Task<string?>> run)
    {
        _isHandling = true;
        try
        {
            _handler.Set(await run().ConfigureAwait(false) is { } error ? $"{watched.Subject}: {error}" : null);
        }
        finally
        {
            _isHandling = false;
        }
    }

    private static bool IsEmpty(ApiAnswer answer) =>
        answer.IsNotFound || answer.Body.AsSpan().Trim(" \t\r\n"u8) is [(byte)'[', (byte)']'] or [(byte)'{', (byte)'}'];

    private async Task<string?> LackAsync(ApiAnswer answer, CancellationToken cancellation)
    {
        // The anonymous token is never told that rows were left out, so the agent looks at the rights themselves.
        if (rightsOf is not null && await rightsOf(watched.Token, cancellation).ConfigureAwait(false) is { } rights)
        {
            foreach (AclRight needed in watched.Needs.Where(each => !rights.Allows(each)))
                return $"the token lacks {needed}";
        }

        // A token may be meant to see only its own part of the broad lists.
        return answer.IsFiltered && watched.Type is "service" or "keyprefix" ? "the token may read none of the results" : null;
    }
}
