namespace Praetor.Core.Mesh.Xds;

/// <summary>
/// One ADS stream as a step function (dataplane 2): requests and configurations go in, responses come out. This class has the order
/// between the types; <see cref="DeltaStream"/> and <see cref="WorldStream"/> read the subscriptions. Not thread-safe.
/// </summary>
public abstract class XdsStream
{
    /// <summary>Of each type, how many retired resources may outlast a further configuration.</summary>
    internal const int MaxRetired = 1024;

    /// <summary>Each retired name gets a copy of the routes, and a client chooses how many it lists.</summary>
    private const int MaxStandInBytes = 8 << 20;

    private protected const string Wildcard = "*";

    private readonly TypeSender _secrets;
    private readonly TypeSender _clusters;
    private readonly TypeSender _endpoints;
    private readonly TypeSender _listeners;
    private readonly TypeSender _routes;
    private readonly TypeSender[] _senders;
    private readonly bool _isDelta;
    private List<XdsResponse>? _responses;
    private Func<OlderRoutes, XdsResource?>? _standIns;

    /// <summary>The clusters that the proxy keeps as it has them from an earlier stream.</summary>
    private HashSet<string>? _leftAlone;
    private uint _nonces;
    private bool _mayRelease;
    private bool _isConfigured;
    private bool _hasNewSecret;

    private protected XdsStream(bool isDelta)
    {
        _isDelta = isDelta;
        _secrets = new(XdsType.Secret, isDelta);
        _endpoints = new(XdsType.Endpoints, isDelta);
        _clusters = new(XdsType.Cluster, isDelta, _endpoints);
        _routes = new(XdsType.Route, isDelta);
        _listeners = new(XdsType.Listener, isDelta, _routes);
        _senders = [_secrets, _clusters, _endpoints, _listeners, _routes];
    }

    /// <summary>The client's identity. Null before its first request.</summary>
    public XdsNode? Node { get; private set; }

    /// <summary>An estimate of the memory of its subscriptions.</summary>
    public long SizeBytes => _senders.Sum(static sender => sender.Ledger.SizeBytes);

    /// <summary>Sets all that the proxy should have. Nothing is sent before the first call.</summary>
    /// <param name="resources">The configuration.</param>
    /// <param name="standIns">Gives the routes for a name that has left it, or null if the last ones are to stay. Optional.</param>
    /// <param name="unknown">Clusters that are empty only because their endpoints are not known. Optional.</param>
    /// <exception cref="ArgumentException">Two resources have the same type and name. The stream is as it was.</exception>
    public XdsStep Configure(
        IReadOnlyList<XdsResource> resources, Func<OlderRoutes, XdsResource?>? standIns = null, IReadOnlyList<string>? unknown = null)
    {
        HashSet<string>[] names = Array.ConvertAll(_senders, static _ => new HashSet<string>(StringComparer.Ordinal));
        foreach (XdsResource resource in resources)
        {
            if (!names[(int)resource.Type].Add(resource.Name))
                throw new ArgumentException($"two resources of the type {resource.Type.Url()} are named \"{resource.Name}\"");
        }

        foreach (TypeSender sender in _senders)
            sender.Ledger.Reserve(names[(int)sender.Ledger.Type].Count);
        bool changed = Put(WithoutUnknown(resources, unknown ?? []));
        foreach (TypeSender sender in _senders)
        {
            if (_isConfigured && sender.Ledger.RetiredCount > MaxRetired)
                sender.Ledger.Release();
            changed |= sender.Ledger.RetireAllBut(names[(int)sender.Ledger.Type]);
            // The proxy cannot depend on what it was never sent.
            if (!sender.Ledger.IsOpen && _nonces == 0)
                sender.Ledger.Release();
        }

        (_isConfigured, _mayRelease, _standIns) = (true, true, standIns);
        RenewRetiredRoutes();
        ForgetStandIns();
        return changed ? Retry() : new(Round());
    }

    /// <summary>Replaces or adds some resources, at a cost that does not depend on the others. It is meant for endpoints.</summary>
    public XdsStep Change(params IReadOnlyList<XdsResource> resources) => Put(resources) ? Retry() : new([]);

