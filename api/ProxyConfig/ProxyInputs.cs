using Praetor.Api.Proxy;
using Praetor.Core;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.Mesh.Supply;
using Praetor.Runtime.Subscriptions;

namespace Praetor.Api.ProxyConfig;

/// <summary>All subscriptions of one proxy, built-in or Envoy: its plan, and what that refers to. For one caller at a time.</summary>
internal sealed class ProxyInputs : IDisposable
{
    private readonly SubscriptionGroup _others;
    private readonly SetupComposer _composer;

    /// <param name="source">Of the proxy.</param>
    /// <param name="fence">Limits its files.</param>
    /// <param name="hub">Runs the subscriptions.</param>
    /// <param name="planChanged">Called on any thread.</param>
    /// <param name="othersChanged">The same for all inputs but the plan.</param>
    public ProxyInputs(ProxySource source, ProxyFence fence, SubscriptionHub hub, Action planChanged, Action othersChanged)
    {
        _others = new SubscriptionGroup(hub, source.Token, othersChanged, source.Permissions);
        _composer = new SetupComposer(source, _others, fence);
        Plan = new ConfigSubscription(source, hub, planChanged);
    }

    public ConfigSubscription Plan { get; }

    /// <summary>True if an input beside the plan has changed since the last setup.</summary>
    public bool HasNews => _others.HasChanged;

    /// <summary>Why inputs beside the plan are not current.</summary>
    public IEnumerable<ProxyProblem> Failures => _others.Failures;

    /// <summary>Makes a setup; null while an input is missing. The caller tells <see cref="Plan"/> when the proxy has taken it.</summary>
    /// <param name="offer">The newest result of <see cref="ConfigSubscription.Offer"/>.</param>
    /// <param name="inUse">The setup that the proxy has. Optional.</param>
    /// <param name="otherwise">The plan to go on with if none is offered, so that certificates are still renewed. Optional.</param>
    /// <param name="presence">Gets a step with the news whether the proxy is still registered. Optional.</param>
    /// <param name="isRegistered">True if it is known to be, whatever its token sees.</param>
    public ProxySetup? Compose(ShownOffer offer, ProxySetup? inUse, ProxyPlan? otherwise = null,
        ProxyPresence? presence = null, bool isRegistered = false)
    {
        _others.BeginRound();
        presence?.Step(isRegistered ? true : IsRegistered(offer, presence.State), _others.Alarm.NowMs);
        _others.WakeAt(presence?.WakeAtMs);
        ProxySetup? setup = _composer.Complete(offer.Plan ?? otherwise, inUse, Plan.IsOverdue, isCurrent: offer.Failure is null);
        if (setup is null && offer.Plan is { } plan)
            Plan.Tell(new PlanEvent.Postponed(plan));
        _others.EndRound();
        return setup;
    }

    public void Dispose()
    {
        Plan.Dispose();
        _others.Dispose();
    }

    /// <summary>Tells whether the proxy is registered. If the catalog lacks it, its agent decides: that mends a restored catalog.</summary>
    private bool? IsRegistered(ShownOffer offer, Presence before)
    {
        if (offer is { Plan: not null, Failure: null })
            return true;
        bool isInDoubt = offer.Failure?.Rejection == Rejection.NotFound || before != Presence.Registered;
        return isInDoubt && _composer.Facts() is { } facts ? !facts.IsUnregistered : null;
    }
}
