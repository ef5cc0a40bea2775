using Microsoft.Extensions.Logging;
using Praetor.Core.Acl;
using Praetor.Core.State;
using Praetor.Core.State.Acl;
using Praetor.Runtime.Server;
using Praetor.Runtime.Watches;

namespace Praetor.Runtime.Acl;

/// <summary>
/// Duty of the leader: creates the built-in policies, the anonymous token and the configured management token, and deletes expired tokens (acl 1, 2, 5.2).
/// </summary>
/// <param name="server">The server.</param>
/// <param name="initialManagement">acl.tokens.initial_management; empty for none. Secret.</param>
/// <param name="time">Clock.</param>
/// <param name="log">Log.</param>
public sealed class AclDuty(ServerRuntime server, string initialManagement, TimeProvider time, ILogger log)
{
    /// <summary>Tokens that one command deletes.</summary>
    private const int MaxTogether = 1000;

    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(1);

    /// <summary>False in other datacenters, which copy everything but their local tokens.</summary>
    public bool IsPrimary { get; init; } = true;

    /// <summary>acl.initial_tokens. If there are any, exactly one is the management token.</summary>
    public IReadOnlyList<InitialToken> InitialTokens { get; init; } = [];

    /// <summary>Called when the configured management token has been created.</summary>
    public Action? Bootstrapped { get; init; }

    /// <summary>Waits until this server has what the first leader creates, at most for the hold time.</summary>
    public static Task UntilSetUpAsync(ServerRuntime server, CancellationToken cancellation) =>
        server.Writes.WaitForStateAsync(static root => root.Acl.IsSetUp, cancellation);

    /// <summary>Runs until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        using WatchTicket policies = server.Watches.Register(WatchTopic.Table(WatchTable.AclPolicies));
        Task change = Task.CompletedTask;
        while (true)
        {
            // A new leader begins at once: agents wait for their tokens. A restore may have removed everything.
            Task leadershipChange = server.NextLeadershipChange;
            if (change.IsCompleted)
                change = policies.WaitAsync(s_period, cancellation).AsTask();
            if (server.IsReadyLeader && server.Root.FeatureLevel >= FeatureLevel.AccessControl)
                await WriteMissingAsync().ConfigureAwait(false);
            await Task.WhenAny(leadershipChange, change).ConfigureAwait(false);
            cancellation.ThrowIfCancellationRequested();
        }
    }

    private async Task WriteMissingAsync()
    {
        try
        {
            bool isNew = server.Root.Acl.BootstrapIndex == 0;
            foreach (CommandBuffer command in Missing(server.Root.Acl))
            {
                CommandResult result = await server.Writes.ProposeAsLeaderAsync(command).ConfigureAwait(false);
                if (result.Refusal is { } refusal)
                    AclLog.NotWritten(log, refusal);
            }

            if (isNew && server.Root.Acl.BootstrapIndex != 0)
                Bootstrapped?.Invoke();
        }
        catch (Exception lost) when (FailedWrite.CanRetry(lost))
        {
            // The next round, or the next leader, will retry.
        }
    }

    private IEnumerable<CommandBuffer> Missing(AclTables tables)
    {
        DateTimeOffset now = time.GetUtcNow();
        string[] expired = [.. tables.Expiring().TakeWhile(token => token.IsExpired(now)).Take(MaxTogether).Select(static token => token.AccessorId)];
        return [.. IsPrimary ? MissingOfPrimary(tables, now) : [], .. expired.Length > 0 ? [new DeleteTokens(expired).Encode()] : Array.Empty<CommandBuffer>()];
    }

    /// <summary>
    /// The management policy comes first, so that its token never exists without rights. The read-only policy comes last: a restore
    /// and a bootstrap wait for it.
    /// </summary>
    private IEnumerable<CommandBuffer> MissingOfPrimary(AclTables tables, DateTimeOffset now)
    {
        if (MissingPolicy(tables, AclBuiltIn.GlobalManagement) is { } management)
            yield return management.Encode();
        if (tables.FindToken(AclBuiltIn.AnonymousAccessor) is null)
            yield return new SetToken(new AclToken { AccessorId = AclBuiltIn.AnonymousAccessor, SecretId = AclBuiltIn.AnonymousSecret, Description = "Anonymous Token", CreateTime = now }, AclWrite.Put).Encode();
        bool isNew = tables.BootstrapIndex == 0;
        foreach (CommandBuffer command in isNew ? InitialToken.Commands(InitialTokens, tables, now) : [])
            yield return command;
        if (initialManagement.Length > 0 && tables.FindSecret(initialManagement) is null)
        {
            var token = new AclToken
            {
                AccessorId = Guid.NewGuid().ToString(),
                SecretId = initialManagement,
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
