using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using Praetor.Api.Proxy.Security;
using Praetor.Tests.Proxy;

namespace Praetor.Tests.Grpc.SamePlace;

/// <summary>Instances that answer, with or without TLS, with their port and with what a request says about its client.</summary>
internal sealed class EchoingInstances : IDisposable
{
    public const string Nobody = "no instance";
    public const string Header = "result: ";

    private readonly SslStreamCertificateContext _certificate = new Credential(TestRoot.Local.LeafOf("shop")).Context;
    private readonly List<TcpListener> _listeners = [];

    public EchoingInstances(int count)
    {
        while (_listeners.Count < count)
        {
            _listeners.Add(new TcpListener(IPAddress.Loopback, 0));
            _listeners[^1].Start();
            _ = AcceptAsync(_listeners[^1]);
        }
    }

    public int[] Ports => [.. _listeners.Select(static each => ((IPEndPoint)each.LocalEndpoint).Port)];

    public static string Result(int port, Func<string, string?> header) =>
        $"{port} for={header("x-forwarded-for")?.Replace(" ", "", StringComparison.Ordinal)} real={header("x-real-ip")}.";

    public void Dispose() => _listeners.ForEach(static each => each.Dispose());

    /// <summary>Ends with the exception of the closed listener.</summary>
    private async Task AcceptAsync(TcpListener listener)
    {
        while (true)
            _ = ServeAsync(await listener.AcceptSocketAsync());
    }

    private async Task ServeAsync(Socket socket)
    {
        const byte Handshake = 0x16;
        await using var plain = new NetworkStream(socket, ownsSocket: true);
        await using var secured = new SslStream(plain);
        byte[] first = new byte[1];
        await socket.ReceiveAsync(first, SocketFlags.Peek);
        if (first[0] == Handshake)
            await secured.AuthenticateAsServerAsync(new SslServerAuthenticationOptions { ServerCertificateContext = _certificate });
        Stream stream = first[0] == Handshake ? secured : plain;
        using var reader = new StreamReader(stream);
        Dictionary<string, string> headers = new(StringComparer.OrdinalIgnoreCase);
        while (await reader.ReadLineAsync() is { } line)
        {
            if (line.Split(": ", 2) is [var name, var value])
                headers[name] = headers.TryGetValue(name, out string? earlier) ? $"{earlier},{value}" : value;
            if (line.Length > 0)
                continue;
            string result = Result(((IPEndPoint)socket.LocalEndPoint!).Port, each => headers.GetValueOrDefault(each));
            await stream.WriteAsync(Encoding.ASCII.GetBytes($"HTTP/1.1 200 OK\r\n{Header}{result}\r\ncontent-length: 0\r\n\r\n"));
            headers.Clear();
        }
    }
}
