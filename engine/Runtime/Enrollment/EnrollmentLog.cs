using Microsoft.Extensions.Logging;

namespace Praetor.Runtime.Enrollment;

/// <summary>Log events of auto_encrypt and auto_config (datacenters 7).</summary>
public static partial class EnrollmentLog
{
    /// <summary>A certificate from the servers is in use.</summary>
    [LoggerMessage(EventId = 7400, Level = LogLevel.Information, Message = "using a certificate from the servers: valid_until={Until}")]
    public static partial void Issued(ILogger log, string until);

    /// <summary>The certificate was not renewed in time.</summary>
    [LoggerMessage(EventId = 7401, Level = LogLevel.Warning, Message = "agent's client certificate has expired")]
    public static partial void Expired(ILogger log);

    /// <summary>One attempt to renew has failed.</summary>
    [LoggerMessage(EventId = 7402, Level = LogLevel.Warning, Message = "the agent's certificate was not renewed: error={Error}")]
    public static partial void NotRenewed(ILogger log, string error);

    /// <summary>One server has refused, or cannot be reached.</summary>
    [LoggerMessage(EventId = 7403, Level = LogLevel.Warning, Message = "{Method} RPC failed: addr={Address} error={Error}")]
    public static partial void CallFailed(ILogger log, string method, string address, string error);

    /// <summary>A configured address gives no server.</summary>
    [LoggerMessage(EventId = 7404, Level = LogLevel.Warning, Message = "failed to resolve a server address: addr={Address} error={Error}")]
    public static partial void NotResolved(ILogger log, string address, string error);

    /// <summary>An enrollment has failed, and will be repeated.</summary>
    [LoggerMessage(EventId = 7405, Level = LogLevel.Error, Message = "{Reason}")]
    public static partial void Failed(ILogger log, string reason);

    /// <summary>The saved enrollment cannot be used.</summary>
    [LoggerMessage(EventId = 7406, Level = LogLevel.Warning, Message = "auto-config.json is unusable, asking the servers again: error={Error}")]
    public static partial void NotRestored(ILogger log, string error);

    /// <summary>A server has accepted an intro token.</summary>
    [LoggerMessage(EventId = 7407, Level = LogLevel.Information, Message = "auto_config has configured a client agent: node={Node}")]
    public static partial void Configured(ILogger log, string node);

    /// <summary>The servers keep refusing the certificate.</summary>
    [LoggerMessage(EventId = 7408, Level = LogLevel.Warning, Message = "the servers refuse this agent's certificate, asking for a new one")]
    public static partial void Refused(ILogger log);

    /// <summary>The start waits for the first certificate.</summary>
    [LoggerMessage(EventId = 7409, Level = LogLevel.Warning,
        Message = "the DNS and HTTP ports stay closed until a server has issued this agent's certificate; retrying")]
    public static partial void PortsClosed(ILogger log);
}