    /// <summary>
    /// Chooses resources that the proxy keeps as it has them, unless they have intentions. Their changes and removals count as sent, so
    /// only a new stream brings the proxy up to date.
    /// </summary>
    public void Spare(Func<XdsType, string, bool> isSpared) => Array.ForEach(_senders, sender => sender.IsSpared = isSpared);

    /// <summary>Removes the listeners with access rules, and closes their routes. The next configuration brings all back.</summary>
    /// <param name="closedRoutes">Makes routes of a name that refuse all requests, for the open connections.</param>
    public XdsStep CloseGuarded(Func<string, XdsResource> closedRoutes)
    {
        List<TrackedResource> routes = _routes.MaySendEarly ? [.. _routes.Ledger.Entries.Where(static each => each.IsMarked)] : [];
        routes.RemoveAll(each => !_routes.Ledger.Covers(each));
        routes.ForEach(each => _routes.Ledger.Put(closedRoutes(each.Name), each.IsRetired));
        if (routes.Count > 0)
            (_responses ??= []).Add(_routes.Early(routes, ref _nonces));
        foreach (TrackedResource entry in _listeners.MaySendEarly ? _listeners.Ledger.Entries.ToArray() : [])
        {
            if (entry.Wanted is { } listener ? listener.Rules != 0 : entry.IsMarked || HadIntentionsBeforeMarks(entry))
                CloseEarly(entry);
        }

        return new(TakeResponses());
    }

    /// <summary>Offers one refused resource of each type again, as each change does. A taken port, say, may be free by now.</summary>
    public XdsStep Retry()
    {
        foreach (TypeSender sender in _senders)
            sender.AllowRetry();
        return new(Round());
    }

    /// <summary>The name of the endpoints of a cluster of the present configuration; null if they are no resource of their own.</summary>
    public string? EndpointsOf(string cluster) =>
        _clusters.Ledger.Find(cluster) is { IsRetired: false, Wanted.Children: [var name] } ? name : null;

    /// <summary>
    /// The version that the proxy has accepted. Empty if that is unknown, or a first one is in flight. Null for none, and while its removal
    /// is in flight.
    /// </summary>
    public string? Held(XdsType type, string name) => _senders[(int)type].Ledger.Find(name) switch
    {
        { Wanted: null } entry when _senders[(int)type].IsRemoving(entry) => null,
        { } entry when entry.IsAtWork || entry.IsInFlight => entry.Held ?? "",
        _ => null,
    };

    /// <summary>True if this is the nonce of a response that has no answer yet.</summary>
    public bool Awaits(XdsType type, string nonce) => _senders[(int)type].Awaits(nonce);

    /// <summary>For each type that the proxy has asked for.</summary>
    public IReadOnlyList<XdsStatus> Status() =>
        [.. _senders.Where(static sender => sender.Ledger.IsOpen).Select(static sender => sender.Ledger.Status())];

    /// <summary>An unknown or stale nonce answers nothing, but the names beside it count: the client has already acted on them.</summary>
    private protected XdsStep Receive<T>(T request, Action<ResourceLedger, T> subscribe)
        where T : XdsRequest
    {
        if (request.TypeUrl.Length == 0)
            throw new XdsRequestException("type URL is required for ADS");
        Node ??= request.Node switch
        {
            null or { Id.Length: 0 } => throw new XdsRequestException("the first request must have a node with an ID"),
            { IsTooOld: true } old => throw new XdsRequestException($"Envoy {old.Version} is too old and is not supported by Consul"),
            _ => request.Node,
        };
        if (XdsTypes.Of(request.TypeUrl) is not { } type)
            return new([]);
        TypeSender sender = _senders[(int)type];
        string? words = sender.Answer(request.Nonce, request.Error);
        subscribe(sender.Ledger, request);
        _secrets.IsReconnected |= request is DeltaRequest { InitialVersions.Count: > 0 };
        if (sender == _routes && !sender.Ledger.IsOpen)
            RenewRetiredRoutes();
        sender.Ledger.IsOpen = true;
        ForgetStandIns();
        _mayRelease |= !_isDelta || type != XdsType.Endpoints;
        return new(Round(), words is null ? null : $"proxy {XdsRefusal.Clean(Node.Id)} has refused an update of the type {type}: {words}");
    }

