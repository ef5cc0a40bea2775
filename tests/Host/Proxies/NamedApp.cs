using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Praetor.Tests.Host.Proxies;

/// <summary>A service that answers each HTTP request with its name. A request for <c>/held</c> waits for <see cref="Release"/>.</summary>
internal sealed class NamedApp : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _stopping = new();

    public NamedApp(string name)
    {
        _listener.Start();
        Port = ((IPEndPoint)_listener.LocalEndpoint).Port;
        _ = AcceptAsync(Encoding.ASCII.GetBytes($"HTTP/1.1 200 OK\r\nContent-Length: {name.Length}\r\n\r\n{name}"));
    }

    public int Port { get; }

    public TaskCompletionSource Held { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public TaskCompletionSource Release { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public void Dispose()
    {
        _stopping.Cancel();
        _listener.Dispose();
    }

    private async Task AcceptAsync(byte[] answer)
    {
        while (true)
            _ = ServeAsync(await _listener.AcceptSocketAsync(_stopping.Token), answer);
    }

    private async Task ServeAsync(Socket socket, byte[] answer)
    {
        using var reader = new StreamReader(new NetworkStream(socket, ownsSocket: true));
        while (await reader.ReadLineAsync(_stopping.Token) is { } line)
        {
            if (line.StartsWith("GET /held", StringComparison.Ordinal) && Held.TrySetResult())
                await Release.Task;
            if (line.Length == 0)
                await socket.SendAsync(answer);
        }
    }
}
