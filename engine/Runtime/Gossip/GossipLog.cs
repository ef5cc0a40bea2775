using Microsoft.Extensions.Logging;

namespace Praetor.Runtime.Gossip;

/// <summary>Log events of the pools (gossip-raft 2). <see cref="PoolLog"/> writes the pool's notes.</summary>
internal static partial class GossipLog
{
    [LoggerMessage(Level = LogLevel.Information, Message = "Suspect {Member} has failed, no acks received{More}")]
    public static partial void Suspected(ILogger log, string member, string more);

    [LoggerMessage(Level = LogLevel.Information, Message = "Marking {Member} as failed, suspect timeout reached ({Confirmations}){More}")]
    public static partial void DeclaredFailed(ILogger log, string member, string confirmations, string more);

    [LoggerMessage(Level = LogLevel.Debug, Message = "Refuting what others say of this node{More}")]
    public static partial void Refuted(ILogger log, string more);

    [LoggerMessage(Level = LogLevel.Error, Message = "Conflicting address for {Member}. {Addresses}{More}")]
    public static partial void Conflict(ILogger log, string member, string addresses, string more);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Too many new members at once, {Member} is left out until a later exchange{More}")]
    public static partial void TooManyMembers(ILogger log, string member, string more);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Was able to connect to {Member} over TCP but UDP probes failed, network may be misconfigured{More}")]
    public static partial void StreamOnly(ILogger log, string member, string more);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Got ping for unexpected node {Member} from={From}{More}")]
    public static partial void WrongTarget(ILogger log, string member, string from, string more);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Member not admitted: {Reason}{More}")]
    public static partial void NotAdmitted(ILogger log, string reason, string more);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Push/Pull with {Member} failed: {Reason}{More}")]
    public static partial void ExchangeFailed(ILogger log, string member, string reason, string more);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Refused to merge with {From}: {Reason}{More}")]
    public static partial void ExchangeRefused(ILogger log, string from, string reason, string more);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Not joining the last address of {Member}: {Reason}{More}")]
    public static partial void Stranger(ILogger log, string member, string reason, string more);

    [LoggerMessage(Level = LogLevel.Error, Message = "A listener of the pool failed")]
    public static partial void ListenerFailed(ILogger log, Exception cause);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The saved list of members could not be written: {Reason}")]
    public static partial void NotSaved(ILogger log, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The saved list of members is not readable and is ignored: {Reason}")]
    public static partial void NotLoaded(ILogger log, string reason);

    [LoggerMessage(Level = LogLevel.Information, Message = "keyring changed: operation={Operation} from={From} keys={Keys}")]
    public static partial void KeyRingChanged(ILogger log, string operation, string from, int keys);

    [LoggerMessage(Level = LogLevel.Warning, Message = "keyring change refused: operation={Operation} from={From} error={Error}")]
    public static partial void KeyChangeRefused(ILogger log, string operation, string from, string error);
}
