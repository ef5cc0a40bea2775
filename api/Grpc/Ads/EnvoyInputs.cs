using Grpc.Core;
using Praetor.Api.Proxy;
using Praetor.Api.ProxyFeed;
using Praetor.Core.Acl;
using Praetor.Core.Background;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Proxies;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Datacenters;

namespace Praetor.Api.Grpc.Ads;

/// <summary>All that is followed for one Envoy with one token and its rights. For one caller at a time.</summary>
internal sealed class EnvoyInputs : IAsyncDisposable
{
    private readonly string _token;
    private readonly Caller _reader;
    private readonly FollowedInputs _inputs;
    private readonly SetupComposer _composer;
    private ProxyProblem? _planFailure;
    private volatile Action _planChanged;
    private volatile Action? _othersChanged;

    /// <summary>A changed plan that waits for other inputs. It may have a deny, so a later plan that waits must not hide it.</summary>
    private ProxyPlan? _unsent;

    /// <param name="parts">Of the agent.</param>
    /// <param name="request">The proxy.</param>
    /// <param name="token">Reads all inputs.</param>
    /// <param name="reader">Its rights.</param>
    /// <param name="planChanged">Called on any thread.</param>
    /// <param name="othersChanged">The same for all inputs but the plan.</param>
    public EnvoyInputs(EnvoyParts parts, PlanRequest request, string token, Caller reader, Action planChanged, Action othersChanged)
    {
        (_token, _reader, _planChanged, _othersChanged) = (token, reader, planChanged, othersChanged);
        _inputs = new FollowedInputs(parts.Time, () => _othersChanged?.Invoke());
        string localId = request.Node == parts.Request.Node ? request.Id : "";
        var agent = new FeedingAgent(parts.Followers, token, request.Node, () => NodeFacts.Of(parts.Agent, parts.Domains, localId));
        ProxySource source = ProxySource.In(agent, request.Id) with
        {
            IsForEnvoy = true,
            DeniesByDefault = parts.DeniesByDefault,
            Share = new FollowerShare(parts.Followers, token, reader.Authorizer),
            RootChangeSpread = parts.RootChangeSpread,
            Leaves = parts.Leaves,
        };
        _composer = new SetupComposer(source, _inputs, source.FollowersOf(parts.Time), ProxyFence.None);
        Plan = new FollowedPlan(source, parts.Time, () => _planChanged());
    }

    public FollowedPlan Plan { get; }

    /// <summary>True if an input beside the plan has changed since the last setup.</summary>
    public bool HasNews => _inputs.HasNews;

    /// <summary>Why inputs are not current.</summary>
    public IEnumerable<ProxyProblem> Failures => _planFailure is { } failure ? _inputs.Failures.Prepend(failure) : _inputs.Failures;

    public bool AreFor(string token, Caller reader) => token == _token && RemoteCallers.AreSame(reader, _reader);

    /// <summary>True if these are read with the same token as others, and its rights are not known to have changed.</summary>
    public bool MayStandInFor(EnvoyInputs other) => other._token == _token
        && (RemoteCallers.AreSame(other._reader, _reader) || other._reader.AccessorId == RemoteCallers.Unresolved);

    /// <summary>Goes on following without calling back, so that nothing refers to the stream any more.</summary>
    public void LeaveStream()
    {
        // The sets of a new layout could not be had any more in an outage.
        (_planChanged, _othersChanged) = (() => Duties.OfProcess.Track("plan of an Envoy", Task.Run(Plan.Changes)), null);
        _planChanged();
    }

    /// <summary>Returns the plan that an Envoy may use; null while there is none.</summary>
    /// <exception cref="PermissionDeniedException">The token is refused.</exception>
    /// <exception cref="RpcException">The server cannot plan for Envoy.</exception>
    public static ProxyPlan? PlanOf(Followed<ProxyPlan> state) => state switch
    {
        { Failure: { Rejection: Rejection.Forbidden } refusal } => throw new PermissionDeniedException(refusal.Text),
        // Older servers ignore the parameter. Their plan lacks overrides and extensions, and may have its listeners closed.
        { Value: { Envoy: null } } =>
            throw EnvoyStatus.NotBuilt("a server of an older release has made the plan; Envoy needs all servers upgraded"),
        _ => state.Value,
    };

    /// <summary>Returns the newest setup; null while an input is missing.</summary>
    public async ValueTask<ProxySetup?> ComposeAsync(ProxySetup? inUse)
    {
        Followed<ProxyPlan> plan = Plan.Whole();
        // The catalog gets a new registration a moment after the agent. That is no failure.
        _planFailure = inUse is null && plan.Failure?.Rejection is Rejection.NotFound ? null : plan.ProblemOf("plan", ProblemKind.Plan);
        if (plan.IsRefused)
            _unsent = null;
        ProxyPlan? newest = PlanOf(plan) ?? _unsent;
        // A round without a plan would drop the certificates.
        if (newest is null && inUse is not null)
            return null;
        _inputs.BeginRound();
        ProxySetup? setup = _composer.Complete(newest, inUse);
        _unsent = setup is null && inUse is not null ? newest : null;
        await _inputs.EndRoundAsync().ConfigureAwait(false);
        return setup;
    }

    public async ValueTask DisposeAsync()
    {
        await Plan.DisposeAsync().ConfigureAwait(false);
        await _inputs.DisposeAsync().ConfigureAwait(false);
    }
}
