using Praetor.Api.Proxy;
using Praetor.Api.ProxyFeed;
using Praetor.Core.Acl;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Proxies;
using Praetor.Runtime.Acl;

namespace Praetor.Api.Grpc.Ads;

/// <summary>All that is followed for one Envoy with one token and its rights. For one caller at a time.</summary>
internal sealed class EnvoyInputs : IAsyncDisposable
{
    private readonly string _token;
    private readonly Caller _reader;
    private readonly FollowedInputs _inputs;
    private readonly SetupComposer _composer;
    private volatile Action? _planChanged;
    private volatile Action? _othersChanged;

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
        var source = new ProxySource(request.Id, NodeFacts.InAgent(parts.Ask, token, parts.Agent, parts.Domains, localId))
        {
            IsForEnvoy = true,
            DeniesByDefault = parts.DeniesByDefault,
            Sets = parts.Sets,
            Share = new FollowerShare(parts.Followers, token, reader.Authorizer),
            RootChangeSpread = parts.RootChangeSpread,
            Leaves = parts.Leaves,
        };
        var follow = new Followers(source.Ask, parts.Time);
        _composer = new SetupComposer(source, _inputs, follow, ProxyFence.None);
        Plan = parts.Server is { } server
            ? new StatePlan(server, request, reader.Authorizer, () => _planChanged?.Invoke())
            : new AskedPlan(follow.Plan(source), parts.Time, () => _planChanged?.Invoke());
    }

    public IPlanSupply Plan { get; }

    /// <summary>True if an input beside the plan has changed since the last setup.</summary>
    public bool HasNews => _inputs.HasNews;

    /// <summary>Why inputs are not current.</summary>
    public IEnumerable<ProxyProblem> Failures => Plan.Failure is { } failure ? _inputs.Failures.Prepend(failure) : _inputs.Failures;

    /// <summary>While no server answers, each check of a token makes new objects for the same rights.</summary>
    public static bool AreSame(Caller one, Caller other) => ReferenceEquals(one.Authorizer, other.Authorizer)
        || (one.AccessorId == RemoteCallers.Unresolved && other.AccessorId == RemoteCallers.Unresolved);

    public bool AreFor(string token, Caller reader) => token == _token && AreSame(reader, _reader);

    /// <summary>True if these are read with the same token as others, and its rights are not known to have changed.</summary>
    public bool MayStandInFor(EnvoyInputs other) =>
        other._token == _token && (AreSame(other._reader, _reader) || other._reader.AccessorId == RemoteCallers.Unresolved);

    /// <summary>Goes on following without calling back, so that nothing refers to the stream any more.</summary>
    public void LeaveStream() => _planChanged = _othersChanged = null;

    /// <summary>Returns the newest setup; null while an input is missing.</summary>
    public async ValueTask<ProxySetup?> ComposeAsync(ProxySetup? inUse)
    {
        _inputs.BeginRound();
        ProxySetup? setup = _composer.Complete(Plan.Whole(), inUse);
        await _inputs.EndRoundAsync().ConfigureAwait(false);
        return setup;
    }

    public async ValueTask DisposeAsync()
    {
        await Plan.DisposeAsync().ConfigureAwait(false);
        await _inputs.DisposeAsync().ConfigureAwait(false);
    }
}
