using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using Praetor.Api.Proxy.Http1;
using Praetor.Api.Proxy.Http2;
using Praetor.Api.Proxy.Links;
using Praetor.Api.Proxy.Observing;
using Praetor.Api.Proxy.Security;
using Praetor.Core.Background;
using Praetor.Core.Mesh.Identities;
using Praetor.Core.Mesh.Plans;
using Praetor.Transport.Sockets;

namespace Praetor.Api.Proxy.Listeners;

/// <summary>An accepted connection: it finds its entrance, does the handshake, and hands over to TCP, HTTP/1.1 or HTTP/2.</summary>
internal sealed class Connection : IDisposable
{
    private readonly Lock _gate = new();
    private readonly Listener _listener;
    private readonly TaskCompletionSource _drain = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile Entrance? _entrance;
    private volatile bool _isSession;
    private long _drainBegan;

    public Connection(Socket socket, Listener listener)
    {
        _listener = listener;
        Source = BoundSocket.PeerOf(socket);
        Destination = BoundSocket.Plain(socket.LocalEndPoint);
        if (Source is not null)
            socket.NoDelay = true;
        // Before the question for its original destination: if that fails, the runtime takes the socket for disconnected.
        Link = new Link(socket, Services.Options.UseEventLoops ? LoopStream.Of(socket) : null);
        OriginalDestination = listener.Rules.Plan.IsTransparent ? SocketFacts.OriginalDestination(socket) : null;
        Destination = OriginalDestination ?? Destination;
        Watchdog = new Watchdog(Services.Time, ProxyLimits.Handshake);
    }

    public ProxyServices Services => _listener.Services;

    public Link Link { get; }

    public Watchdog Watchdog { get; }

    /// <summary>Null on a Unix socket, as is <see cref="Destination"/>.</summary>
    public IPEndPoint? Source { get; }

    /// <summary>What the client has dialed.</summary>
    public IPEndPoint? Destination { get; }

    /// <summary>The same, but null unless the connection was redirected: passing any other one on would be a loop.</summary>
    public IPEndPoint? OriginalDestination { get; }

    public string? ServerName { get; private set; }

    /// <summary>Null unless the entrance requires a certificate.</summary>
    public Caller? Caller { get; private set; }

    /// <summary>That of the newest plan, so that each request meets the current intentions and routes (dataplane 11.4).</summary>
    public Entrance? Entrance => _entrance;

    /// <summary>Null unless routes of pods decide where it goes.</summary>
    public PodRouter? Router => _entrance?.Plan.Pod is null ? null : _listener.Rules.Pods;

    /// <summary>Completes at the start of a drain.</summary>
    public Task Draining => _drain.Task;

    public bool IsDraining => Draining.IsCompleted;

    /// <summary>True once the client has had time to learn that the connection drains. Its rules may be out of date by then.</summary>
    public bool IsOverdue => IsDraining && Services.Time.GetElapsedTime(Volatile.Read(ref _drainBegan)) > ProxyLimits.StreamsWhileDraining;

    /// <summary>Returns the task that serves the connection, so that the state of the handshake need not live as long.</summary>
    public async Task<Task> OpenAsync()
    {
        if (_listener.Rules.NeedsServerName(this) && !(_listener.Rules.IsAtSharedPort(this) && await IsSilentAsync().ConfigureAwait(false)))
            ServerName = await ClientHello.ServerNameAsync(Link, Watchdog.Token).ConfigureAwait(false);
        Entrance? entrance;
        lock (_gate)
            entrance = _entrance = _listener.Rules.Find(this);
        if (entrance is null)
        {
            if (_listener.Rules.Log is { Settings.DisableListenerLogs: false } log)
                log.Write(new CallRecord(this, null) { Flags = "NR" });
            return Task.CompletedTask;
        }

        if (entrance.Tls is { } tls && !await TrySecureAsync(tls).ConfigureAwait(false))
            return Task.CompletedTask;
        // Only callers from the mesh. A visitor of a gateway may be offline for a while, and come back.
        if (Caller is not null || (entrance.Tls is null && ServerName is not null))
            Services.DeadPeers.Watch(Link, Source);
        entrance.Stats.Connections.Add(1);
        if (entrance.Routes is null)
            return BeginSession();
        // The first bytes tell the version, with and without TLS.
        Watchdog.Watch(ProxyLimits.IdleRequest, isResting: true);
        using ITimer silence = WatchSilence(entrance.Stats.Requests.Completed);
        while (Link.Unread.Length < Http2Server.Preface.Length && Http2Server.Preface.StartsWith(Link.Unread.Span))
        {
            if (!await Link.FillAsync(Watchdog.Token).ConfigureAwait(false))
                return Task.CompletedTask;
        }

        Watchdog.Watch(ProxyLimits.Never);
        return Link.Unread.Span.StartsWith(Http2Server.Preface) ? Services.Http2.ServeAsync(this) : new Http1Exchange(this).RunAsync();
    }

