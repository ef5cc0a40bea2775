using Praetor.Core.Codec;
using Praetor.Core.Views;
using Praetor.Core.Views.Publishing;
using Praetor.Core.Views.Topics;
using Praetor.Runtime.Views;
using Praetor.Tests.Simulation.Views;

namespace Praetor.Tests.Simulation.Relays;

/// <summary>A topic as one token asks for it.</summary>
internal sealed record Question(string Token, ViewTopic Topic);

/// <summary>All that a view consists of.</summary>
/// <param name="Rights">Hash of the rights.</param>
/// <param name="Rows">Sum of the hashes of the encoded rows.</param>
/// <param name="HasHidden">Rows were left out.</param>
/// <param name="Index">Index of the topic.</param>
internal sealed record Truth(ulong Rights, ulong Rows, bool HasHidden, long Index)
{
    /// <summary>True if a view may show this. It keeps the higher index where a server's falls, as when tombstones are removed.</summary>
    public bool Allows(Truth had, ViewKind kind) =>
        had == this || (kind is not (ViewKind.Service or ViewKind.Key) && had.Index > Index && had with { Index = Index } == this);
}

/// <summary>The other datacenter: a real <see cref="Publisher"/>, and what each question had in each state that it was given.</summary>
internal sealed class FarDatacenter : IViewServer
{
    private readonly RelayWorld _world;
    private readonly TokenRights _rights;
    private readonly string _anonymous;
    private readonly Dictionary<(long Index, Question Question), Truth?> _truths = [];

    public FarDatacenter(RelayWorld world, RandomLog log)
    {
        (_world, Log, _anonymous) = (world, log, log.AnySecret());
        _rights = PublishedStates.RightsIn(() => log.Root);
        Publisher = new Publisher(log.Heap, RightsOf, RandomLog.Planning, pieceBytes: _world.PieceBytes);
    }

    public RandomLog Log { get; }

    public Publisher Publisher { get; private set; }

    /// <summary>The questions whose truths are kept.</summary>
    public HashSet<Question> Questions { get; } = [];

    /// <summary>Until then it confirms no barrier.</summary>
    public long LeaderlessUntilMs { get; set; }

    /// <summary>The calls that have arrived.</summary>
    public List<ViewCall> Calls { get; } = [];

    /// <summary>Number of rows that it has sent.</summary>
    public int SentRows { get; private set; }

    private bool HasLeader => _world.NowMs >= LeaderlessUntilMs;

    public Truth? TruthAt(long index, Question question) => _truths.GetValueOrDefault((index, question));

    /// <summary>Publishes what is committed.</summary>
    public void Advance()
    {
        foreach (Question question in Questions)
        {
            if (!_truths.ContainsKey((Log.Root.ClientIndex, question)))
                _truths[(Log.Root.ClientIndex, question)] = TruthOf(question);
        }

        Publisher.Advance(new ServerNow(Log.Root, "far", new LeaderContact(HasLeader, 7), _world.NowMs, DateTimeOffset.UnixEpoch));
    }

    public void Tick()
    {
        Advance();
        Publisher.Tick();
    }

    /// <summary>The relays have to go on with a server that knows nothing of them.</summary>
    public void Restart()
    {
        Publisher.CloseAll();
        Publisher = new Publisher(Log.Heap, RightsOf, RandomLog.Planning, pieceBytes: _world.PieceBytes);
    }

    public void Grant(string agent, PushDelivery push, byte credit) => Publisher.Grant(agent, push, credit);

    public void Take(string agent, ViewCall call, Action<byte[]> answer, PushDelivery? push = null)
    {
        Calls.Add(call);
        if (_world.Sabotage == RelaySabotage.TokenShared)
            call = call with { Follows = [.. call.Follows.Select(static follow => follow with { Token = "" })] };
        Advance();
        Publisher.Take(agent, call, call.Barrier != BarrierKind.None && HasLeader, delivery => answer(Inspected(delivery)), push);
    }

    public byte[] Inspected(byte[] delivery)
    {
        List<DeliveredItem> items = delivery.Length == 0 ? [] : DeliveredItem.AllOf(delivery, out _);
        SentRows += items.Sum(static item => item.Rows.Count);
        return _world.Sabotage == RelaySabotage.ChangeDropped && items.Find(static item => item.Kind == DeliveryItem.Changes) is { } lost
            ? [.. delivery[..lost.Bytes.Start], .. delivery[lost.Bytes.End..]]
            : delivery;
    }

    /// <summary>One of the log's tokens stands in for the anonymous one.</summary>
    private ViewRights? RightsOf(string secret) => _rights.Of(secret.Length == 0 ? _anonymous : secret);

    private Truth? TruthOf(Question question)
    {
        (TopicKind kind, string name) = (TopicKind.Of(question.Topic.Kind)!, question.Topic.Name);
        if (RightsOf(question.Token) is not { } rights || kind.RightsFor(name, rights) is not { } selecting)
            return null;
        Dictionary<string, object> found = [];
        var rows = new RowList(selecting, Collect);
        ulong sum = 0;
        (kind as TableTopic)?.AddRows(Log.Root, name, part: null, rows);
        foreach ((string key, object row) in kind is ComputedTopic computed
            ? computed.RowsOf(computed.Compute(Log.Root.VisibleTo(selecting), name, RandomLog.Planning, out _))
            : found)
            sum += Digest.HashOf(Digest.HashOf(key), FieldWriter.ToBytes(writer => kind.Write(writer, row, Log.Heap)));
        return new Truth(rights.Hash, sum, rows.Hidden > 0, (kind as TableTopic)?.HeadOf(Log.Root, name).Index ?? 1);

        ViewEnd Collect(string key, object row)
        {
            found[key] = row;
            return ViewEnd.None;
        }
    }
}
