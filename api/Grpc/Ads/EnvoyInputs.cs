using Grpc.Core;
using Praetor.Api.MeshTopics;
using Praetor.Api.Proxy;
using Praetor.Api.ProxyConfig;
using Praetor.Core;
using Praetor.Core.Acl;
using Praetor.Core.Background;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.Mesh.Supply;
using Praetor.Runtime.Acl;

namespace Praetor.Api.Grpc.Ads;

/// <summary>All that is followed for one Envoy with one token and its rights. For one caller at a time.</summary>
internal sealed class EnvoyInputs : IDisposable
{
    private readonly string _token;
    private readonly Caller _reader;
    private readonly SnapshotComposer _inputs;
    private ProxyProblem? _planFailure;
    private volatile Action _planChanged;
    private volatile Action? _othersChanged;

    /// <param name="parts">Of the agent.</param>
    /// <param name="request">The proxy.</param>
    /// <param name="token">Reads all inputs.</param>
    /// <param name="reader">Its rights.</param>
    /// <param name="planChanged">Called on any thread.</param>
    /// <param name="othersChanged">The same for all inputs but the plan.</param>
    /// <param name="predecessor">See <see cref="ProxySource.Predecessor"/>.</param>
    public EnvoyInputs(EnvoyParts parts, PlanRequest request, string token, Caller reader, Action planChanged, Action othersChanged,
        ProxyPlan? predecessor = null)
    {
        (_token, _reader, _planChanged, _othersChanged) = (token, reader, planChanged, othersChanged);
        string localId = request.Node == parts.Request.Node ? request.Id : "";
        var agent = new FeedingAgent(
            parts.Subscriptions, token, request.Node, () => NodeFacts.TopicOf(parts.Agent, parts.Domains, localId, parts.Time));
        ProxySource source = ProxySource.In(agent, request.Id) with
        {
            IsForEnvoy = true,
            DeniesByDefault = parts.DeniesByDefault,
            Permissions = reader.Authorizer,
            RootChangeSpread = parts.RootChangeSpread,
            Leaves = parts.Leaves,
            Predecessor = predecessor,
        };
        _inputs = new SnapshotComposer(source, ProxyFence.None, agent.Subscriptions, () => _planChanged(), () => _othersChanged?.Invoke());
    }

    public ConfigSubscription Plan => _inputs.Config;

    /// <summary>Whether the catalog had the proxy at the last setup. Null if that could not be told.</summary>
    public bool? IsInCatalog { get; private set; }

    /// <summary>True if an input beside the plan has changed since the last setup.</summary>
    public bool HasNews => _inputs.HasChanged;

    /// <summary>Why inputs are not current.</summary>
    public IEnumerable<ProxyProblem> Failures => _planFailure is { } failure ? _inputs.Failures.Prepend(failure) : _inputs.Failures;

    public bool AreFor(string token, Caller reader) => token == _token && RemoteCallers.AreSame(reader, _reader);

    /// <summary>True if these are read with the same token as others, and its rights are not known to have changed.</summary>
    public bool MayStandInFor(EnvoyInputs other) => other._token == _token
        && (RemoteCallers.AreSame(other._reader, _reader) || other._reader.AccessorId == Caller.Unresolved);

    /// <summary>Goes on following without calling back, so that nothing refers to the stream any more.</summary>
    public void LeaveStream()
    {
        // The sets of a new layout could not be had any more in an outage.
        (_planChanged, _othersChanged) = (() => Duties.OfProcess.Track("plan of an Envoy", Task.Run(KeepUp)), null);
        _planChanged();
    }

    /// <summary>Returns the plan that an Envoy may use; null while there is none.</summary>
    /// <exception cref="PermissionDeniedException">The token is refused.</exception>
    public static ProxyPlan? PlanOf(ShownOffer state) => state switch
    {
        { Failure: { Rejection: Rejection.Forbidden } refusal } => throw new PermissionDeniedException(refusal.Text),
        _ => state.Plan,
    };

    /// <summary>Returns the newest setup; null while an input is missing.</summary>
    public ProxySetup? Compose(ProxySetup? inUse)
    {
        ShownOffer offer = Plan.Offer();
        bool isMissing = offer.Failure?.Rejection is Rejection.NotFound;
        IsInCatalog = isMissing || offer.Failure is null ? !isMissing : null;
        // The catalog gets a new registration a moment after the agent. That is no failure.
        _planFailure = inUse is null && isMissing ? null : offer.Problem;
        // A round without a plan would drop the certificates.
        if (PlanOf(offer) is null && inUse is not null)
            return null;
        return _inputs.Compose(offer, inUse);
    }

    public void Dispose() => _inputs.Dispose();

    /// <summary>Takes each offer in the place of the Envoy that has left.</summary>
    private void KeepUp()
    {
        if (Plan.Changes() is null)
            Plan.Whole();
    }
}
