using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Api.Http;
using Praetor.Core.Acl;
using Praetor.Core.Background;
using Praetor.Core.Move;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Server;

namespace Praetor.Api.Move.Servers;

/// <summary>Answers held requests from the Consul beside the leader, while that is frozen (move 4). Thread-safe.</summary>
/// <param name="server">The leader.</param>
/// <param name="consul">The survivor.</param>
/// <param name="callers">The tokens of the copy; null without ACLs.</param>
/// <param name="blocked">The paths that the survivor refuses.</param>
/// <param name="time">Clock.</param>
internal sealed class SurvivorReads(
    ServerRuntime server, ConsulApi consul, ICallerResolver? callers, IReadOnlyList<string> blocked, TimeProvider time)
{
    /// <summary>Further reads are asked again; renewals have as many places more. The survivor also has its snapshot to write.</summary>
    private const int MaxOpen = 64;

    /// <summary>A renewal waits for a new leader if the survivor has just stepped down.</summary>
    private static readonly TimeSpan s_renewalLimit = TimeSpan.FromMilliseconds(500);

    private static readonly MoveAnswer s_later = MoveAnswer.Error(409, "the request must wait");

    private int _open;

    public async Task<MoveAnswer> AnswerAsync(MoveRequest request, SwitchAttempt? attempt, CancellationToken cancellation)
    {
        try
        {
            bool isRenewal = request.Target.StartsWith(HeldRead.Renewal, StringComparison.Ordinal);
            if (Interlocked.Increment(ref _open) > (isRenewal ? 2 * MaxOpen : MaxOpen) || !HeldRead.Takes(request.Target, blocked)
                || server.Root.Move is not { } move || !Switcher.IsFrozen(move, attempt))
                return s_later;
            // Without one, the survivor would use its own default token.
            string token = request.Token.Trim() is [_, ..] given ? given : AclBuiltIn.AnonymousSecret;
            HeldAnswer? answer = isRenewal
                ? await RenewAsync(request.Target[HeldRead.Renewal.Length..].Split('?')[0], token, cancellation).ConfigureAwait(false)
                : await consul.FetchAsync("GET", request.Target, token, cancellation).ConfigureAwait(false);
            move = (await server.ReadAsync(ReadConsistency.Consistent, cancellation).ConfigureAwait(false)).Move!;
            if (answer is not { Status: 200 or 400 or 403 or 404 or 413 } || !Switcher.IsFrozen(move, attempt))
                return s_later;
            // Clients repeat a read whose server has long had no leader, but this answer is current.
            answer.Headers.Set(HeaderNames.KnownLeader, "true");
            answer.Headers.Set(HeaderNames.LastContact, "0");
            answer.Headers.Remove(HeaderNames.EffectiveConsistency);
            return new MoveAnswer(200, answer.Encode());
        }
        finally
        {
            Interlocked.Decrement(ref _open);
        }
    }

    /// <summary>
    /// The timers of sessions end with the leadership, and any next leader gives each session its whole time. A stale renewal would start
    /// a timer that no later renewal stops.
    /// </summary>
    private async Task<HeldAnswer?> RenewAsync(string id, string token, CancellationToken cancellation)
    {
        if (await consul.HasLeaderAsync(cancellation).ConfigureAwait(false))
        {
            using var limit = time.Deadline(s_renewalLimit);
            return await consul.FetchAsync("PUT", HeldRead.Renewal + id, token, limit.Token).ConfigureAwait(false);
        }

        // An empty list may hide a session that the token cannot read.
        HeldAnswer found = await consul.FetchAsync("GET", $"/v1/session/info/{id}?stale", token, cancellation).ConfigureAwait(false);
        using JsonDocument? json = found.Status == 200 ? JsonDocument.Parse(found.Body) : null;
        if (json?.RootElement is not { ValueKind: JsonValueKind.Array } sessions || sessions.GetArrayLength() == 0)
            return null;
        try
        {
            Core.Acl.Caller caller = await callers.CallerAsync(token, cancellation).ConfigureAwait(false);
            return caller.Authorizer.Allows(new AclRight(AclResource.Session, AclLevel.Write, sessions[0].Text("Node"))) ? found : null;
        }
        catch (UnknownTokenException)
        {
            // It is newer than the copy. The answer changes nothing, and Consul has let the token read it.
            return found;
        }
    }
}
