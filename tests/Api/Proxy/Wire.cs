using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Praetor.Api.Proxy;
using Praetor.Api.Proxy.Security;

namespace Praetor.Tests.Proxy;

/// <summary>Either end of a connection, for tests that choose every byte.</summary>
internal sealed class Wire(Socket socket) : IDisposable
{
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private readonly byte[] _buffer = new byte[64 * 1024];
    private Stream _stream = new NetworkStream(socket);
    private string _received = "";

    public X509Certificate2 ServerCertificate => (X509Certificate2)((SslStream)_stream).RemoteCertificate!;

    public static EndPoint EndPointOf(string address) => address.StartsWith('/') ? new UnixDomainSocketEndPoint(address) : IPEndPoint.Parse(address);

    public async Task<Wire> SecureAsync(ProxyCertificate? certificate, string serverName = "", string? protocol = null)
    {
        var secured = new SslStream(_stream);
        _stream = secured;
        await secured.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
        {
            TargetHost = serverName,
            ApplicationProtocols = protocol is null ? null : [new(protocol)],
            ClientCertificateContext = certificate is null ? null : new Credential(certificate).Context,
            CertificateChainPolicy = MeshTrust.PolicyOf([]),
            RemoteCertificateValidationCallback = static (_, presented, _, _) => presented is not null,
        }).WaitAsync(Patience);
        return this;
    }

    public Task SendAsync(string text) => _stream.WriteAsync(Encoding.Latin1.GetBytes(text)).AsTask();

    public void EndSending() => socket.Shutdown(SocketShutdown.Send);

    /// <summary>Reads up to and including a mark; by default, a head.</summary>
    public async Task<string> ReadAsync(string mark = "\r\n\r\n")
    {
        while (!_received.Contains(mark, StringComparison.Ordinal))
            Assert.True(await ReceiveAsync(), $"the connection ended before {mark}: {_received}");
        int end = _received.IndexOf(mark, StringComparison.Ordinal) + mark.Length;
        (string read, _received) = (_received[..end], _received[end..]);
        return read;
    }

    /// <summary>Reads until the connection is closed or reset.</summary>
    public async Task<string> ReadToEndAsync()
    {
        while (await ReceiveAsync())
        {
        }

        return _received;
    }

    /// <summary>Asserts that bytes pass both ways between this end and another one.</summary>
    public async Task TalkToAsync(Wire other)
    {
        await SendAsync("ping.");
        Assert.Equal("ping.", await other.ReadAsync("."));
        await other.SendAsync("pong.");
        Assert.Equal("pong.", await ReadAsync("."));
    }

    /// <summary>Copies bytes in both directions, until the sockets are closed.</summary>
    public Task JoinAsync(Wire other) => Task.WhenAny(_stream.CopyToAsync(other._stream), other._stream.CopyToAsync(_stream));

    public void Dispose() => socket.Dispose();

    private async Task<bool> ReceiveAsync()
    {
        try
        {
            int count = await _stream.ReadAsync(_buffer).AsTask().WaitAsync(Patience);
            _received += Encoding.Latin1.GetString(_buffer, 0, count);
            return count > 0;
        }
        catch (IOException)
        {
            return false;
        }
    }
}

/// <summary>A service whose connections the test accepts and answers itself.</summary>
internal sealed class WireApp : IDisposable
{
    private readonly Socket _listener;
    private readonly List<Wire> _accepted = [];

    public WireApp(string address = "127.0.0.1:0")
    {
        _listener = new Socket(Wire.EndPointOf(address).AddressFamily, SocketType.Stream, ProtocolType.Unspecified);
        _listener.Bind(Wire.EndPointOf(address));
        _listener.Listen();
    }

    public int Port => ((IPEndPoint)_listener.LocalEndPoint!).Port;

    public bool HasCaller => _listener.Poll(0, SelectMode.SelectRead);

    public async Task<Wire> AcceptAsync()
    {
        _accepted.Add(new Wire(await _listener.AcceptAsync().WaitAsync(Wire.Patience)));
        return _accepted[^1];
    }

    /// <summary>Accepts a connection, and reads the head of its first request.</summary>
    public async Task<Wire> AcceptRequestAsync()
    {
        Wire wire = await AcceptAsync();
        await wire.ReadAsync();
        return wire;
    }

    public void Dispose()
    {
        // A child process of another test holds a closed listener open while it starts.
        if (OperatingSystem.IsLinux() && !_listener.SafeHandle.IsClosed)
            _listener.Shutdown(SocketShutdown.Both);
        _listener.Dispose();
        _accepted.ForEach(static wire => wire.Dispose());
    }
}