    /// <summary>
    /// Lets the proxy keep what it has of the unknown clusters, since that may work. One from an earlier stream is left out with its
    /// endpoints. The proxy is then told that these do not exist, which ends a wait for them and removes nothing.
    /// </summary>
    private IReadOnlyList<XdsResource> WithoutUnknown(IReadOnlyList<XdsResource> resources, IReadOnlyList<string> unknown)
    {
        _leftAlone = null;
        if (unknown.Count == 0)
            return resources;
        HashSet<string> names = [.. unknown];
        XdsResource[] clusters = [.. resources.Where(each => each.Type == XdsType.Cluster && names.Contains(each.Name))];
        XdsResource[] inherited = Array.FindAll(clusters, each => _clusters.Ledger.Find(each.Name) is { Wanted: null, IsAtWork: true });
        _leftAlone = [.. inherited.Select(static each => each.Name)];
        HashSet<string> unknownEndpoints = [.. clusters.SelectMany(static each => each.Children)];
        HashSet<string> leftEndpoints = [.. inherited.SelectMany(static each => each.Children)];
        XdsResource? Kept(XdsResource each) => each.Type switch
        {
            XdsType.Cluster when _leftAlone.Contains(each.Name) => null,
            XdsType.Endpoints when leftEndpoints.Contains(each.Name) => null,
            XdsType.Endpoints when unknownEndpoints.Contains(each.Name) => _endpoints.Ledger.Find(each.Name)?.Wanted ?? each,
            _ => each,
        };
        return [.. resources.Select(Kept).OfType<XdsResource>()];
    }

    /// <summary>Judges a listener of 0.5.0 or Consul by its name. Only clusters tell a mesh gateway from a terminating one.</summary>
    private bool HadIntentionsBeforeMarks(TrackedResource listener) => listener.Name.Split(':')[0] switch
    {
        _ when XdsResource.TellsRules(listener.Held) => false,
        "public_listener" => true,
        // Envoy lists no cluster while one warms. A terminating gateway of 0.5.0 also has the leaves of other services.
        "default" when !_clusters.Ledger.IsOpen =>
            _secrets.Ledger.Entries.Any(static secret => secret.Name.StartsWith("leaf/", StringComparison.Ordinal)),
        "default" => !_clusters.Ledger.Entries.Any(static cluster => IsOfMeshGateway(cluster.Name)),
        _ => false,
    };

    /// <summary>True for a cluster to another datacenter, to a peer or to the servers, and for that of an exported service.</summary>
    private static bool IsOfMeshGateway(string cluster) => cluster.StartsWith("exported~", StringComparison.Ordinal)
        || cluster.Split('.') is [_, "internal", _, "consul"] or [.., "external" or "peering", _, "consul"];

    private bool Put(IReadOnlyList<XdsResource> resources)
    {
        bool changed = false;
        for (int i = 0; i < resources.Count; i++)
        {
            bool isNew = _senders[(int)resources[i].Type].Ledger.Put(resources[i]);
            _hasNewSecret |= isNew && _isConfigured && _isDelta && resources[i].Type == XdsType.Secret;
            changed |= isNew;
        }

        return changed;
    }

    /// <summary>An older listener follows the routes that it names while it drains or stays at work, so a deny must be in those.</summary>
    private void RenewRetiredRoutes()
    {
        if (_standIns is null)
            return;
        long bytes = 0;
        foreach (TrackedResource route in _routes.Ledger.Entries
            .Where(static each => each is { IsRetired: true } or { Wanted: null, IsInherited: true }).Take(MaxRetired).ToArray())
        {
            if (bytes > MaxStandInBytes || _standIns(new(route.Name, route.Wanted, _routes.Ledger.KeptVersionOf(route))) is not { } standIn)
                continue;
            bytes += standIn.Bytes.Length;
            _routes.Ledger.Put(standIn, isRetired: true);
        }
    }

