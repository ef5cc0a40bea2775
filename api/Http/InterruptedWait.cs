using Praetor.Core.Acl;
using Praetor.Core.State;

namespace Praetor.Api.Http;

/// <summary>A wait whose caller's rights may have changed. Its request is repeated with the new rights, and goes on from this.</summary>
/// <param name="Wait">The wait.</param>
/// <param name="Left">The rest of its time.</param>
internal sealed record InterruptedWait(QueryWait Wait, TimeSpan Left)
{
    /// <summary>A digest of what the old rights showed; null in doubt.</summary>
    public ulong? Seen { get; init; }

    /// <summary>The old rights, if they are known. The same rules show the same without a digest.</summary>
    public Authorizer? OldRights { get; init; }

    /// <summary>Returns one that is over, and of whose old rights nothing is known.</summary>
    public static InterruptedWait Over(long index) => new(new QueryWait(index), Left: TimeSpan.Zero);
}
