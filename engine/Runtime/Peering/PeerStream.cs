using System.Text;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Exports;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Peering;
using Praetor.Runtime.Server;
using Praetor.Runtime.Watches;

namespace Praetor.Runtime.Peering;

/// <summary>One open stream. It is the same on both sides: one loop exports, one imports, one sends heartbeats (datacenters 6.3).</summary>
internal sealed class PeerStream(ServerRuntime server, PeerStreams streams, PeeringRecord opened, IPeeringConnection connection, TimeProvider time)
{
    /// <summary>A peer can write this much to the log.</summary>
    private const double BytesPerSecond = 4 * 1024 * 1024;

    private static readonly TimeSpan s_heartbeat = TimeSpan.FromSeconds(3);

    /// <summary>Changes within this time after a round of exports are sent together.</summary>
    private static readonly TimeSpan s_roundPause = TimeSpan.FromMilliseconds(20);

    /// <summary>After this time a new stream brings the instances that were left out, for which there may be room by then.</summary>
    private static readonly TimeSpan s_retryRefused = TimeSpan.FromMinutes(10);

    private static readonly WatchTable[] s_exportedFrom = [WatchTable.Nodes, WatchTable.Services, WatchTable.Checks, WatchTable.ConfigEntries, WatchTable.CertificateAuthority];

    private readonly string _restore = server.Root.LastRestore;
    private readonly long _openedAt = time.GetTimestamp();
    private readonly TaskCompletionSource<ExportDifference> _difference = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile string _refused = "";
    private volatile PeerFacts? _received;

