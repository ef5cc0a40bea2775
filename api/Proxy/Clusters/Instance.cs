using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using Praetor.Api.Proxy.Http1;
using Praetor.Api.Proxy.Http2;
using Praetor.Api.Proxy.Links;
using Praetor.Api.Proxy.Security;
using Praetor.Core;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Plans.Pods;

namespace Praetor.Api.Proxy.Clusters;

/// <summary>An endpoint of a cluster, with its connections and its record of errors. It lives as long as plans name it. Thread-safe.</summary>
internal sealed class Instance
{
    private int _active;
    private volatile bool _isRemoved;

    // Made on first use: a proxy never calls most instances of a large upstream with HTTP.
    private Http1Pool? _http1;
    private Http2Pool? _http2;

    public Instance(Cluster cluster, PlanEndpoint endpoint)
    {
        (Cluster, Endpoint, Address) = (cluster, endpoint, AddressOf(endpoint));
        HostName = endpoint.Port == 0 || GoAddress.TryParse(endpoint.Address, out _) ? null : endpoint.Address;
        Hash = Balancer.Hash(Address);
    }

    public Cluster Cluster { get; }

    /// <summary>Health and weight change with the plan.</summary>
    public PlanEndpoint Endpoint { get; set; }

    public string Address { get; }

    /// <summary>Null for an IP address or a Unix socket.</summary>
    public string? HostName { get; }

    public ulong Hash { get; }

    /// <summary>Takes the place of the cluster's. Optional.</summary>
    public ClientTls? Tls { private get; init; }

    public ErrorRecord Errors { get; } = new();

    public Http1Pool Http1 => _http1 ?? Interlocked.CompareExchange(ref _http1, new Http1Pool(this), null) ?? _http1;

    public Http2Pool Http2 => _http2 ?? Interlocked.CompareExchange(ref _http2, new Http2Pool(this), null) ?? _http2;

    /// <summary>Running requests and TCP sessions.</summary>
    public int Active => Volatile.Read(ref _active);

    public static string AddressOf(PlanEndpoint endpoint) =>
        endpoint.Port == 0 ? endpoint.Address : Hosts.WithPort(endpoint.Address, endpoint.Port);

    /// <summary>Begins a request or session. <see cref="Leave"/> ends it.</summary>
    public void Enter() => Interlocked.Increment(ref _active);

    public void Leave()
    {
        if (Interlocked.Decrement(ref _active) > 0 || !_isRemoved)
            return;
        _http1?.Clear();
        _http2?.Clear();
    }

    /// <summary>Closes the pooled connections once the running requests are done.</summary>
    public void Remove()
    {
        Enter();
        _isRemoved = true;
        Leave();
    }

    /// <summary>Opens a connection, with the cluster's TLS.</summary>
    /// <exception cref="UpstreamException">That failed or took too long.</exception>
    public async Task<Link> ConnectAsync(Version? http, CancellationToken cancellation)
    {
        using var late = new Watchdog(Cluster.Time, ProxyLimits.Of(Cluster.Plan.ConnectTimeoutNs, ProxyLimits.Connect));
        using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, cancellation);
        Link? link = null;
        try
        {
            try
            {
                link = await DialAsync(Endpoint.Address, either.Token).ConfigureAwait(false);
            }
            catch (SocketException) when (Cluster.Plan.SecondAddress is { Length: > 0 } second)
            {
                link = await DialAsync(second, either.Token).ConfigureAwait(false);
            }

            if (Endpoint.Port > 0)
                link.Socket.NoDelay = true;
            Cluster.DeadPeers.Watch(link, link.Socket.RemoteEndPoint);
            if ((Tls ?? Cluster.Tls) is { } tls)
                await tls.ConnectAsync(link, http, either.Token).ConfigureAwait(false);
            Cluster.Stats.Connections.Add(1);
            return link;
        }
        catch (Exception error) when (Link.IsBreak(error) || error is ArgumentException or FormatException)
        {
            link?.Dispose();
            cancellation.ThrowIfCancellationRequested();
            Cluster.Stats.ConnectFailures.Add(1);
            if (late.Reason != Expiry.None)
                throw new UpstreamException(Failure.ConnectTimeout, "connection timeout") { IsOfHandshake = link is not null };
            throw new UpstreamException(Failure.Connect, error.Message, error as AuthenticationException)
            {
                IsOfHandshake = link is not null,
                IsUnresolved =
                    error is SocketException { SocketErrorCode: SocketError.HostNotFound or SocketError.TryAgain or SocketError.NoData },
            };
        }
    }

    private Task<Link> DialAsync(string host, CancellationToken cancellation)
    {
        int port = host.Length > 0 && host == Cluster.Plan.OwnAddress ? SidecarPorts.Mesh : Endpoint.Port;
        if (Cluster.Plan.SourceAddress.Length == 0 || !GoAddress.TryParse(host, out IPAddress? target))
            return Link.DialAsync(host, port, Cluster.UseEventLoops, cancellation);
        IPAddress source = GoAddress.Parse(Cluster.Plan.SourceAddress);
        IPAddress from = source.AddressFamily == target.AddressFamily ? source : GoAddress.Parse(PlanCluster.OtherLoopback);
        return Link.DialAsync(new IPEndPoint(target, port), from, Cluster.UseEventLoops, cancellation);
    }
}
