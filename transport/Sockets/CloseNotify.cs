using System.Net.Security;
using System.Runtime.CompilerServices;

namespace Praetor.Transport.Sockets;

/// <summary>The alert that ends one direction of TLS (RFC 8446 6.1).</summary>
public static class CloseNotify
{
    /// <summary>Sends it. Another thread may read meanwhile, but must not write.</summary>
    public static Task SendAsync(SslStream secured)
    {
        // Reads and writes of SslStream call OpenSSL under this lock, but its shutdown does not. Beside a read, that corrupts memory.
#pragma warning disable RS0030
        lock (LockOf(secured))
            return secured.ShutdownAsync();
#pragma warning restore RS0030
    }

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "get__handshakeLock")]
    private static extern object LockOf(SslStream secured);
}
