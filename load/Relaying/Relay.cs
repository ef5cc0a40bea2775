using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;

namespace Praetor.Load.Relaying;

/// <summary>
/// A network between sites on one machine. Agents bind to one loopback address and advertise another, where the relay passes TCP and UDP on. Between two sites it delays, counts
/// and cuts. Across a cut packets are lost and connections stand still, as when a cable is pulled; when it heals, connections go on. Thread-safe.
/// </summary>
/// <param name="delay">The time that bytes take from one site to another. A new connection costs one round trip more.</param>
public sealed class Relay(TimeSpan delay = default) : IAsyncDisposable
{
    /// <summary>The site of a sender that does not bind to an address given to <see cref="Add"/>.</summary>
    public const string Outside = "";

    private const int PieceBytes = 64 * 1024;

    /// <summary>Pieces on their way in one direction of a connection; then the sender waits.</summary>
    private const int WindowPieces = 1024;

    private readonly DelayLine? _line = delay > TimeSpan.Zero ? new DelayLine(delay) : null;
    private readonly CancellationTokenSource _stopping = new();
    private readonly ConcurrentDictionary<IPAddress, Place> _places = [];
    private readonly ConcurrentDictionary<(Place Place, int Port), Socket> _packets = [];
    private readonly ConcurrentDictionary<(string From, string To), long> _bytes = [];
    private readonly ConcurrentDictionary<Task, bool> _running = [];
    private Fault _fault = new(static _ => false);
    private TaskCompletionSource _reset = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Passes on what arrives at ports of the advertised address to the same ports of the bound one.</summary>
    public void Add(string site, string bound, string advertised, params int[] ports)
    {
        var place = new Place(site, IPAddress.Parse(bound), IPAddress.Parse(advertised));
        _places[place.Bound] = place;
        foreach (var port in ports)
        {
            var packets = _packets[(place, port)] = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
            packets.Bind(new IPEndPoint(place.Advertised, port));
            var listener = new TcpListener(place.Advertised, port);
            listener.Start();
            Run(PassPacketsAsync(packets, place, port));
            Run(AcceptAsync(listener, place, port));
        }
    }

    /// <summary>These sites and all others hear nothing of each other. Like each fault, it replaces the one before.</summary>
    public void CutOff(params string[] sites) => Change(way => sites.Contains(way.From) != sites.Contains(way.To.Site));

    /// <summary>One site and these others hear nothing of each other. The rest reach them all.</summary>
    public void Separate(string site, params string[] others) =>
        Change(way => (way.From == site && others.Contains(way.To.Site)) || (way.To.Site == site && others.Contains(way.From)));

    /// <summary>A firewall: packets and connections of one site do not reach another. Connections in the other direction are answered.</summary>
    public void Block(string from, string to) => Change(way => way.From == from && way.To.Site == to);

    /// <summary>For other sites, a port of the agent at a bound address accepts connections and never answers.</summary>
    public void Hang(string bound, int port) => Change(way => way.Port == port && way.To.Bound.Equals(IPAddress.Parse(bound)));

    /// <summary>Ends the fault.</summary>
    public void Heal() => Change(static _ => false);

    /// <summary>Closes all connections between sites, as a long cut does. Their bytes on the way are lost.</summary>
    public void Reset() => Interlocked.Exchange(ref _reset, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();

    /// <summary>Bytes of TCP and UDP that have been passed from one site to another.</summary>
    public long Bytes(string from, string to) => _bytes.GetValueOrDefault((from, to));

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        while (_running.Keys.FirstOrDefault(static work => !work.IsCompleted) is { } running)
            await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        // This may be the thread of the delay line, which cannot wait for its own end.
        await Task.Run(() => _line?.Dispose()).ConfigureAwait(false);
        _stopping.Dispose();
    }

    private void Change(Func<Way, bool> stops) => Interlocked.Exchange(ref _fault, new Fault(stops)).Over.SetResult();

    /// <summary>Errors of sockets end a task and nothing else: they mean that an agent is gone.</summary>
    private void Run(Task work)
    {
        _running[work] = true;
        _ = work.ContinueWith(ended => (ended.Exception, _running.TryRemove(ended, out _)), TaskScheduler.Default);
    }

    private Place? PlaceOf(EndPoint? sender) => _places.GetValueOrDefault(((IPEndPoint)sender!).Address);

    private Task TravelAsync(Way way) => way.IsLong && _line is not null ? _line.WaitAsync() : Task.CompletedTask;

    private void Count(string from, string to, int bytes) => _bytes.AddOrUpdate((from, to), bytes, (_, before) => before + bytes);

