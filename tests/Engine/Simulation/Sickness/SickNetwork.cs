using Praetor.Core.Consensus;

namespace Praetor.Tests.Simulation.Sickness;

/// <summary>
/// The connections between servers, as the transport has them: one for messages in their order, and one for heartbeats that overtake.
/// A connection that passes no bytes breaks after a while.
/// </summary>
internal sealed class SickNetwork(SickWorld world)
{
    /// <summary>The transport's limit for bytes without an acknowledgement.</summary>
    public const int BreaksAfterMs = 5000;

    private const int LongestShortMessage = 1400;

    private readonly Dictionary<(SickServer From, SickServer To, bool IsAhead), Connection> _connections = [];

    /// <summary>Tells which further messages get lost.</summary>
    public Func<RaftMessage, bool> Loses { get; set; } = static _ => false;

    /// <summary>The time until all that was sent so far has arrived. A message keeps the speed that it had when it was sent.</summary>
    public long BusyMs => _connections.Values.Select(connection => connection.FreeAtMs - world.NowMs).Append(0).Max();

    /// <summary>True if a call and its answer get through. The caller is null for a client agent.</summary>
    public bool Carries(SickServer? caller, SickServer called, int requestBytes = 0, int answerBytes = 0) => called.IsUp
        && !Has(Ailment.NoCalls, caller, called) && !Blocks(caller, called, requestBytes) && !Blocks(called, caller, answerBytes);

    public void Send(SickServer from, RaftMessage message)
    {
        SickServer to = world.Find(message.To);
        bool isAhead = message is { Kind: RaftMessageKind.Append, Index: 0, Count: 0 };
        if (!_connections.TryGetValue((from, to, isAhead), out Connection? connection))
            _connections[(from, to, isAhead)] = connection = new Connection();
        long bytes = 30 + message.Entries.ToArray().Sum(static entry => (long)entry.SizeBytes);
        bool isLost = Has(Ailment.OnlySomeKinds, from, to) && (world.Sickness.LostKinds & (1 << (int)message.Kind)) != 0;
        if (connection.IsBlocked || isLost || Loses(message))
            return;
        if (Blocks(from, to, bytes))
        {
            Block(connection, isAhead ? null : from, to);
            return;
        }

        long transferMs = Has(Ailment.SlowLink, from, to) ? bytes * (world.Servers.Count - 1) / world.Sickness.LinkBytesPerMs : 0;
        connection.FreeAtMs = Math.Max(connection.FreeAtMs, world.NowMs + world.Random.Next(1, 4)) + transferMs;
        world.After(connection.FreeAtMs - world.NowMs, () => to.Step(RaftEvent.Received(world.NowMs, message)));
    }

    private void Block(Connection connection, SickServer? told, SickServer to)
    {
        connection.IsBlocked = true;
        if (world.Missing == MissingRepair.LossUnnoticed)
            return;
        world.After(BreaksAfterMs, () =>
        {
            connection.IsBlocked = false;
            told?.Step(RaftEvent.PeerUnreachable(world.NowMs, to.Id));
        });
    }

    private bool Blocks(SickServer? from, SickServer? to, long bytes) =>
        Has(Ailment.StuckLink, from, to) || (bytes > LongestShortMessage && Has(Ailment.OnlyShortMessages, from, to));

    private bool Has(Ailment ailment, SickServer? from, SickServer? to) =>
        (from?.Ailment == ailment && world.Sickness.AffectsOutput) || (to?.Ailment == ailment && world.Sickness.AffectsInput);

    private sealed class Connection
    {
        public long FreeAtMs { get; set; }

        public bool IsBlocked { get; set; }
    }
}