    /// <summary>Frees the source of stand-ins once the proxy has told of its routes. It does so before it answers listeners.</summary>
    private void ForgetStandIns()
    {
        if (_routes.Ledger.IsOpen || _listeners.HasAnswer)
            _standIns = null;
    }

    /// <summary>Make before break (dataplane 2.3).</summary>
    private IReadOnlyList<XdsResponse> Round()
    {
        if (!_isConfigured)
            return [];
        // Secrets and endpoints are never behind the ACK of the clusters: Envoy holds that back until it has them.
        Send(_secrets, retries: true);
        if (_hasNewSecret && _secrets.Ledger.Due.Count == 0)
        {
            // While Envoy has a bad secret, it refuses each cluster and listener that names it.
            _hasNewSecret = false;
            _clusters.RetryAll();
            _listeners.RetryAll();
        }

        Send(_clusters, retries: false);
        Send(_endpoints, retries: true);
        if (AreClustersWarm())
        {
            _listeners.Ledger.Release();
            if (MayHoldOldRoutes())
                Send(_routes, retries: false);
            if (!MayHoldOldRoutes())
                Send(_listeners, retries: true);
            Send(_routes, retries: true);
            if (_mayRelease && Array.Exists(_senders, static sender => sender.Ledger.RetiredCount > 0) && IsRetiredUnused())
                ReleaseRetired();
        }

        SendRules();
        // Last, so that a cluster which is refused again and again does not keep the listeners waiting.
        Send(_clusters, retries: true);
        Send(_endpoints, retries: false);
        return TakeResponses();
    }

    private IReadOnlyList<XdsResponse> TakeResponses()
    {
        IReadOnlyList<XdsResponse> responses = _responses ?? (IReadOnlyList<XdsResponse>)[];
        _responses = null;
        return responses;
    }

    private void Send(TypeSender sender, bool retries)
    {
        if (sender.Next(retries, ref _nonces, out XdsResponse? prelude) is not { } response)
            return;
        _responses ??= [];
        if (prelude is not null)
            _responses.Add(prelude);
        _responses.Add(response);
    }

    /// <summary>A deny waits for no answer. Envoy holds back the ACK of a cluster for a minute if a DNS server is silent.</summary>
    private void SendRules()
    {
        CloseListeners();
        // Routes come first: their rules replace those of a listener that names them, also if they are older.
        SendUrgent(_routes);
        // A proxy that reconnects tells of its routes after its listeners, but before its first answer. If it has none, it is silent.
        if (_routes.Ledger.IsOpen || _listeners.HasAnswer
            || !_listeners.Ledger.Urgent.Exists(static entry => entry is { Held: not null, Differs: true, Wanted.Children.Count: > 0 }))
        {
            SendUrgent(_listeners);
        }
        else if (_listeners.Greet(ref _nonces) is { } greeting)
        {
            (_responses ??= []).Add(greeting);
        }
    }

    private void SendUrgent(TypeSender sender)
    {
        if (!sender.MaySendEarly || sender.Ledger.Urgent.Count == 0)
            return;
        List<TrackedResource> together = [];
        foreach (TrackedResource entry in sender.Ledger.Urgent.FindAll(MayLackRules))
        {
            if (entry.Refusal is null)
                together.Add(entry);
            else
                (_responses ??= []).Add(sender.Early([entry], ref _nonces));
        }

        if (together.Count > 0)
            (_responses ??= []).Add(sender.Early(together, ref _nonces));
        sender.Ledger.Urgent.Clear();
    }

    /// <summary>A listener that the proxy lacks admits no call. Routes whose rules it has kept wait for their clusters.</summary>
    private bool MayLackRules(TrackedResource entry) => entry.Wanted?.Type == XdsType.Listener
        ? _listeners.Ledger.Covers(entry) && (entry.IsInFlight || entry is { Held: not null, Differs: true })
        : _routes.Ledger.Covers(entry)
            && (entry.IsInFlight || (entry.Differs && (IsListenerDue() || !_routes.Ledger.HasKeptRules(entry))));

