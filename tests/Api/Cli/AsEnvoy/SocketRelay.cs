using System.Net.Sockets;

namespace Praetor.Tests.Cli.AsEnvoy;

/// <summary>Copies the bytes of a Unix socket to a port and back, as Nomad does for an allocation.</summary>
internal sealed class SocketRelay : IDisposable
{
    private readonly Socket _listener = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);

    public SocketRelay(string path, string address, int port)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        _listener.Bind(new UnixDomainSocketEndPoint(path));
        _listener.Listen();
        _ = AcceptAsync(address, port);
    }

    public void Dispose() => _listener.Dispose();

    private async Task AcceptAsync(string address, int port)
    {
        while (true)
            _ = CopyAsync(await _listener.AcceptAsync(), address, port);
    }

    private static async Task CopyAsync(Socket accepted, string address, int port)
    {
        await using var near = new NetworkStream(accepted, ownsSocket: true);
        using var far = new TcpClient { NoDelay = true };
        await far.ConnectAsync(address, port);
        await Task.WhenAny(near.CopyToAsync(far.GetStream()), far.GetStream().CopyToAsync(near));
    }
}