    /// <summary>Returns when one side has deleted the peering. Every other end is an exception.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        if (!opened.IsDialer)
            await connection.SendAsync(PeeringMessage.Accepted, default, cancellation).ConfigureAwait(false);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        byte[] digests = ExportDifference.DigestsOf(server.Root.OfPeer(opened.Name).Catalog);
        Task[] loops = [BeatAsync(ending.Token), ExportAsync(digests, ending.Token), ImportAsync(ending.Token)];
        Task first = await Task.WhenAny(loops).ConfigureAwait(false);
        await ending.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(loops).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (server.Root.Peerings.FindById(opened.Id) is { HasEnded: false })
            await first.ConfigureAwait(false);
    }

    /// <summary>Returns the peering as it is now.</summary>
    /// <exception cref="IOException">This stream is no longer valid for it.</exception>
    private PeeringRecord Current() => server.Root.Peerings.FindById(opened.Id) switch
    {
        _ when !server.IsReadyLeader => throw new IOException("node is not a leader anymore; cannot continue streaming"),
        _ when server.Root.LastRestore != _restore => throw new IOException("the state was restored from a snapshot"),
        { } now when now.HasEnded || (now.IsDialer ? now.PeerId == opened.PeerId : now.Secrets.Active == opened.Secrets.Active) => now,
        _ => throw new IOException("the peering was established anew"),
    };

    private async Task BeatAsync(CancellationToken cancellation)
    {
        while (_refused.Length == 0 || time.GetElapsedTime(_openedAt) < s_retryRefused)
        {
            Task leadershipChange = server.NextLeadershipChange;
            Current();
            await connection.SendAsync(PeeringMessage.Heartbeat, Encoding.UTF8.GetBytes(_refused), cancellation).ConfigureAwait(false);
            await leadershipChange.WithinAsync(s_heartbeat, time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        throw new IOException(_refused);
    }

    private async Task ExportAsync(byte[] digests, CancellationToken cancellation)
    {
        await SendAsync(PeeringMessage.Digests, digests, cancellation).ConfigureAwait(false);
        ExportDifference difference = await _difference.Task.WaitAsync(cancellation).ConfigureAwait(false);
        using WatchTicket changes = server.Watches.Register(WatchTopic.Table(WatchTable.Peerings));
        WatchTicket[] more = Array.ConvertAll(s_exportedFrom, table => server.Watches.Register(WatchTopic.Table(table), changes));
        try
        {
            for (PeerFacts? sent = null; !Current().HasEnded; await changes.WaitAsync(s_retryRefused, cancellation).ConfigureAwait(false))
            {
                sent = await ExportRoundAsync(server.Root, difference, sent, cancellation).ConfigureAwait(false);
                await time.Delay(s_roundPause, cancellation).ConfigureAwait(false);
            }
        }
        finally
        {
            Array.ForEach(more, static ticket => ticket.Dispose());
        }

        await SendAsync(PeeringMessage.Terminated, [], cancellation).ConfigureAwait(false);
        // The peer closes first. A close from here could discard the message.
        await time.Delay(s_heartbeat, cancellation).ConfigureAwait(false);
    }

    private async Task<PeerFacts> ExportRoundAsync(StateRoot root, ExportDifference difference, PeerFacts? sent, CancellationToken cancellation)
    {
        foreach (IReadOnlyList<ServiceUpdate> updates in difference.MessagesFor(root).TakeWhile(_ => !Current().HasEnded))
            await SendAsync(PeeringMessage.Services, FieldWriter.ToBytes(to => ServiceUpdate.WriteAll(to, updates)), cancellation).ConfigureAwait(false);
        PeerFacts facts = PeerAddresses.FactsOf(root, server.Datacenter);
        facts = facts with { Services = difference.Names, Addresses = opened.IsDialer ? [] : facts.Addresses };
        if (sent?.IsSameAs(facts) != true)
            await SendAsync(PeeringMessage.Facts, FieldWriter.ToBytes(facts.Write), cancellation).ConfigureAwait(false);
        return facts;
    }

    private async Task SendAsync(PeeringMessage kind, byte[] body, CancellationToken cancellation)
    {
        await connection.SendAsync(kind, body, cancellation).ConfigureAwait(false);
        streams.Update(opened, status => status with { LastSend = time.GetUtcNow() });
    }

    private async Task ImportAsync(CancellationToken cancellation)
    {
        ReceivedMessage message;
        do
        {
            message = await connection.ReceiveAsync(ImportRules.MaxMessageBytes, cancellation).ConfigureAwait(false);
            var started = Moment.Of(time);
            bool isHeartbeat = message.Kind == PeeringMessage.Heartbeat;
            streams.Update(opened, status => isHeartbeat
                ? status with { LastContact = started, LastHeartbeat = started.Wall }
                : status with { LastContact = started, LastReceive = started.Wall });
            Current();
            await TakeAsync(message).ConfigureAwait(false);
            // A peer that floods gets at most half of the apply loop, and a bounded share of the disk.
            TimeSpan pause = Moment.Of(time) - started + TimeSpan.FromSeconds(message.Body.Length / BytesPerSecond)
                + TimeSpan.FromMilliseconds(1);
            await time.Delay(pause < s_heartbeat ? pause : s_heartbeat, cancellation).ConfigureAwait(false);
        }
        while (message.Kind != PeeringMessage.Terminated);
    }

    /// <summary>Writes are never cancelled: the digests of the next stream must include them.</summary>
    private Task TakeAsync(ReceivedMessage message)
    {
        var from = new FieldReader(message.Body);
        switch (message.Kind)
        {
            case PeeringMessage.Digests when !_difference.Task.IsCompleted:
                _difference.SetResult(new ExportDifference(opened.Name, server.Datacenter, message.Body));
                return Task.CompletedTask;
            case PeeringMessage.Services:
                return TakeServicesAsync(ServiceUpdate.ReadAll(ref from));
            case PeeringMessage.Facts:
                _received = PeerFacts.Read(ref from);
                return PeeringToken.ErrorOf([.. _received.Roots.Take(ImportRules.MaxListed)]) is { } error ? throw new InvalidDataException($"a root is not a certificate: {error}") : TakeFactsAsync(_received);
            case PeeringMessage.Heartbeat:
                if (message.Body.Length > 0 && streams.Of(opened)?.Error == "")
                    streams.Report(opened, $"the peer reports: {PeerCalls.TextOf(message)}");
                // The roots of a shared trust domain count once its owner has them, too.
                return _received is not null && !Current().OwnsTrustDomain ? TakeFactsAsync(_received) : Task.CompletedTask;
            case PeeringMessage.Terminated:
                return server.ChangePeeringAsync(opened.Id, static peering => peering.Ended(PeeringState.Terminated), CancellationToken.None);
            default:
                throw new InvalidDataException($"unexpected message {(byte)message.Kind}");
        }
    }

    private async Task TakeServicesAsync(ServiceUpdate[] updates)
    {
        IReadOnlyList<ServiceUpdate> admitted = ImportRules.Admit(server.Root, opened.Name, updates, out string? problem);
        var import = new ImportServices(opened.Name, opened.Id, admitted);
        if (await ShortageAsync(import).ConfigureAwait(false) is { } shortage)
            (import, problem) = (import.WithoutGrowth(server.Root), $"new and larger instances are not imported: {shortage}");
        if (problem is not null && _refused.Length == 0)
            streams.Report(opened, _refused = problem);
        await server.ProposeAsLeaderAsync(import.Encode(), WriteOrigin.Replication).ConfigureAwait(false);
    }

    private async Task<string?> ShortageAsync(ImportServices import)
    {
        using CommandBuffer command = import.Encode();
        return server.Admission is { } admission ? await admission.RefusalAsync(command, server.Root).ConfigureAwait(false) : null;
    }

    /// <summary>Facts follow the services, so the imports are current again.</summary>
    private Task<PeeringRecord?> TakeFactsAsync(PeerFacts facts) => server.ChangePeeringAsync(opened.Id, peering =>
    {
        // The record may come from the next leader, which has newer facts.
        Current();
        return ImportRules.WithFacts(server.Root, peering, facts) with { LostAt = null, IsExpired = false };
    }, CancellationToken.None);
}
