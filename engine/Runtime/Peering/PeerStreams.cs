using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Exports;
using Praetor.Core.Ports;
using Praetor.Core.State.Peering;
using Praetor.Runtime.Server;

namespace Praetor.Runtime.Peering;

/// <summary>The streams of the leader, at most one for each peering, and what has become of them (datacenters 6.2, 6.3). Thread-safe.</summary>
public sealed class PeerStreams(ServerRuntime server, TimeProvider time, ILogger log)
{
    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<string, StreamStatus> _statuses = new();

    /// <summary>Returns the status of all streams, from the leader.</summary>
    /// <exception cref="NoLeaderException">There is none.</exception>
    public async Task<IReadOnlyList<StreamStatus>> AskAsync(CancellationToken cancellation) => server.IsReadyLeader ? [.. _statuses.Values]
        : Decode(await server.AskLeaderAsync(ServerMethod.PeeringStreams, default, () => Answer(), cancellation).ConfigureAwait(false));

    /// <summary>Answers <see cref="AskAsync"/> of another server.</summary>
    public byte[] Answer() => server.IsReadyLeader ? FieldWriter.ToBytes(to => to.List([.. _statuses.Values], static (to, status) => status.Write(to)))
        : throw new ServerErrorException((byte)ServerError.NotLeader, "node is not the leader");

    /// <summary>Publishes the gauges of each peering (datacenters 6.8).</summary>
    public void Observe(Meter meter)
    {
        // Gauge [peer_name, peer_id]: On the leader, 1 if the stream of a peering is connected and has no error, otherwise 0.
        meter.CreateObservableGauge("peering.healthy", () => Measure(peering => Of(peering) is { IsConnected: true, Error: "" } ? 1 : 0));
        // Gauge [peer_name, peer_id]: On the leader, the services that are exported to a peer.
        meter.CreateObservableGauge("peering.exported_services", () => Measure(peering => PeerExports.NamesFor(server.Root, peering.Name).Count));
    }

    internal StreamStatus? Of(PeeringRecord peering) => _statuses.GetValueOrDefault(peering.Id);

    /// <summary>Drops the status of streams that have ended.</summary>
    internal void Forget(Func<string, bool> byId)
    {
        lock (_gate)
        {
            foreach (StreamStatus status in _statuses.Values.Where(status => !status.IsConnected && byId(status.Id)))
                _statuses.TryRemove(status.Id, out _);
        }
    }

    /// <summary>Runs a stream until it ends, and records why.</summary>
    /// <exception cref="PeeringException">The peering has a stream already.</exception>
    internal async Task RunAsync(PeeringRecord peering, IPeeringConnection connection, CancellationToken cancellation)
    {
        Update(peering, status => status.IsConnected ? throw new PeeringException($"there is an active stream for the given PeerID \"{peering.Id}\"") : status with { IsConnected = true, Error = "" });
        PeeringLog.Connected(log, peering.Name);
        string error = "";
        try
        {
            await new PeerStream(server, this, peering, connection, time).RunAsync(cancellation).ConfigureAwait(false);
            PeeringLog.Ended(log, peering.Name);
        }
#pragma warning disable CA1031 // Whatever a peer causes ends only its own stream.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            error = cancellation.IsCancellationRequested ? "" : failure is InvalidDataException ? $"the peer sent invalid data: {failure.Message}" : failure.Message;
        }

        Report(peering, error);
        Update(peering, static status => status with { IsConnected = false });
    }

    /// <summary>Records an error, and logs it unless it is the same as before.</summary>
    internal void Report(PeeringRecord peering, string error)
    {
        if (error.Length > 0 && Of(peering)?.Error != error)
            PeeringLog.Failed(log, peering.Name, error);
        Update(peering, status => status with { Error = error });
    }

    /// <summary>Gives a reason to a lost peering of which this leader has seen no stream and no error.</summary>
    internal void ReportAbsent(PeeringRecord peering)
    {
        lock (_gate)
        {
            if (Of(peering) is null)
                Report(peering, "no stream since this server became the leader: the peer is down, is cut off, or has deleted the peering");
        }
    }

    internal void ReportExpired(PeeringRecord peering) => PeeringLog.Expired(log, peering.Name);

    internal void Update(PeeringRecord peering, Func<StreamStatus, StreamStatus> change)
    {
        lock (_gate)
            _statuses[peering.Id] = change(Of(peering) ?? new StreamStatus(peering.Id));
    }

    private static StreamStatus[] Decode(ReadOnlyMemory<byte> answer) => new FieldReader(answer.Span).List(6, StreamStatus.Read) ?? [];

    private IEnumerable<Measurement<long>> Measure(Func<PeeringRecord, long> value)
    {
        foreach (PeeringRecord peering in server.IsReadyLeader ? server.Root.Peerings.All() : [])
            yield return new Measurement<long>(value(peering), KeyValuePair.Create<string, object?>("peer_name", peering.Name), KeyValuePair.Create<string, object?>("peer_id", peering.Id));
    }
}

/// <summary>Log events of cluster peering.</summary>
internal static partial class PeeringLog
{
    [LoggerMessage(Level = LogLevel.Information, Message = "peering stream is open: peer_name={Peer}")]
    public static partial void Connected(ILogger log, string peer);

    [LoggerMessage(Level = LogLevel.Information, Message = "peering was deleted, its stream ends: peer_name={Peer}")]
    public static partial void Ended(ILogger log, string peer);

    [LoggerMessage(Level = LogLevel.Warning, Message = "peering stream error: peer_name={Peer} error={Error}")]
    public static partial void Failed(ILogger log, string peer, string error);

    [LoggerMessage(Level = LogLevel.Warning, Message = "the peer is lost for longer than peering.critical_after, so all instances imported from it are now critical: peer_name={Peer}")]
    public static partial void Expired(ILogger log, string peer);
}
