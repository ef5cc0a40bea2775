using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Praetor.Tests.Host.Gateways;

/// <summary>A service that answers one request on each connection with its name, the path, and the headers that begin with x-show.</summary>
internal sealed class NamedApp : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private int _connections;

    public NamedApp(string name, X509Certificate2? certificate = null)
    {
        _listener.Start();
        _ = Task.Run(async () =>
        {
            while (true)
                _ = AnswerAsync(await _listener.AcceptSocketAsync(), name, certificate);
        });
    }

    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    public int Connections => Volatile.Read(ref _connections);

    public void Dispose() => _listener.Dispose();

    private async Task AnswerAsync(Socket socket, string name, X509Certificate2? certificate)
    {
        Interlocked.Increment(ref _connections);
        await using var plain = new NetworkStream(socket, ownsSocket: true);
        await using Stream stream = certificate is null ? plain : new SslStream(plain);
        if (stream is SslStream secured)
            await secured.AuthenticateAsServerAsync(certificate!);
        using var reader = new StreamReader(stream);
        string body = $"{name} {(await reader.ReadLineAsync())?.Split(' ')[1]}";
        while (await reader.ReadLineAsync() is { Length: > 0 } header)
            body += header.StartsWith("x-show", StringComparison.OrdinalIgnoreCase) ? $" {header.Split(' ', 2)[1]}" : "";
        await stream.WriteAsync(Encoding.ASCII.GetBytes($"HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: {body.Length}\r\n\r\n{body}"));
    }
}
