using Praetor.Core.Codec;
using Praetor.Core.Views;
using Praetor.Core.Views.Following;
using Praetor.Core.Views.Relaying;
using Praetor.Runtime.Views;

namespace Praetor.Tests.Simulation.Relays;

/// <summary>A server that drives a real <see cref="Relay"/> as its shell does.</summary>
internal sealed class RelayingServer : IViewServer
{
    /// <summary>Time for one way between the datacenters.</summary>
    public const int WanMs = 20;

    private readonly RelayWorld _world;
    private readonly string _name;

    public RelayingServer(RelayWorld world, string name, long maxBytes)
    {
        (_world, _name, Budget) = (world, name, new ViewBudget(maxBytes));
        Relay = NewRelay();
    }

    public ViewBudget Budget { get; }

    public Relay Relay { get; private set; }

    /// <summary>Until then it does not reach the other datacenter.</summary>
    public long CutUntilMs { get; set; }

    public void Tick() => Run(() => Relay.Tick());

    public void Restart()
    {
        Relay.CloseAll();
        Relay = NewRelay();
    }

    public void Grant(string agent, PushDelivery push, byte credit) => Run(() => Relay.Grant(agent, push, credit));

    public void Take(string agent, ViewCall call, Action<byte[]> answer, PushDelivery? push = null)
    {
        bool skipsBarrier = _world.Sabotage == RelaySabotage.BarrierStaysLocal && call is { Barrier: > BarrierKind.None, Follows.Count: 0 };
        Run(skipsBarrier
            ? () => Relay.Take(agent, call with { Barrier = BarrierKind.None }, delivery => answer(Confirmed(delivery)))
            : () => Relay.Take(agent, call, answer, push));
    }

    private static byte[] Confirmed(byte[] delivery) => delivery.Length == 0 ? delivery : FieldWriter.ToBytes(writer =>
    {
        var reader = new FieldReader(delivery);
        (Delivery.Read(ref reader) with { IsConfirmed = true }).Write(writer);
        writer.Raw(reader.Rest);
    });

    private Relay NewRelay() =>
        new(Budget, TokenRights.DecodeForRelay, () => (ulong)_world.Random.NextInt64(), _world.LocalTokens.Contains, _world.PieceBytes);

    /// <summary>Turns are short, so that calls arrive while others are left.</summary>
    private void Run(Action step)
    {
        Relay.Advance(_world.NowMs, DateTimeOffset.UnixEpoch, maxAgents: 2);
        step();
        Follower upstream = Relay.Upstream;
        while (upstream.NextCall(_world.NowMs) is { } call)
        {
            _world.Call(call, WanMs, () => _world.NowMs < CutUntilMs, _name, _world.Far, (pushed, grant) =>
            {
                upstream.OnPush(call, pushed, grant, _world.NowMs);
                Run(static () => { });
            }, answer =>
            {
                upstream.OnAnswer(call, answer ?? [], _world.NowMs);
                Run(static () => { });
            });
        }

        if (Budget.Bytes > Budget.MaxBytes)
            throw new InvalidOperationException($"beyond the budget: {Budget.Bytes} bytes");
        if (Relay.HasBacklog)
            _world.After(0, () => Run(static () => { }));
    }
}
