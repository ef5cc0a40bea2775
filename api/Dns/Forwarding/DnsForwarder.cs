using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Praetor.Api.Dns.Answers;
using Praetor.Api.Dns.Lookups;
using Praetor.Api.Dns.Names;
using Praetor.Api.Dns.Preview;
using Praetor.Api.Dns.Recursion;
using Praetor.Api.Dns.Sockets;
using Praetor.Api.Dns.Wire;
using Praetor.Core.Ports;
using Praetor.Core.Views;
using Praetor.Runtime.Routing;
using Praetor.Runtime.Views;

namespace Praetor.Api.Dns.Forwarding;

/// <summary>
/// The DNS interface of a client agent. Answers from its views what it can. Sends other queries with this agent's settings to a server
/// and returns the reply unchanged. Queries for recursors go to this agent's own. Thread-safe.
/// </summary>
public sealed class DnsForwarder : IDnsListener
{
    /// <summary>Resolvers retry after a few seconds, so a later answer is useless.</summary>
    internal static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(5);

    private readonly DnsServerOptions _options;
    private readonly ServerRouter _servers;
    private readonly DnsBackend _backend;
    private readonly ResponderPool _responders;
    private readonly DeferredAnswers _answers;
    private readonly LastReplies _last;
    private readonly ServerQuestions _questions;
    private readonly DnsViews? _views;
    private readonly DnsListeners _listeners;
    private byte[] _settings;

    private DnsForwarder(DnsServerOptions options, DnsZone zone, ServerRouter servers, ViewFollower? views,
        Func<string, Core.Acl.Caller?> callerOf, TimeProvider time, ILogger logger)
    {
        // A client agent has no state. This backend only answers queries that need none, or that bring a view.
        _backend = new DnsBackend(zone, options.Agent, new DnsState(static () => throw new InvalidOperationException("no state"), static () => false), options.Options, time, logger)
        {
            Meters = options.Meters,
            Token = options.Token,
        };
        _last = new LastReplies(_backend, callerOf);
        _questions = new ServerQuestions(CallAsync, _last, time);
        _responders = new ResponderPool(_backend, options.Seed);
        _views = views is null ? null : new DnsViews(views, _backend, _responders, _last, options.Seed);
        _answers = new DeferredAnswers(AskAsync, _responders, new Recursors(() => _backend.Settings.Options, time, logger));
        _options = options;
        _servers = servers;
        _listeners = new DnsListeners(_answers, static _ => null, time, new RequestLog(logger, time))
        {
            NewShortcut = loop => _views is null ? null : new ViewResponder(_views, _backend, _last, ~options.Seed + (ulong)loop).Answer,
        };
        _settings = DnsQueryCodec.EncodeSettings(options.Domain, options.AltDomain, options.Options);
    }

    /// <inheritdoc/>
    public IEnumerable<string> DeadRecursors => _answers.DeadRecursors;

    /// <summary>Binds all addresses and starts to answer. <paramref name="callerOf"/> gives the rights for <see cref="LastReplies"/>.</summary>
    /// <exception cref="SocketException">An address cannot be bound.</exception>
    /// <exception cref="ArgumentException">A domain or the datacenter cannot be written as DNS labels.</exception>
    public static DnsForwarder Start(DnsServerOptions options, ServerRouter servers, ViewFollower? views,
        Func<string, Core.Acl.Caller?> callerOf, TimeProvider time, ILogger logger)
    {
        var zone = new DnsZone(options.Domain, options.AltDomain, options.Datacenter);
        var forwarder = new DnsForwarder(options, zone, servers, views, callerOf, time, logger);
        foreach ((Socket udp, Socket tcp) in BoundSockets.Bind(options.Addresses))
            forwarder._listeners.Listen(udp, tcp);
        return forwarder;
    }

    /// <inheritdoc/>
    public void Reload(DnsOptions options)
    {
        _backend.Reload(options);
        // Replies are no longer updated, so they must not come back when this is switched on again.
        if (options.LastKnownMaxAge <= TimeSpan.Zero)
            _last.Clear();
        Volatile.Write(ref _settings, DnsQueryCodec.EncodeSettings(_options.Domain, _options.AltDomain, options));
    }

    /// <inheritdoc/>
    public ValueTask<byte[]?> QueryAsync(
        ReadOnlyMemory<byte> packet, DnsTransport transport, IPAddress? client, string? token, CancellationToken cancellation) =>
        _answers.QueryAsync(packet, transport, client, token, cancellation);

    /// <inheritdoc/>
    public ValueTask<AnswerPreview> PreviewAsync(ReadOnlyMemory<byte> question, string reader, CancellationToken cancellation) => _answers.PreviewAsync(question, reader, cancellation);

    /// <summary>Closes all listeners and connections.</summary>
    public ValueTask DisposeAsync() => _listeners.DisposeAsync();

    /// <summary>Returns the reply, or SERVFAIL if no server answers and no last reply is known.</summary>
    private async ValueTask<PooledReply> AskAsync(ReadOnlyMemory<byte> packet, LateAsker asker, ResolvedHosts? resolved, CancellationToken cancellation)
    {
        long begun = _backend.Meters?.Begin() ?? 0;
        (ZoneKind Zone, RecordType Type) asked;
        ViewTopic? topic;
        string elsewhere;
        using (LentResponder lent = _responders.Take())
        {
            if (lent.Responder.TryAnswerWithoutState(packet.Span, asker.Transport, lent.Buffer, out int length))
                return lent.Keep(length, IDnsAnswers.LengthBytes);
            (asked, topic) = (lent.Responder.Asked, asker.HasOwnRights ? null : lent.Responder.AskedTopic);
            elsewhere = lent.Responder.AskedDatacenter;
        }

        asker = asker with { Token = asker.Token ?? _options.Token() };
        ViewQuestion? viewed = topic is null ? null : _views?.Find(topic.Value, elsewhere, packet.Span, asker, resolved);
        PooledReply reply = await _questions.AskAsync(packet, asker, resolved, cancellation, viewed).ConfigureAwait(false)
            ?? Fail(packet.Span, asker.Transport);
        if (topic is not null && elsewhere.Length == 0 && DnsViews.HasCode(reply, ResponseCode.NameError))
            _views?.NoteAbsence(topic.Value, asker.Token ?? "");
        if (reply.Array is not null)
            _backend.Meters?.Answered(begun, asked.Zone, asked.Type);
        return reply;
    }

    private async ValueTask<PooledReply> CallAsync(ReadOnlyMemory<byte> packet, LateAsker asker, ResolvedHosts? resolved, CancellationToken cancellation)
    {
        byte[] request = DnsQueryCodec.EncodeQuery(Volatile.Read(ref _settings), new DnsClientInfo(asker.Transport, asker.Address, _options.Agent, asker.Token, asker.Reader), packet.Span, resolved);
        ReadOnlyMemory<byte> answer = await _servers.AskAsync(ServerMethod.Dns, request, isRead: true, wait: TimeSpan.Zero, CallTimeout, cancellation).ConfigureAwait(false);
        return DnsQueryCodec.DecodeAnswer(answer.Span, IDnsAnswers.LengthBytes);
    }

    private PooledReply Fail(ReadOnlySpan<byte> packet, DnsTransport transport)
    {
        using LentResponder lent = _responders.Take();
        return lent.Keep(lent.Responder.Fail(packet, transport, lent.Buffer), IDnsAnswers.LengthBytes);
    }
}
