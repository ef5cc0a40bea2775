using Praetor.Core.Acl;
using Praetor.Core.State;
using Praetor.Core.State.Acl;

namespace Praetor.Runtime.Acl;

/// <summary>A token of <c>acl.initial_tokens</c> (acl 1).</summary>
/// <param name="name">Its description, and the name of its policy.</param>
/// <param name="secret">Its secret.</param>
/// <param name="rules">Rules of its policy; null for the management token.</param>
public sealed class InitialToken(string name, string secret, string? rules)
{
    /// <summary>Its description, and the name of its policy.</summary>
    public string Name => name;

    /// <summary>Secret.</summary>
    public string Secret => secret;

    /// <summary>Rules of its policy; null for the management token.</summary>
    public string? Rules => rules;

    /// <summary>
    /// Returns the commands for a cluster without a bootstrap. The bootstrap comes last: until then the next leader completes the work,
    /// and after it a deleted token stays deleted.
    /// </summary>
    public static List<CommandBuffer> Commands(IReadOnlyList<InitialToken> tokens, AclTables tables, DateTimeOffset now)
    {
        List<CommandBuffer> commands = [];
        foreach (InitialToken token in tokens)
        {
            if (token.Rules is null || tables.FindSecret(token.Secret) is not null)
                continue;
            string id = tables.FindPolicyByName(token.Name)?.Id ?? Guid.NewGuid().ToString();
            commands.Add(new SetPolicy(new AclPolicyRecord { Id = id, Name = token.Name, Rules = token.Rules }, AclWrite.Put).Encode());
            commands.Add(new SetToken(token.With(id, now), AclWrite.Create).Encode());
        }

        if (tokens.FirstOrDefault(static token => token.Rules is null) is { } management)
            commands.Add(new BootstrapAcl(management.With(AclBuiltIn.GlobalManagement.Id, now), 0).Encode());
        return commands;
    }

    /// <summary>Returns the token with one policy.</summary>
    public AclToken With(string policy, DateTimeOffset now) =>
        new() { AccessorId = KeptTokens.AccessorOf(secret), SecretId = secret, Description = name, PolicyIds = [policy], CreateTime = now };
}
