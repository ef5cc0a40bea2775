using Praetor.Api.ProxyConfig;
using Praetor.Api.ProxyConfig.Refusals;
using Praetor.Core.Acl;
using Praetor.Core.Background;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Plans.Access;
using Praetor.Core.Mesh.Proxies;
using Praetor.Core.Mesh.Supply;
using Praetor.Core.Mesh.Xds;
using Praetor.Core.State.Catalog;
using Praetor.Runtime;
using Praetor.Runtime.Acl;

namespace Praetor.Api.Grpc.Ads;

/// <summary>What a <see cref="RefusedEnvoy"/> needs of its call.</summary>
internal interface IHeldCall
{
    /// <summary>Returns the next request; null if the client has ended the call.</summary>
    Task<DeltaRequest?> ReadAsync(CancellationToken cancellation);

    Task WriteAsync(XdsResponse response);

    /// <summary>Counts its memory among that of the streams which anybody can open.</summary>
    void Count(long bytes);
}

/// <summary>
/// The silent stream of a running Envoy whose token a server has refused (dataplane 11.5). It gets nothing but the closing of what it has
/// listed itself. Its properties are thread-safe.
/// </summary>
internal sealed class RefusedEnvoy : IEnvoyStream
{
    /// <summary>Envoy sends its first requests together. The routes among them must be closed before the listeners.</summary>
    private static readonly TimeSpan s_listingTime = TimeSpan.FromMilliseconds(250);

    /// <summary>Between two questions about the token. Each may cost a call to a server, so a stranger's are rare.</summary>
    private static readonly TimeSpan s_retry = TimeSpan.FromSeconds(2), s_retryOfUnknown = TimeSpan.FromSeconds(10);

    private readonly EnvoyParts _parts;
    private readonly string _token;
    private readonly HeldResources _held;
    private readonly ProxyRefusal _refusal = new();
    private readonly ChangeSignal _changed = new();
    private volatile ProxyStanding _standing = ProxyStanding.None;
    private volatile WatchedMark? _watched;
    private AccessMark? _shown;
    private int _revision;

    /// <param name="client">Has read the first request.</param>
    /// <param name="parts">Of the agent.</param>
    public RefusedEnvoy(AdsClient client, EnvoyParts parts)
    {
        _parts = parts;
        _token = client.Token;
        _held = new HeldResources(parts.Resources);
        Id = client.Node.Id;
        Node = parts.NodeOf(client);
        Version = client.Node.Version?.ToString() ?? "";
        MeshSigners = client.MeshSigners;
        Since = parts.Time.GetUtcNow();
        _refusal.Hear(SupplyAnswer.Refused, Since);
    }

    public string Id { get; }

    public string Node { get; }

    public string Token => _parts.Judge.AgentToken;

    public string Version { get; }

    public DateTimeOffset Since { get; }

    public string MeshSigners { get; }

    public IReadOnlyList<ProxyProblem> Problems => _standing.Refusal is { } refusal ? [FeedLog.Refused(refusal)] : [];

    public string? EndCause { get; private set; }

    public bool IsServed => false;

    public bool IsProven => _watched is not null;

    public ProxyStanding Standing => _standing;

    public int Revision => Volatile.Read(ref _revision);

    public IReadOnlyList<XdsStatus> Status() => [];

    /// <summary>Completes when the client has ended the call.</summary>
    /// <exception cref="Grpc.Core.RpcException">The token works again, or there is no room.</exception>
    public async Task RunAsync(DeltaRequest first, IHeldCall call, CancellationToken cancellation)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        Task<DeltaRequest?> reading = Task.FromResult<DeltaRequest?>(first);
        Task listing = _parts.Time.Delay(s_listingTime, ending.Token), waiting = UntilTokenWorksAsync(ending.Token);
        try
        {
            while (!waiting.IsCompleted)
            {
                Task change = _changed.Next;
                if (reading.IsCompleted)
                {
                    if (await reading.ConfigureAwait(false) is not { } request)
                        return;
                    _held.Note(request);
                    call.Count(_held.SizeBytes);
                    reading = call.ReadAsync(ending.Token);
                }

                bool hasListed = listing.IsCompleted;
                foreach (XdsResponse response in hasListed ? Judge() : [])
                    await call.WriteAsync(response).ConfigureAwait(false);
                await Task.WhenAny(reading, waiting, hasListed ? change : listing).ConfigureAwait(false);
            }

            await waiting.ConfigureAwait(false);
            throw EnvoyStatus.TokenWorks();
        }
        finally
        {
            EndCause = "";
            _watched?.Dispose();
            // The server reuses the objects of a call, so no read may outlive it.
            await ending.CancelAsync().ConfigureAwait(false);
            await Task.WhenAll(reading, listing, waiting).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Returns what is to be sent.</summary>
    private List<XdsResponse> Judge()
    {
        if (!ReferenceEquals(_shown, _held.Mark))
        {
            _shown = _held.Mark;
            _watched?.Dispose();
            _watched = _parts.Judge.Watch(Id, _shown!, _parts.DeniesByDefault, _changed.Raise);
        }

        MarkVerdict? verdict = _watched is { } watched ? watched.Judge() : MarkVerdict.Unknown;
        // The intentions are on their way, or no server answers yet.
        if (verdict is null)
            return [];
        ServiceRecord? proxy = _parts.Judge.Find(Node, Id);
        _refusal.Judge(verdict.Verdict);
        if (_watched is null && proxy is not null && AccessSubject.Of(proxy.Kind, proxy.Name) is null)
            _refusal.Protect(Protection.Callees);
        if (proxy is not null && (_watched is null || _parts.Judge.IsRegistered(Node, Id, _watched.Mark.Subject)))
            Report(new ProxyStanding(verdict.Unchanged, RefusalReport.Of(_refusal), Since));
        return _refusal.IsClosed ? _held.Close() : [];
    }

    private void Report(ProxyStanding standing)
    {
        ProxyStanding before = _standing;
        if (standing.News == before.News)
            return;
        _standing = standing;
        Interlocked.Increment(ref _revision);
        if (standing.Refusal != before.Refusal)
            _parts.Log.Problem(Id, FeedLog.Refused(standing.Refusal!).Text);
        if (before.Refusal is null)
            _parts.Connected.AddRefused(this);
    }

    private async Task UntilTokenWorksAsync(CancellationToken ending)
    {
        await _parts.Time.Delay(s_retry, ending).ConfigureAwait(false);
        while (!await WorksAsync(ending).ConfigureAwait(false))
        {
            // Nothing else tells of a new registration, or of a new token of the agent.
            _changed.Raise();
            await _parts.Time.Delay(IsProven ? s_retry : s_retryOfUnknown, ending).ConfigureAwait(false);
        }
    }

    /// <summary>What a down policy allows does not show that the token works.</summary>
    private async Task<bool> WorksAsync(CancellationToken ending)
    {
        try
        {
            Caller caller = await _parts.Callers.CallerAsync(_token, ending).ConfigureAwait(false);
            ServiceRecord? proxy = _parts.Judge.Find(Node, Id);
            return caller.AccessorId != Caller.Unresolved
                && (proxy is null || caller.Authorizer.Allows(ProxyRights.Needed(ProxyRights.ServiceOf(proxy))));
        }
        catch (Exception refusal) when (refusal is PermissionDeniedException or OverloadedException)
        {
            return false;
        }
    }
}
