using Microsoft.Extensions.Logging;

namespace Praetor.Runtime.Acl;

/// <summary>Log events of access control.</summary>
internal static partial class AclLog
{
    [LoggerMessage(Level = LogLevel.Warning, Message = "a built-in policy or token could not be written: error={Refusal}")]
    public static partial void NotWritten(ILogger log, string refusal);

    [LoggerMessage(Level = LogLevel.Warning, Message = "the token of acl.tokens.initial_management does not exist, and is created; "
        + "to revoke it for good, remove it from the configuration of all servers")]
    public static partial void ManagementReturns(ILogger log);

    [LoggerMessage(Level = LogLevel.Warning, Message = "no server resolves tokens, down_policy applies: error={Error}")]
    public static partial void Unresolved(ILogger log, string error);

    [LoggerMessage(Level = LogLevel.Warning, Message = "\"{Name}\" token present in both the configuration and persisted token store, using the persisted token")]
    public static partial void PersistedTokenWins(ILogger log, string name);

    [LoggerMessage(Level = LogLevel.Warning, Message = "unable to load persisted tokens: path={Path} error={Error}")]
    public static partial void TokensUnreadable(ILogger log, string path, string error);
}
