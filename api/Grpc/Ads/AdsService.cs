using System.Diagnostics.Metrics;
using Grpc.Core;
using Praetor.Api.Grpc.Protos.Discovery;
using Praetor.Api.Grpc.Serving;

namespace Praetor.Api.Grpc.Ads;

/// <summary>The aggregated discovery service of xDS (dataplane 2). Thread-safe.</summary>
internal sealed class AdsService : AggregatedDiscoveryService.AggregatedDiscoveryServiceBase
{
    private readonly GrpcCaller _callers;
    private readonly AdsLog _log;
    private readonly TimeProvider _time;
    private int _streams;
    private int _streamsWithoutToken;

    public AdsService(GrpcCaller callers, AdsLog log, TimeProvider time, Meter meter)
    {
        (_callers, _log, _time) = (callers, log, time);
        KeyValuePair<string, object?> version = KeyValuePair.Create<string, object?>("version", "v3");
        // Gauge [version]: Open xDS streams.
        meter.CreateObservableGauge("xds.server.streams", () => new Measurement<long>(Volatile.Read(ref _streams), version));
        // Gauge: Open xDS streams without a token.
        meter.CreateObservableGauge("xds.server.streamsUnauthenticated", () => (long)Volatile.Read(ref _streamsWithoutToken));
    }

    /// <summary>Makes the feed of an Envoy.</summary>
    public required Func<AdsClient, IAdsFeed> DeltaFeeds { get; init; }

    /// <summary>Makes the silent stream of an Envoy whose token is refused. Without it, such a stream only ends.</summary>
    public Func<AdsClient, RefusedEnvoy>? Refused { get; init; }

    /// <summary>Makes the feed of a client of the state-of-the-world method.</summary>
    public required Func<AdsClient, IAdsFeed> WorldFeeds { get; init; }

    /// <inheritdoc cref="AdsPump.Note"/>
    public Func<AdsClient, bool, IDisposable?>? Note { get; init; }

    /// <summary>Bounds the streams that need no token.</summary>
    public AnonymousStreams Anonymous { get; init; } = new();

    public override Task DeltaAggregatedResources(
        IAsyncStreamReader<DeltaDiscoveryRequest> requestStream,
        IServerStreamWriter<DeltaDiscoveryResponse> responseStream,
        ServerCallContext context) =>
        RunAsync(new DeltaWire(requestStream, responseStream), DeltaFeeds, context);

    public override Task StreamAggregatedResources(
        IAsyncStreamReader<DiscoveryRequest> requestStream,
        IServerStreamWriter<DiscoveryResponse> responseStream,
        ServerCallContext context) =>
        RunAsync(new WorldWire(requestStream, responseStream), WorldFeeds, context);

    private async Task RunAsync(AdsWire wire, Func<AdsClient, IAdsFeed> feeds, ServerCallContext context)
    {
        int withoutToken = GrpcCaller.TokenOf(context).Length == 0 ? 1 : 0;
        Interlocked.Increment(ref _streams);
        Interlocked.Add(ref _streamsWithoutToken, withoutToken);
        try
        {
            var pump = new AdsPump(wire, feeds, context, _callers, Anonymous, _log)
            {
                Refused = wire is DeltaWire ? Refused : null,
                Note = Note,
            };
            await pump.RunAsync(_time).ConfigureAwait(false);
        }
        finally
        {
            Interlocked.Decrement(ref _streams);
            Interlocked.Add(ref _streamsWithoutToken, -withoutToken);
        }
    }
}