    /// <summary>After an upgrade a listener may be due only for the form of its version. It then brings no rules.</summary>
    private bool IsListenerDue() => _listeners.Ledger.Due.Any(static entry => entry.Wanted?.HasBytesOf(entry.Held) != true);

    /// <summary>A listener with intentions may be dropped to admit no more calls. One that moves waits for its successor.</summary>
    private void CloseListeners()
    {
        ResourceLedger ledger = _listeners.Ledger;
        if (ledger.RetiredCount == 0 || ledger.Due.Any(static entry => entry is { Wanted.Rules: not 0, Held: null, IsRetired: false }))
            return;
        foreach (TrackedResource entry in ledger.Entries)
        {
            if (_listeners.MaySendEarly && entry is { IsRetired: true, Wanted.Rules: not 0 })
                CloseEarly(entry);
        }
    }

    /// <summary>Removes a listener without waiting for any answer.</summary>
    private void CloseEarly(TrackedResource listener)
    {
        _listeners.Ledger.Release(listener);
        if (_listeners.Ledger.Covers(listener) && (listener.IsInFlight || listener.Held is not null))
            (_responses ??= []).Add(_listeners.Early([listener], ref _nonces));
    }

    /// <summary>A draining listener keeps its routes, whose clusters may be gone. A new one that names them uses them at once.</summary>
    private bool MayHoldOldRoutes() => _isDelta && _listeners.Ledger.Due.Count > 0
        && (_routes.Ledger.Urgent.Exists(MayLackRules) || _routes.HasReturnedInFlight
            || _routes.Ledger.Due.Any(static route => route.IsUnsent || route.IsInherited));

    /// <summary>
    /// A client of all listeners also wants all clusters, but may ask for them later after a reconnect. A refused cluster holds
    /// nothing back, since listeners carry the intentions.
    /// </summary>
    private bool AreClustersWarm() =>
        (_clusters.Ledger.IsOpen || !_listeners.Ledger.IsWildcard || _clusters.Ledger.Entries.Count == 0)
        && _clusters.IsIdle && !_endpoints.IsAwaited;

    /// <summary>Whether all that could point to a retired resource is replaced. A refusal leaves an older version at work.</summary>
    private bool IsRetiredUnused()
    {
        if (_clusters.Ledger.IsWildcard && !_listeners.Ledger.IsOpen)
            return false;
        if (!_clusters.IsSettled || !_listeners.IsSettled || !_routes.IsSettled || _secrets.IsAwaited)
            return false;
        // The listener that a new one replaces works until the new one has its routes, which it may not even have asked for yet.
        foreach (TrackedResource listener in _listeners.Ledger.Entries)
        {
            if (_listeners.Ledger.Covers(listener) && listener.Wanted?.Children.Any(IsRouteLacking) == true)
                return false;
        }

        return true;
    }

    /// <summary>
    /// Spares what a client of gRPC still names: it would fail the calls that older routes have led there. Envoy names routes until their
    /// listener has drained, and their clusters stay as long. It is not known where those of an earlier stream lead, or what works on in
    /// the place of a refused version.
    /// </summary>
    private void ReleaseRetired()
    {
        _mayRelease = false;
        HashSet<string> used =
            [.. _routes.Ledger.Entries.SelectMany(static each => each is { IsNamed: true, IsRetired: true } ? each.Wanted!.Clusters : [])];
        used.UnionWith([.. used.SelectMany(name => _clusters.Ledger.Find(name)?.Wanted?.Members ?? [])]);
        used.UnionWith(_leftAlone ?? []);
        bool keepsAll = _routes.Ledger.Entries.Any(static each => each
                is { Wanted: null, IsInherited: true } or { Refusal: not null } or { IsNamed: true, Wanted.KeepsClusters: true })
            || _clusters.Ledger.Refused.Any(each => used.Contains(each.Name));
        foreach (TypeSender sender in _senders)
        {
            sender.Ledger.Release(entry => !_isDelta || sender == _routes ? entry.IsNamed
                : sender == _clusters && (keepsAll || used.Contains(entry.Name)));
        }
    }

    private bool IsRouteLacking(string name) => _routes.Ledger.Find(name) is { Differs: true };
}
