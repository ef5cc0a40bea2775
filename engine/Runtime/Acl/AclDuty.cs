using Microsoft.Extensions.Logging;
using Praetor.Core.Acl;
using Praetor.Core.Background;
using Praetor.Core.State;
using Praetor.Core.State.Acl;
using Praetor.Runtime.Server;

namespace Praetor.Runtime.Acl;

/// <summary>
/// Duty of the leader: creates the built-in policies, the anonymous token and the configured management token, and deletes expired tokens (acl 1, 2, 5.2).
/// </summary>
/// <param name="server">The server.</param>
/// <param name="initialManagement">Returns acl.tokens.initial_management, which a reload may replace; empty for none. Secret.</param>
/// <param name="time">Clock.</param>
/// <param name="log">Log.</param>
public sealed class AclDuty(ServerRuntime server, Func<string> initialManagement, TimeProvider time, ILogger log)
{
    /// <summary>Tokens that one command deletes.</summary>
    private const int MaxTogether = 1000;

    private readonly DutyState _writing = DutyState.Lapsing("built-in tokens");

    /// <summary>When the configured management token was last looked for. Once deleted, it stays away until either changes.</summary>
    private (long? Term, string Restore) _managedAt = (null, "");

    /// <summary>False in other datacenters, which copy everything but their local tokens.</summary>
    public bool IsPrimary { get; init; } = true;

    /// <summary>acl.initial_tokens. If there are any, exactly one is the management token.</summary>
    public IReadOnlyList<InitialToken> InitialTokens { get; init; } = [];

    /// <summary>Called when the configured management token has been created.</summary>
    public Action? Bootstrapped { get; init; }

    /// <summary>Called after each round that has tried to write all that was missing.</summary>
    public Action? Finished { get; init; }

    /// <summary>Waits until this server has what the first leader creates, at most for the hold time.</summary>
    public static Task UntilSetUpAsync(ServerRuntime server, CancellationToken cancellation) =>
        server.Writes.WaitForStateAsync(static root => root.Acl.IsSetUp, cancellation);

    /// <summary>Runs until cancelled.</summary>
    public Task RunAsync(CancellationToken cancellation) =>
        new DutyRounds(server, time, WatchTable.AclPolicies, WatchTable.AclTokens).RunAsync(WriteMissingAsync, cancellation);

    /// <summary>False after a failure, and while a token may expire: no event tells that the wall clock has reached its end.</summary>
    private async Task<bool> WriteMissingAsync()
    {
        try
        {
            bool isNew = server.Root.Acl.BootstrapIndex == 0, isWritten = true;
            (long?, string) now = (server.ReadyTerm, server.Root.LastRestore);
            foreach (CommandBuffer command in Missing(server.Root.Acl, isFirst: now != _managedAt))
            {
                CommandResult result = await server.ProposeAsLeaderAsync(command).ConfigureAwait(false);
                if (result.Refusal is { } refusal)
                {
                    AclLog.NotWritten(log, refusal);
                    _writing.Set(refusal);
                }

                isWritten &= result.Refusal is null;
            }

            if (isWritten)
                _managedAt = now;
            if (isNew && server.Root.Acl.BootstrapIndex != 0)
                Bootstrapped?.Invoke();
            Finished?.Invoke();
            return isWritten && !server.Root.Acl.Expiring().Any();
        }
        catch (Exception lost) when (FailedWrite.CanRetry(lost))
        {
            return false;
        }
    }

    private IEnumerable<CommandBuffer> Missing(AclTables tables, bool isFirst)
    {
        DateTimeOffset now = time.GetUtcNow();
        string[] expired = [.. tables.Expiring().TakeWhile(token => token.IsExpired(now)).Take(MaxTogether).Select(static token => token.AccessorId)];
        return [.. IsPrimary ? MissingOfPrimary(tables, now, isFirst) : [],
            .. expired.Length > 0 ? [new DeleteTokens(expired).Encode()] : Array.Empty<CommandBuffer>()];
    }

    /// <summary>
    /// The management policy comes first, so that its token never exists without rights. The read-only policy comes last: a restore
    /// and a bootstrap wait for it.
    /// </summary>
    private IEnumerable<CommandBuffer> MissingOfPrimary(AclTables tables, DateTimeOffset now, bool isFirst)
    {
        if (MissingPolicy(tables, AclBuiltIn.GlobalManagement) is { } management)
            yield return management.Encode();
        if (tables.FindToken(AclBuiltIn.AnonymousAccessor) is null)
            yield return new SetToken(new AclToken { AccessorId = AclBuiltIn.AnonymousAccessor, SecretId = AclBuiltIn.AnonymousSecret, Description = "Anonymous Token", CreateTime = now }, AclWrite.Put).Encode();
        bool isNew = tables.BootstrapIndex == 0;
        foreach (CommandBuffer command in isNew ? InitialToken.Commands(InitialTokens, tables, now) : [])
            yield return command;
        if (isFirst && initialManagement() is [_, ..] secret && tables.FindSecret(secret) is null)
        {
            if (!isNew)
                AclLog.ManagementReturns(log);
            var token = new AclToken
            {
                AccessorId = Guid.NewGuid().ToString(),
                SecretId = secret,
                Description = "Initial Management Token",
                PolicyIds = [AclBuiltIn.GlobalManagement.Id],
                CreateTime = now,
            };
            yield return isNew && InitialTokens.Count == 0
                ? new BootstrapAcl(token, 0).Encode()
                : new SetToken(token, AclWrite.Put).Encode();
        }

        if (MissingPolicy(tables, AclBuiltIn.GlobalReadOnly) is { } readOnly)
            yield return readOnly.Encode();
    }

    /// <summary>Operators may change the name and description of a built-in policy, but not its rules.</summary>
    private static SetPolicy? MissingPolicy(AclTables tables, AclPolicy policy)
    {
        AclPolicyRecord? stored = tables.FindPolicy(policy.Id);
        return stored?.Rules == policy.Rules.Text
            ? null
            : new SetPolicy((stored ?? AclPolicyRecord.Of(policy)) with { Rules = policy.Rules.Text }, AclWrite.Put);
    }
}