    /// <summary>Moves to the listener's new rules. If they would not have accepted the connection as it is, it drains under the old ones.</summary>
    public void Follow()
    {
        lock (_gate)
        {
            if (_entrance is not { } old)
                return;
            if (_listener.Rules.Find(this) is { } next && next.Plan.Tls?.RequiresClient == old.Plan.Tls?.RequiresClient && (next.Routes is null) == (old.Routes is null))
            {
                _entrance = next;
                return;
            }
        }

        Drain();
        if (_isSession && EscapesIntentions())
            Abort();
    }

    /// <summary>Lets HTTP end after its running requests. TCP sessions go on.</summary>
    public void Drain()
    {
        if (!IsDraining)
            Volatile.Write(ref _drainBegan, Services.Time.GetTimestamp());
        _drain.TrySetResult();
        Watchdog.Drain();
    }

    public void Abort()
    {
        Watchdog.Expire(Expiry.Gone);
        Link.Abort();
    }

    /// <summary>Ends sending, and reads until the client closes too. See <see cref="ProxyLimits.Linger"/>.</summary>
    public async Task LingerAsync()
    {
        Watchdog.Watch(ProxyLimits.Linger);
        await Link.EndWritingAsync(Watchdog.Token).ConfigureAwait(false);
        do
            Link.Consume(Link.Unread.Length);
        while (await Link.FillAsync(Watchdog.Token).ConfigureAwait(false));
    }

    /// <summary>The client speaks no HTTP. <paramref name="what"/> says what it did.</summary>
    public void NoteMismatch(string what) => _listener.NoteMismatch(Entrance!, what);

    /// <summary>Intentions deny a call.</summary>
    /// <param name="forwarded">The header in which a mesh gateway names the real caller. Optional.</param>
    public void NoteDenied(string? forwarded = null)
    {
        Entrance entrance = Entrance!;
        SpiffeId? caller = (forwarded is null ? null : Security.Caller.IdentityOf(forwarded)) ?? Caller?.Id;
        entrance.Stats.Denied.Add(1);
        entrance.Stats.Refused.Add(NameOf(caller, entrance));
        _listener.Refusals.Denied(_listener.Name, caller);
    }

    /// <summary>A route of a gateway refuses a request for lack of a JWT.</summary>
    public void NoteRefusedByRoute()
    {
        EntranceStats stats = Entrance!.Stats;
        stats.Denied.Add(1);
        stats.Refused.Add(RefusedCallers.Visitor);
        _listener.Refusals.RefusedByRoute(_listener.Name, Source);
    }

    public void Dispose()
    {
        Watchdog.Dispose();
        Link.Dispose();
    }

    private static string NameOf(SpiffeId? caller, Entrance entrance) =>
        caller is null ? RefusedCallers.Unverified : entrance.Access?.NameOf(caller) ?? caller.ToString();

    /// <summary>Hands over to TCP. The rules may have changed during the handshake.</summary>
    private Task BeginSession()
    {
        _isSession = true;
        return IsDraining && EscapesIntentions() ? Task.CompletedTask : TcpSession.RunAsync(this);
    }

    /// <summary>
    /// True if the service now speaks HTTP, and its intentions do not allow all requests of this caller. A TCP session from before may
    /// carry requests for ever, and nothing would check them.
    /// </summary>
    private bool EscapesIntentions() => _listener.Rules.Find(this) is { Routes: not null, Access: { } access } && !access.Allows(Caller);

    /// <summary>Browsers and pools open spare connections, so silence counts only while the entrance serves no other request.</summary>
    private DutyTimer WatchSilence(long servedBefore) => new DutyTimer(Services.Time, "silent caller", () =>
    {
        if (Entrance!.Stats.Requests.Completed == servedBefore)
            NoteMismatch("connected and sent nothing, as if it waited for a greeting");
    }).After(ProxyLimits.Silence);

    private async Task<bool> IsSilentAsync()
    {
        using var late = Services.Time.Deadline(ProxyLimits.Of(PlanListener.HelloWaitNs, default));
        using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, Watchdog.Token);
        try
        {
            return !await Link.FillAsync(either.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (late.IsCancellationRequested)
        {
            return true;
        }
    }

    private async Task<bool> TrySecureAsync(ServerTls tls)
    {
        // A health check connects and leaves. That is no failed handshake.
        if (Link.Unread.IsEmpty && !await Link.FillAsync(Watchdog.Token).ConfigureAwait(false))
            return false;
        try
        {
            (Caller, string name) = await tls.AcceptAsync(Link, Watchdog.Token).ConfigureAwait(false);
            ServerName ??= name;
            if (Entrance!.LacksPort(name))
                throw new AuthenticationException("the caller asks for a named port, and the service has none");
            return true;
        }
        catch (AuthenticationException error)
        {
            NoteFailedHandshake(error.Message);
            return false;
        }
    }

    /// <summary>Only a port of the mesh refuses callers here. Scanners fail all day at the public port of a gateway.</summary>
    private void NoteFailedHandshake(string error)
    {
        Entrance entrance = Entrance!;
        ProxyLog.HandshakeFailed(Services.Log, _listener.Name, $"{Source}", error);
        if (entrance.Plan.Tls is not { RequiresClient: true })
            return;
        entrance.Stats.Refused.Add(NameOf(Caller?.Id, entrance));
        _listener.Refusals.Unverified(_listener.Name, Source, error);
    }
}
