using System.Security.Cryptography;
using Microsoft.Extensions.Logging;
using Praetor.Core.Background;
using Praetor.Core.Mesh.Supply;
using Praetor.Storage;

namespace Praetor.Api.ProxyConfig.Refusals;

/// <summary>The keys of an agent's marks (dataplane 11.5). Thread-safe.</summary>
/// <param name="dataDirectory">Keeps the agent's own key. If it is empty, the key ends with the process.</param>
/// <param name="ofServers">Returns a secret that all servers have in their state; empty on a client agent, and if there is none.</param>
/// <param name="log">Log.</param>
internal sealed class AccessKeys(string dataDirectory, Func<ReadOnlyMemory<byte>> ofServers, ILogger log)
{
    private const int SecretBytes = 32;

    /// <summary>Made at its first use, so that an agent without such proxies has no file.</summary>
    private readonly Lazy<AccessKey> _own = new(() => new AccessKey(Load(dataDirectory, log)));

    private readonly Lock _gate = new();

    /// <summary>The secret of the servers with its key, and the key before it: proxies get new marks only with their next change.</summary>
    private (ReadOnlyMemory<byte> Secret, AccessKey? Key, AccessKey? Former) _shared;

    /// <summary>Returns the key for new marks. A proxy of the catalog may come back to any server.</summary>
    public AccessKey For(bool isLocal) => (isLocal ? null : Shared().Key) ?? _own.Value;

    /// <summary>Returns the key that has sealed a mark for a proxy; null if this agent has none.</summary>
    public AccessKey? Of(AccessMark mark, string proxyId)
    {
        (AccessKey? present, AccessKey? former) = Shared();
        return Array.Find([_own.Value, present, former], key => key?.HasSealed(mark, proxyId) == true);
    }

    /// <summary>A new key only makes older marks unknown, so no failure stops the agent.</summary>
    private static byte[] Load(string dataDirectory, ILogger log)
    {
        byte[] made = RandomNumberGenerator.GetBytes(SecretBytes);
        if (dataDirectory.Length == 0)
            return made;
        string file = Path.Combine(dataDirectory, "proxies", "mark.key");
        try
        {
            if (DurableFile.Exists(file) && File.ReadAllBytes(file) is { Length: SecretBytes } stored)
                return stored;
            DurableFile.Replace(file, made);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            FeedLog.KeyNotKept(log, file, failure.Message);
            // Only the next start tries again.
            new DutyState("proxy files").Set(failure.Message);
        }

        return made;
    }

    private (AccessKey? Key, AccessKey? Former) Shared()
    {
        ReadOnlyMemory<byte> secret = ofServers();
        lock (_gate)
        {
            if (!secret.Span.SequenceEqual(_shared.Secret.Span))
                _shared = (secret, secret.IsEmpty ? null : new AccessKey(secret), _shared.Key);
            return (_shared.Key, _shared.Former);
        }
    }
}
