using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Praetor.Tests.Host;

/// <summary>A service that answers each HTTP request with its name. A request for <c>/held</c> waits for <see cref="Release"/>.</summary>
internal sealed class NamedApp : IDisposable
{
    private readonly TcpListener _listener;
    private readonly CancellationTokenSource _stopping = new();
    private int _connections;

    public NamedApp(string name, bool echoes = false, X509Certificate2? certificate = null, IPAddress? address = null)
    {
        _listener = new(address ?? IPAddress.Loopback, 0);
        _listener.Start();
        Port = ((IPEndPoint)_listener.LocalEndpoint).Port;
        _ = Task.Run(async () =>
        {
            while (true)
                _ = ServeAsync(await _listener.AcceptSocketAsync(_stopping.Token), name, echoes, certificate);
        });
    }

    public int Port { get; }

    public int Connections => Volatile.Read(ref _connections);

    public TaskCompletionSource Held { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public TaskCompletionSource Release { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Also answers with the path and the headers that begin with x-show, and then closes the connection.</summary>
    public static NamedApp Echoing(string name, X509Certificate2? certificate = null) => new(name, echoes: true, certificate);

    public void Dispose()
    {
        _stopping.Cancel();
        _listener.Dispose();
    }

    private async Task ServeAsync(Socket socket, string name, bool echoes, X509Certificate2? certificate)
    {
        Interlocked.Increment(ref _connections);
        await using var plain = new NetworkStream(socket, ownsSocket: true);
        await using Stream stream = certificate is null ? plain : new SslStream(plain);
        if (stream is SslStream secured)
            await secured.AuthenticateAsServerAsync(certificate!);
        using var reader = new StreamReader(stream);
        while ((await reader.ReadLineAsync(_stopping.Token))?.Split(' ') is [_, string path, ..])
        {
            if (path == "/held" && Held.TrySetResult())
                await Release.Task;
            string body = echoes ? $"{name} {path}" : name;
            while (await reader.ReadLineAsync(_stopping.Token) is { Length: > 0 } header)
                body += echoes && header.StartsWith("x-show", StringComparison.OrdinalIgnoreCase) ? $" {header.Split(' ', 2)[1]}" : "";
            await stream.WriteAsync(Encoding.ASCII.GetBytes($"HTTP/1.1 200 OK\r\n{(echoes ? "Connection: close\r\n" : "")}Content-Length: {body.Length}\r\n\r\n{body}"));
            if (echoes)
                return;
        }
    }
}
