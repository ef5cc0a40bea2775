using System.IO.Compression;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Dns;
using Praetor.Api.Dns.Answers;
using Praetor.Api.Dns.Lookups;
using Praetor.Api.Dns.Names;
using Praetor.Api.Dns.Wire;
using Praetor.Api.Http;
using Praetor.Api.Http.Catalog;
using Praetor.Api.Http.Health;
using Praetor.Api.Http.Pipeline;
using Praetor.Core.Acl;
using Praetor.Core.State;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Server;
using Praetor.Runtime.Watches;
using Praetor.Tests.Dns;
using Praetor.Tests.Support;

namespace Praetor.Tests.ReadModel;

/// <summary>An answer by HTTP. Its body is no longer compressed, and is valid until the next question.</summary>
internal sealed record HttpAnswer(int Status, bool HasHidden, ReadOnlyMemory<byte> Body);

/// <summary>The HTTP routes and the DNS responder of one agent, without sockets. They answer from the root that they are given.</summary>
internal sealed class AskedAgent : IReadState, ICallerResolver
{
    private readonly ApiApplication _application;
    private readonly Responder _responder;
    private readonly byte[] _reply = new byte[DnsLimits.MessageBytes];
    private readonly MemoryStream _sent = new();
    private readonly MemoryStream _unpacked = new();
    private Moment _moment = null!;

    public AskedAgent(Random random)
    {
        var time = new ManualTime();
        var routes = new RouteTable();
        CatalogEndpoints.Map(routes);
        HealthEndpoints.Map(routes);
        HttpOptions http = random.OneIn(4) ? new() { WholeListBytes = 5000, SharedListBytes = 20_000 } : new();
        _application = new(new ApiServices(null, http, time, NullLoggerFactory.Instance) { Callers = this }, routes);

        OnlyPassing = random.OneIn(4);
        var state = new DnsState(() => Root, () => true) { Callers = this };
        var options = new DnsOptions { OnlyPassing = OnlyPassing };
        var backend = new DnsBackend(new DnsZone("consul", "", "dc1", ""), "n0", state, options, time, NullLogger.Instance);
        _responder = new Responder(backend, (ulong)random.Next());
    }

    /// <summary>True if DNS also leaves out the instances with a warning.</summary>
    public bool OnlyPassing { get; }

    public StateRoot Root => _moment.Root;

    public WatchHub Watches => throw new NotSupportedException("no question waits");

    public bool KnowsLeader => true;

    public TimeSpan SinceLeaderContact => TimeSpan.Zero;

    public async Task<HttpAnswer> GetAsync(Moment moment, string target, bool acceptsGzip)
    {
        _moment = moment;
        _sent.SetLength(0);
        var exchange = new TestExchange("GET", $"/v1/{target}", _sent);
        if (acceptsGzip)
            exchange.Headers.Add("Accept-Encoding", "gzip");
        var request = new ApiRequest(_application.Services) { State = this };
        request.Begin(exchange);
        await _application.ServeAsync(request);
        await exchange.FlushAsync();
        AnswerHead head = request.Answer;
        Assert.Equal(_sent.Length, head.ContentLength ?? _sent.Length);
        MemoryStream body = head.First("Content-Encoding") is null ? _sent : Unpack();
        bool hasHidden = head.First(HeaderNames.FilteredByAcls) is not null;
        var answer = new HttpAnswer(head.Status, hasHidden, body.GetBuffer().AsMemory(0, (int)body.Length));
        request.End();
        return answer;
    }

    public DnsMessage Resolve(Moment moment, DnsQuery query, DnsTransport transport)
    {
        _moment = moment;
        ViewedState? view = moment.View is null ? null : new(moment.Root, moment.Caller.Authorizer, LastKnownAge: null);
        var inputs = new ResolvedInputs(null, null, View: view);
        int length = _responder.Answer(query.ToBytes(), new DnsClientInfo(transport, []), _reply, inputs with { IsInHurry = true });
        if (length is Responder.NeedsBuild or Responder.NeedsWalk)
            length = _responder.Answer(query.ToBytes(), new DnsClientInfo(transport, []), _reply, inputs);
        Assert.True(length > 0, $"the responder returns {length}");
        return DnsMessage.Parse(_reply.AsSpan(0, length));
    }

    public ValueTask<Caller> ResolveAsync(string secret, CancellationToken cancellation) => new(_moment.Caller);

    public ValueTask<StateRoot> ReadAsync(ReadConsistency consistency, CancellationToken cancellation) => new(Root);

    public bool NeedsConfirmation(ReadConsistency consistency) => false;

    public TimeSpan? CacheAge(bool isReused) => null;

    private MemoryStream Unpack()
    {
        _sent.Position = 0;
        _unpacked.SetLength(0);
        using var gzip = new GZipStream(_sent, CompressionMode.Decompress, leaveOpen: true);
        gzip.CopyTo(_unpacked);
        return _unpacked;
    }
}
