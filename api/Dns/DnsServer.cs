using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Praetor.Api.Dns.Answers;
using Praetor.Api.Dns.Lookups;
using Praetor.Api.Dns.Names;
using Praetor.Api.Dns.Preview;
using Praetor.Api.Dns.Recursion;
using Praetor.Api.Dns.Sockets;

namespace Praetor.Api.Dns;

/// <summary>Settings of a DNS server. Only <see cref="Options"/> can be reloaded.</summary>
public sealed record DnsServerOptions
{
    /// <summary>Addresses to listen on. Each gets a UDP and a TCP listener on the same port. Port 0 selects a free one.</summary>
    public required IReadOnlyList<IPEndPoint> Addresses { get; init; }

    /// <summary>Top-level <c>domain</c>.</summary>
    public string Domain { get; init; } = "consul.";

    /// <summary>Top-level <c>alt_domain</c>; empty if unset.</summary>
    public string AltDomain { get; init; } = "";

    /// <summary>Local datacenter.</summary>
    public required string Datacenter { get; init; }

    /// <summary>Node name of this agent.</summary>
    public string Agent { get; init; } = "";

    /// <summary>Token of queries to this agent (acl 8); empty for the anonymous one. Secret.</summary>
    public Func<string> Token { get; init; } = static () => "";

    /// <summary>The <c>dns_config</c> keys.</summary>
    public DnsOptions Options { get; init; } = new();

    /// <summary>Metrics. Optional.</summary>
    public DnsMeters? Meters { get; init; }

    /// <summary>Seed for the order of answers.</summary>
    public ulong Seed { get; init; } = (ulong)Random.Shared.NextInt64();
}

/// <summary>
/// The DNS interface of a server. Answers queries for nodes and services from the newest state, over UDP and TCP. Thread-safe.
/// </summary>
public sealed class DnsServer : IDnsListener
{
    private readonly DnsBackend _backend;
    private readonly DeferredAnswers _answers;
    private readonly DnsListeners _listeners;

    private DnsServer(DnsBackend backend, ulong seed)
    {
        _backend = backend;
        _answers = new DeferredAnswers(new ResponderPool(backend, ~seed), new Recursors(() => backend.Settings.Options, backend.Time, backend.Logger));
        var log = new RequestLog(backend.Logger, backend.Time);
        _listeners = new DnsListeners(_answers, thread => new Responder(backend, seed + (ulong)thread), backend.Time, log);
    }

    /// <summary>The listening addresses with their actual ports, in the configured order.</summary>
    public IReadOnlyList<IPEndPoint> EndPoints => _listeners.EndPoints;

    /// <summary>Number of open TCP connections.</summary>
    public int ConnectionCount => _listeners.ConnectionCount;

    /// <inheritdoc/>
    public IEnumerable<string> DeadRecursors => _answers.DeadRecursors;

    /// <summary>Binds all addresses and starts to answer.</summary>
    /// <param name="options">Settings of the server.</param>
    /// <param name="state">Provides the state to answer from.</param>
    /// <param name="time">Clock for SOA serials, timeouts and latencies.</param>
    /// <param name="logger">Log.</param>
    /// <exception cref="SocketException">An address cannot be bound.</exception>
    /// <exception cref="ArgumentException">A domain or the datacenter cannot be written as DNS labels.</exception>
    public static DnsServer Start(DnsServerOptions options, DnsState state, TimeProvider time, ILogger logger)
    {
        DnsZone zone = new(options.Domain, options.AltDomain, options.Datacenter, options.Options.WanAddressesOutside);
        DnsServer server = new(new DnsBackend(zone, options.Agent, state, options.Options, time, logger) { Meters = options.Meters, Token = options.Token }, options.Seed);
        foreach ((Socket udp, Socket tcp) in BoundSockets.Bind(options.Addresses))
            server._listeners.Listen(udp, tcp);
        return server;
    }

    /// <inheritdoc/>
    public void Reload(DnsOptions options) => _backend.Reload(options);

    /// <inheritdoc/>
    public ValueTask<byte[]?> QueryAsync(
        ReadOnlyMemory<byte> packet, DnsTransport transport, IPAddress? client, string? token, CancellationToken cancellation) =>
        _answers.QueryAsync(packet, transport, client, token, cancellation);

    /// <inheritdoc/>
    public ValueTask<AnswerPreview> PreviewAsync(ReadOnlyMemory<byte> question, string reader, CancellationToken cancellation) => _answers.PreviewAsync(question, reader, cancellation);

    /// <summary>Closes all listeners and connections, and waits for running answers.</summary>
    public ValueTask DisposeAsync() => _listeners.DisposeAsync();
}
