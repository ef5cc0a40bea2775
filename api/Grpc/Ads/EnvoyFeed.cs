using Grpc.Core;
using Praetor.Api.Grpc.Patches;
using Praetor.Api.Grpc.Xds;
using Praetor.Api.Proxy;
using Praetor.Api.ProxyConfig;
using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Plans.Access;
using Praetor.Core.Mesh.Plans.Envoy;
using Praetor.Core.Mesh.Plans.Sets;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.Mesh.Supply;
using Praetor.Core.Mesh.Xds;
using Praetor.Runtime.Acl;

namespace Praetor.Api.Grpc.Ads;

/// <summary>
/// Supplies the stream of an Envoy. Changed endpoints are sent alone, without waiting for a turn. Any other change rebuilds the
/// configuration in this proxy's turn (dataplane 2.5). While an input is missing, Envoy keeps its last configuration, and one that
/// has just started gets what <see cref="KeptEnvoys"/> has.
/// </summary>
internal sealed class EnvoyFeed(AdsClient client, EnvoyParts parts) : IAdsFeed
{
    private const string LeafPrefix = ProxyAccess.LeafPrefix;

    private readonly EnvoyAdmission _admission = new(client, parts);
    private readonly Action _wake = client.Wake;
    private readonly BuildSchedule _schedule = new(parts.Pacing);
    private readonly OverrideTrial _trial = new(client);
    private readonly WorkingPatches _patches = new();
    private readonly ProxyPresence _presence = new();
    private readonly UnreadParts _unread = new(client);
    private readonly UnplannedEnvoy _unplanned = new(client, parts);
    private EnvoyInputs? _inputs;

    /// <summary>The hashes of the intentions in the last configuration. Streams of one service share them.</summary>
    private string[] _intentions = [];

    /// <summary>Of the last configuration, only the certificates and the far clusters: what must outlast a failure.</summary>
    private ProxySetup? _inUse;
    private IReadOnlyList<ProxyProblem> _leftOut = [];
    private Caller _builtFor = Caller.None;

    /// <summary>The tokens of the last configuration from <see cref="_inputs"/>; null if they have not given one.</summary>
    private ServedTokens? _servedFor;

    /// <summary>The rights for the last setup, if that has come from kept inputs.</summary>
    private Authorizer? _keptFor;
    private long _keptAtUs;
    private bool _isPatched;

    /// <summary>The plan may have other targets than the configuration, whose names of endpoints must not get their instances.</summary>
    private bool _isPlanAhead;
    private bool _hasTakenOver;
    private bool _hasWaited;
    private long _endpointsSentUs = long.MinValue;
    private volatile bool _hasPlanChanged;
    private volatile bool _haveOthersChanged;
    private volatile bool _isAskedToKeep;

    public void Expect(XdsRequest request)
    {
        if (request.Node is { IsTooOld: true })
            _admission.AdmitForReport();
        else if (request is DeltaRequest { InitialVersions.Count: > 0 } first)
            _trial.Review(first);
    }

    public bool Receive(XdsRequest request)
    {
        _trial.Review();
        if (request is DeltaRequest { InitialVersions.Count: > 0 } first)
        {
            _admission.HasReconnected = true;
            _unplanned.Recall(first);
            // The request that makes the feed was not expected.
            _trial.NoteInherited(first);
        }

        return false;
    }

    public void Authorize() => _admission.Authorize();

    public async ValueTask UpdateAsync(CancellationToken ending)
    {
        await SupplyAsync(ending).ConfigureAwait(false);
        FollowPresence();
        if (_admission.IsLocal && _inputs is { IsInCatalog: false } && _unplanned.MustClose())
            CloseGuarded(FeedLog.Unplanned);
    }

    public ValueTask DisposeAsync()
    {
        // Drop what is kept for a refused token now: in a later outage of the servers it could not be checked again.
        if (client.EndCode is StatusCode.Unauthenticated or StatusCode.PermissionDenied)
            Revoke(client.Token);
        else if (client.EndCode == StatusCode.Aborted)
            Revoke(_admission.ReaderToken);
        StopFollowing();
        _admission.Dispose();
        _unplanned.Dispose();
        if (_hasTakenOver)
            parts.OwnProxies!.Resume(client.Node.Id);
        return default;
    }

