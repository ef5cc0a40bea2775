using Microsoft.Extensions.Logging;

namespace Praetor.Api.Integrations.Vault;

/// <summary>Log events of the provider vault.</summary>
internal static partial class VaultLog
{
    [LoggerMessage(Level = LogLevel.Warning, Message = "the token for Vault is not renewed: error={Error}")]
    public static partial void TokenNotKept(ILogger log, string error);

    [LoggerMessage(Level = LogLevel.Warning, Message = "this server cannot use the stored settings for Vault: error={Error}")]
    public static partial void NotUsable(ILogger log, string error);

    [LoggerMessage(Level = LogLevel.Information, Message = "unmounted the PKI engine that no longer signs: path={Path}")]
    public static partial void Unmounted(ILogger log, string path);

    [LoggerMessage(Level = LogLevel.Warning, Message = "the PKI engine that no longer signs stays mounted: path={Path} error={Error}")]
    public static partial void NotUnmounted(ILogger log, string path, string error);

    [LoggerMessage(Level = LogLevel.Error, Message = "a refused change left another signer in the PKI engine: path={Path} error={Error}")]
    public static partial void SignerNotRestored(ILogger log, string path, string error);
}