    private async Task PassPacketsAsync(Socket packets, Place to, int port)
    {
        using var closed = packets;
        var buffer = new byte[PieceBytes];
        while (true)
        {
            var received = await packets.ReceiveFromAsync(buffer, new IPEndPoint(IPAddress.Any, 0), _stopping.Token).ConfigureAwait(false);
            // The packet leaves from the sender's advertised address, so that the answer takes the same way.
            if (PlaceOf(received.RemoteEndPoint) is { } from && _packets.TryGetValue((from, port), out var exit))
                Run(PassPacketAsync(buffer[..received.ReceivedBytes], exit, new Way(from.Site, to, port)));
        }
    }

    private async Task PassPacketAsync(byte[] packet, Socket exit, Way way)
    {
        if (Volatile.Read(ref _fault).Stops(way))
            return;
        await TravelAsync(way).ConfigureAwait(false);
        Count(way.From, way.To.Site, packet.Length);
        await exit.SendToAsync(packet, way.Target, _stopping.Token).ConfigureAwait(false);
    }

    private async Task AcceptAsync(TcpListener listener, Place to, int port)
    {
        using var closed = listener;
        while (true)
            Run(ServeAsync(await listener.AcceptSocketAsync(_stopping.Token).ConfigureAwait(false), to, port));
    }

    private async Task ServeAsync(Socket accepted, Place to, int port)
    {
        using var near = accepted;
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(_stopping.Token);
        var way = new Way(PlaceOf(near.RemoteEndPoint)?.Site ?? Outside, to, port);
        var passing = PassConnectionAsync(near, way, ended.Token);
        Run(passing);
        await Task.WhenAny(passing, way.IsLong ? Volatile.Read(ref _reset).Task : passing).ConfigureAwait(false);
        await ended.CancelAsync().ConfigureAwait(false);
    }

    private async Task PassConnectionAsync(Socket near, Way way, CancellationToken ended)
    {
        using var far = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        near.NoDelay = far.NoDelay = true;
        await TravelAsync(way).ConfigureAwait(false);
        await UntilOpenAsync(way, ended).ConfigureAwait(false);
        await far.ConnectAsync(way.Target, ended).ConfigureAwait(false);
        await TravelAsync(way).ConfigureAwait(false);
        Task[] directions = [PassBytesAsync(near, far, way, (way.From, way.To.Site), ended), PassBytesAsync(far, near, way, (way.To.Site, way.From), ended)];
        Array.ForEach(directions, Run);
        await Task.WhenAny(directions).ConfigureAwait(false);
    }

    private async Task PassBytesAsync(Socket source, Socket target, Way way, (string From, string To) direction, CancellationToken ended)
    {
        var pieces = Channel.CreateBounded<(byte[] Bytes, Task Arrived)>(WindowPieces);
        Run(ReceiveAsync(source, pieces.Writer, way, ended));
        await foreach (var (bytes, arrived) in pieces.Reader.ReadAllAsync(ended).ConfigureAwait(false))
        {
            await arrived.ConfigureAwait(false);
            await UntilOpenAsync(way, ended).ConfigureAwait(false);
            Count(direction.From, direction.To, bytes.Length);
            for (var sent = 0; sent < bytes.Length;)
                sent += await target.SendAsync(bytes.AsMemory(sent), ended).ConfigureAwait(false);
        }

        // The end of a connection does not pass a cut either.
        await UntilOpenAsync(way, ended).ConfigureAwait(false);
    }

    private async Task ReceiveAsync(Socket source, ChannelWriter<(byte[], Task)> pieces, Way way, CancellationToken ended)
    {
        var buffer = new byte[PieceBytes];
        try
        {
            while (await source.ReceiveAsync(buffer, ended).ConfigureAwait(false) is var read and > 0)
                await pieces.WriteAsync((buffer[..read], TravelAsync(way)), ended).ConfigureAwait(false);
        }
        finally
        {
            pieces.Complete();
        }
    }

    private async Task UntilOpenAsync(Way way, CancellationToken ended)
    {
        while (Volatile.Read(ref _fault) is var fault && fault.Stops(way))
            await fault.Over.Task.WaitAsync(ended).ConfigureAwait(false);
    }

    private sealed record Place(string Site, IPAddress Bound, IPAddress Advertised);

    /// <summary>From the site that sends a packet, or opens a connection, to a port.</summary>
    private sealed record Way(string From, Place To, int Port)
    {
        public bool IsLong => From != To.Site;

        public IPEndPoint Target => new(To.Bound, Port);
    }

    private sealed class Fault(Func<Way, bool> stops)
    {
        public TaskCompletionSource Over { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public bool Stops(Way way) => way.IsLong && stops(way);
    }
}