    private async ValueTask SupplyAsync(CancellationToken ending)
    {
        _admission.Authorize();
        (string token, Caller? reader) = await _admission.FindAsync(ending).ConfigureAwait(false);
        if (_unread.IsSpared && _admission.Borrowing is null)
            throw EnvoyStatus.TokenWorks();
        if (_admission.Envoy is null && !_hasWaited)
        {
            _hasWaited = true;
            parts.Log.Unregistered(_admission.Request.Id, _admission.Request.Node);
        }

        if (_admission.Borrowing is { } borrowing)
            Revoke(borrowing.RefusedToken);
        if (_inputs is not null && (reader is null || _isAskedToKeep || !_inputs.AreFor(token, reader)))
            StopFollowing();
        if (reader is null)
            return;
        if (_inputs is null)
        {
            ProxyPlan? predecessor = _inUse is not null ? null
                : parts.Kept.FarPlan(_admission.Request, token, client.Token, client.Caller);
            _inputs = new EnvoyInputs(parts, _admission.Request, token, reader, OnPlanChanged, OnOthersChanged, predecessor);
            if (_inUse is not null || _admission.HasReconnected)
                _inputs.Plan.Tell(new PlanEvent.Recalled(InUse: null));
            _keptAtUs = client.NowUs + KeptEnvoys.PatienceUs;
            _schedule.Invalidate();
        }

        // The inputs of a local proxy stay when the rights of its stream change, but the keys that it may have do not.
        if ((Interlocked.Exchange(ref _haveOthersChanged, false) && _inputs.HasNews)
            || (_inUse is not null && !RemoteCallers.AreSame(_builtFor, client.Caller)))
            _schedule.Invalidate();
        if (_hasPlanChanged)
            FollowPlan(_inputs.Plan);
        if (_schedule.State != BuildState.Resting)
            await BuildInTurnAsync(_inputs, ending).ConfigureAwait(false);
    }

    /// <summary>Closes the listeners with intentions of an Envoy that stays without a registration: no deny could reach it.</summary>
    private void FollowPresence()
    {
        Presence before = _presence.State;
        bool? isRegistered = _inputs is null ? false : _admission.IsLocal ? true : _inputs.IsInCatalog;
        _presence.Step(isRegistered, client.NowUs / 1000);
        if (_presence.WakeAtMs is { } dueMs)
            client.WakeAt(dueMs * 1000);
        if (_presence.State == Presence.Forgotten && before != Presence.Forgotten)
            CloseGuarded(FeedLog.Forgotten);
    }

    private void CloseGuarded(ProxyProblem why)
    {
        _trial.End();
        if (client.CloseGuarded(parts.Resources.ClosedRoutes))
            parts.Log.Problem(client.Node.Id, why.Text);
    }

    private void Revoke(string token)
    {
        parts.Kept.Revoke(_admission.Request, token);
        if (_servedFor?.Revoke(token) == true)
            _servedFor = null;
    }

    private void StopFollowing()
    {
        _inputs?.LeaveStream();
        if (_servedFor is not null)
            parts.Kept.Keep(_admission.Request, _servedFor, new KeptInputs(_inputs!, _inUse!));
        else
            _inputs?.Dispose();
        (_inputs, _servedFor, _isAskedToKeep) = (null, null, false);
    }

    private void OnAskedToKeep()
    {
        _isAskedToKeep = true;
        client.Wake();
    }

    private void OnPlanChanged()
    {
        _hasPlanChanged = true;
        parts.Wakes.Add(_wake, XdsPacing.EndpointsAt(client.NowUs, Volatile.Read(ref _endpointsSentUs)));
    }

    private void OnOthersChanged()
    {
        _haveOthersChanged = true;
        client.Wake();
    }

    private void FollowPlan(ConfigSubscription plan)
    {
        long nowUs = client.NowUs;
        if (XdsPacing.EndpointsAt(nowUs, _endpointsSentUs) is var atUs && atUs > nowUs)
        {
            parts.Wakes.Add(_wake, atUs);
            return;
        }

        _hasPlanChanged = false;
        List<(string Cluster, EndpointSet Set)>? sets = plan.Changes();
        // Endpoints that the stream's token has read must wait for the build, which decides what is spared.
        sets = _admission.Borrowing is not null && _servedFor is null ? null : sets;
        _isPlanAhead |= sets is null;
        if (sets is null)
            _schedule.Invalidate();
        // The first configuration will have the newest endpoints anyway.
        if (sets is not { Count: > 0 } || _inUse is null)
            return;
        List<XdsResource> changed = new(sets.Count);
        for (int i = 0; i < sets.Count; i++)
        {
            (string cluster, EndpointSet set) = sets[i];
            string? name = _isPatched ? null : client.EndpointsOf(cluster);
            bool canGoAlone = EndpointResources.AreDiscovered(cluster, set) && !NeedsBuild(cluster);
            if (name is not null && (name == cluster || !_isPlanAhead) && canGoAlone)
                changed.Add(parts.Resources.Endpoints(name, set));
            else
                _schedule.Invalidate();
        }

        Volatile.Write(ref _endpointsSentUs, nowUs);
        client.Change(changed);
    }

