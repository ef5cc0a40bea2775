using Praetor.Core.Acl;
using Praetor.Core.Background;
using Praetor.Runtime.Acl;

namespace Praetor.Api.Http.Doctor;

/// <summary>Whether a token may ask the doctor. With neither a caller nor a denial, this agent cannot tell.</summary>
/// <param name="Caller">The caller, if the token is known.</param>
/// <param name="Denial">Why it is refused.</param>
internal sealed record TokenVerdict(Caller? Caller = null, PermissionDeniedException? Denial = null)
{
    public bool IsAdmitted => Caller is not null && Denial is null;

    /// <summary>Judges a token without waiting for a leader. Never throws.</summary>
    /// <param name="callers">Resolves tokens; null while access control is off.</param>
    /// <param name="token">The secret.</param>
    /// <param name="isRecovering">This server has not applied its log, so it may lack the token or its rights.</param>
    public static async Task<TokenVerdict> OfAsync(ICallerResolver? callers, string token, bool isRecovering)
    {
        try
        {
            Caller caller = await callers.CallerAsync(token, CancellationToken.None).ConfigureAwait(false);
            var right = new AclRight(AclResource.Operator, AclLevel.Read);
            if (caller.Authorizer.Allows(right))
                return new TokenVerdict(caller);
            return isRecovering || caller.AccessorId == Caller.Unresolved ? new TokenVerdict()
                : new TokenVerdict(caller, new PermissionDeniedException(caller, right));
        }
        catch (PermissionDeniedException denial)
        {
            return new TokenVerdict(null, isRecovering ? null : denial);
        }
    }

    /// <summary>The verdict if it comes in time, otherwise an open one.</summary>
    public static async Task<TokenVerdict> WithinAsync(Task<TokenVerdict> verdict, TimeSpan patience, TimeProvider time)
    {
        try
        {
            return await verdict.WithinAsync(patience, time).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            return new TokenVerdict();
        }
    }
}
