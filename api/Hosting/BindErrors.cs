using System.Net.Sockets;
using Praetor.Api.Config;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Hosting;

/// <summary>Explains why a listener could not be bound, with Consul's texts. Pure.</summary>
internal static class BindErrors
{
    /// <summary>Returns a text such as <c>listen tcp 127.0.0.1:8500: bind: address already in use</c>.</summary>
    /// <param name="error">The exception.</param>
    /// <param name="listeners">The addresses that may have failed. The text names one only if there is no other.</param>
    public static string Explain(Exception error, IReadOnlyList<ListenAddress> listeners)
    {
        if (error is SocketSetupException)
            return error.Message;
        var reason = Cause(error) switch
        {
            SocketError.AddressAlreadyInUse => "bind: address already in use",
            SocketError.AddressNotAvailable => "bind: cannot assign requested address",
            SocketError.AccessDenied => "bind: permission denied",
            _ => error.Message,
        };
        return listeners is [var culprit] ? $"listen {culprit.Network} {culprit}: {reason}" : reason;
    }

    private static SocketError Cause(Exception error)
    {
        for (var cause = error; cause is not null; cause = cause.InnerException)
        {
            if (cause is SocketException socket)
                return socket.SocketErrorCode;
        }

        return error is UnauthorizedAccessException ? SocketError.AccessDenied : SocketError.Success;
    }
}