    private bool NeedsBuild(string cluster) => _inUse!.Plan.Clusters is { Count: > 0 } far && far.Any(each => each.Name == cluster);

    private async ValueTask BuildInTurnAsync(EnvoyInputs inputs, CancellationToken ending)
    {
        ProxySetup? setup = null;
        // Inputs are asked for one after the other. The first configuration takes no turn before it has them all, and collects nothing.
        if (_schedule.State == BuildState.Stale && _inUse is null && (setup = await ComposeAsync(inputs).ConfigureAwait(false)) is null)
            return;
        if (!_schedule.TakeTurn(client.NowUs, isFirst: _inUse is null))
        {
            client.WakeAt(_schedule.TurnUs);
            return;
        }

        if ((setup ?? await ComposeAsync(inputs).ConfigureAwait(false)) is not { } complete)
            return;
        _admission.ActFor(complete.Plan.Service);
        Authorizer rights = _keptFor ?? client.Caller.Authorizer;
        bool isLastKnown = _keptFor is not null || (_inUse is null && _admission.MayBeBehind);
        if (_admission.Borrowing is not null)
            _unread.Spare(complete.Plan, inputs.Failures, client.Caller.Authorizer);
        Configure(complete with { TcpIdleTimeoutNs = parts.TcpIdleTimeoutNs }, rights);
        _presence.NoteConfigured();
        if (isLastKnown)
            parts.Log.Kept(client.Node.Id);
        if (_keptFor is null)
        {
            inputs.Plan.Tell(new PlanEvent.Taken());
            _servedFor = new ServedTokens(complete.Plan.Service, _admission.ReaderToken, client.Token, rights);
            parts.Kept.Follow(_admission.Request, _servedFor, _inUse!.Plan, OnAskedToKeep);
            parts.FarPlans.Set(_admission.Request, _admission.ReaderToken, client.Token, _inUse.Plan);
        }

        UpdateProblems(inputs);
        // The responses are sent after this, so Envoy finds the ports free.
        if (!_hasTakenOver && _admission.IsLocal && parts.OwnProxies is { } own)
        {
            _hasTakenOver = true;
            await own.SuspendAsync(client.Node.Id).WaitAsync(ending).ConfigureAwait(false);
        }
    }

    private async ValueTask<ProxySetup?> ComposeAsync(EnvoyInputs inputs)
    {
        _schedule.Rest();
        (_builtFor, _keptFor, _isPlanAhead) = (client.Caller, null, true);
        ProxySetup? setup;
        try
        {
            setup = inputs.Compose(_inUse);
        }
        catch (PermissionDeniedException refusal)
        {
            // A cached token must not hide the refusal from the next update, or from the next stream.
            parts.Callers?.Outdate(_admission.ReaderToken);
            if (!_admission.IsLocal)
                throw;
            if (!await _admission.TurnsToStreamAsync().ConfigureAwait(false))
                throw EnvoyStatus.Aborted(refusal);
            client.Wake();
            return null;
        }

        if (setup is null)
            UpdateProblems(inputs);
        // A closed proxy of the catalog can only be registered again by the servers.
        bool mayTakeKept = _presence.MayTakeKept && (_inUse is null || _admission.IsLocal);
        if (setup is null && mayTakeKept && _admission is { Envoy: not null, MayGoWithoutServers: true })
            return KeptSetup(inputs);
        // A proxy that was registered a moment ago is admitted by the next update.
        if (setup is null || _admission.Envoy is not null)
            return setup;
        _schedule.Invalidate();
        client.Wake();
        return null;
    }

    /// <summary>The stream's own inputs come first, because kept ones may lag behind a write that has just been answered.</summary>
    private ProxySetup? KeptSetup(EnvoyInputs own)
    {
        if (client.NowUs >= _keptAtUs)
        {
            if (parts.Kept.Find(_admission.Request, _admission.ReaderToken, client.Token, client.Caller) is var (kept, rights)
                && kept.MayStandInFor(own)
                && kept.Compose() is { } setup && setup.Plan.Service == _admission.Envoy!.Service)
            {
                _keptFor = rights;
                return setup;
            }

            _keptAtUs = client.NowUs + KeptEnvoys.PatienceUs;
        }

        _schedule.Invalidate();
        client.WakeAt(_keptAtUs);
        return null;
    }

