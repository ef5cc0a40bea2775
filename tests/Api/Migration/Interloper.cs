using System.Net;
using System.Net.Sockets;
using Praetor.Tests.Host;

namespace Praetor.Tests.Migration;

/// <summary>Relays requests to a server, and lets another client act just before the first PUT.</summary>
internal sealed class Interloper : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly Func<Task> _act;
    private bool _hasActed;

    public Interloper(HostedAgent server, string requests)
    {
        _act = () => ClusterPair.SendAsync(server, requests);
        _listener.Start();
        _ = ServeAsync(server.Address);
    }

    public string Flag => $"-http-addr={_listener.LocalEndpoint}";

    public void Dispose() => _listener.Dispose();

    private async Task ServeAsync(string address)
    {
        try
        {
            while (true)
                _ = RelayAsync(await _listener.AcceptSocketAsync(), address);
        }
        catch (Exception closed) when (closed is SocketException or InvalidOperationException)
        {
            // The test has ended.
        }
    }

    private async Task RelayAsync(Socket accepted, string address)
    {
        using var client = new NetworkStream(accepted, ownsSocket: true);
        using var server = new TcpClient(address, 8500);
        await Task.WhenAny(server.GetStream().CopyToAsync(client), PassRequestsAsync(client, server.GetStream()));
    }

    private async Task PassRequestsAsync(Stream client, Stream server)
    {
        byte[] buffer = new byte[64 * 1024];
        for (int count; (count = await client.ReadAsync(buffer)) > 0;)
        {
            if (buffer.AsSpan(0, count).StartsWith("PUT /"u8) && !Interlocked.Exchange(ref _hasActed, true))
                await _act();
            await server.WriteAsync(buffer.AsMemory(0, count));
        }
    }
}
