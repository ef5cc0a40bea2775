using System.Net;
using System.Net.Sockets;

namespace Praetor.Tests.Transport;

/// <summary>One connection to a server. In one direction, it passes only the bytes that the test allows.</summary>
internal sealed class HeldLink : IAsyncDisposable
{
    private const int StepBytes = 16 * 1024;

    private readonly Socket _listener = NewSocket();
    private readonly CancellationTokenSource _ended = new();
    private readonly Task _running;
    private long _allowedBytes = long.MaxValue;
    private long _passedBytes;

    public HeldLink(IPEndPoint server, bool holdsRequests)
    {
        _listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        _listener.Listen();
        _running = RunAsync(server, holdsRequests);
    }

    public string Address => _listener.LocalEndPoint!.ToString()!;

    /// <summary>The bytes that have passed in the held direction.</summary>
    public long PassedBytes => Volatile.Read(ref _passedBytes);

    public void Hold() => Volatile.Write(ref _allowedBytes, PassedBytes);

    public void Release() => Volatile.Write(ref _allowedBytes, long.MaxValue);

    /// <summary>Completes when so many more bytes have passed.</summary>
    public Task PassAsync(int bytes)
    {
        long allowed = Interlocked.Add(ref _allowedBytes, bytes);
        return Wire.UntilAsync(() => PassedBytes >= allowed);
    }

    public async ValueTask DisposeAsync()
    {
        await _ended.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        _listener.Dispose();
        _ended.Dispose();
    }

    /// <summary>Small buffers, so that the link itself holds little.</summary>
    private static Socket NewSocket() =>
        new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp)
        {
            ReceiveBufferSize = 128 * 1024,
            SendBufferSize = 128 * 1024,
            NoDelay = true,
        };

    private async Task RunAsync(IPEndPoint server, bool holdsRequests)
    {
        using Socket caller = await _listener.AcceptAsync(_ended.Token);
        using Socket callee = NewSocket();
        await callee.ConnectAsync(server, _ended.Token);
        await Task.WhenAll(CopyAsync(caller, callee, holdsRequests), CopyAsync(callee, caller, !holdsRequests));
    }

    private async Task CopyAsync(Socket from, Socket to, bool isHeld)
    {
        byte[] buffer = new byte[StepBytes];
        while (await from.ReceiveAsync(buffer, _ended.Token) is > 0 and int count)
        {
            while (isHeld && PassedBytes >= Volatile.Read(ref _allowedBytes))
                await Task.Delay(1, _ended.Token);
            if (isHeld)
                Interlocked.Add(ref _passedBytes, count);
            await to.SendAsync(buffer.AsMemory(0, count), _ended.Token);
        }
    }
}