    private void Configure(ProxySetup setup, Authorizer rights)
    {
        // A terminating gateway has the leaves of other services, which were signed with the token of its registration.
        string[] denied = [.. setup.Certificates.Keys.Where(name => name.StartsWith(LeafPrefix, StringComparison.Ordinal)
            && !rights.Allows(ProxyRights.Needed(name[LeafPrefix.Length..])))];
        if (denied.Length > 0)
        {
            var allowed = new Dictionary<string, ProxyCertificate>(setup.Certificates, StringComparer.Ordinal);
            Array.ForEach(denied, name => allowed.Remove(name));
            setup = setup with { Certificates = allowed };
        }

        EnvoyConfiguration built = Send(setup);
        if (_inUse is null)
            parts.StreamStart.Record(client.Age.TotalMilliseconds);
        (_inUse, _isPatched, _isPlanAhead) = (setup with { Plan = FarPartOf(setup.Plan) }, built.IsPatched, _keptFor is not null);
        static ProxyProblem Denied(string name) =>
            new($"its token may not have the key of {GoQuote.Quote(name)}", ProblemKind.Certificate, name) { IsOfToken = true };
        _leftOut = [.. denied.Select(Denied), .. built.Problems];
    }

    private EnvoyConfiguration Send(ProxySetup setup)
    {
        MarkedResources? marks = MarksOf(setup.Plan);
        EnvoyConfiguration Build(PlanEnvoy patches, OverrideNaming? naming) =>
            EnvoyConfiguration.Of(setup, _admission.Envoy!.Version, parts.Resources, patches, naming, marks);

        try
        {
            (EnvoyConfiguration built, PlanEnvoy patches) = _patches.Choose(setup.Plan.Envoy!, each => Build(each, naming: null));
            return _trial.Configure(built, naming => Build(patches, naming));
        }
        catch (Exception wrong) when (wrong is FormatException or ArgumentException)
        {
            throw EnvoyStatus.NotBuilt(wrong.Message);
        }
    }

    private MarkedResources? MarksOf(ProxyPlan plan)
    {
        _intentions = [];
        _unplanned.Configured(mark: null);
        if (AccessSubject.Of(plan.Kind, plan.Service) is not { } subject)
            return null;
        ProxyAccess access = parts.Judge.Remember(subject, ProxyAccess.Of(plan));
        AccessMark mark = parts.Judge.KeyFor(_admission.IsLocal).MarkOf(client.Node.Id, subject, access.Services);
        _intentions = access.Hashes;
        _unplanned.Configured(mark);
        return new MarkedResources(plan, access, mark);
    }

    /// <summary>Keeps the clusters whose endpoints cannot be sent alone: far ones, and all members while one of them is in doubt.</summary>
    internal static ProxyPlan FarPartOf(ProxyPlan plan)
    {
        bool hasDoubt = plan.Clusters.Any(Failovers.IsInDoubt);
        return plan with
        {
            Listeners = [],
            Clusters = [.. plan.Clusters.Where(cluster => cluster.IsFar || (hasDoubt && cluster.IsFailoverMember))],
            Peers = [],
            TokenProviders = [],
            Envoy = null,
        };
    }

    private void UpdateProblems(EnvoyInputs inputs)
    {
        if (_admission.Envoy is not { } envoy)
            return;
        RefusalReport? refusal = _unread.IsSpared && _admission.Borrowing is { } now ? new(now.Since, Protection.Followed) : null;
        ProxyProblem[] problems = [.. inputs.Failures.Concat(_leftOut).Concat(refusal is null ? [] : [UnreadParts.Problem]).Distinct()];
        bool isBehind = Array.Exists(problems, static each => each.Kind == ProblemKind.Plan);
        DateTimeOffset? behindSince = isBehind ? envoy.Standing.BehindSince ?? parts.Time.GetUtcNow() : null;
        envoy.Standing = new(_intentions, refusal, behindSince) { FarMembers = FarMember.AllOf(_inUse?.Plan) };
        foreach (ProxyProblem problem in problems.Except(envoy.Problems))
        {
            if (problem.Kind == ProblemKind.Remark)
                parts.Log.Remark(envoy.Id, problem.Text);
            else
                parts.Log.Problem(envoy.Id, problem.Text);
        }

        envoy.Problems = problems;
    }
}
