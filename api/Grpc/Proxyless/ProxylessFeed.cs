using System.Globalization;
using Grpc.Core;
using Praetor.Api.Grpc.Ads;
using Praetor.Api.Grpc.Serving;
using Praetor.Core.Acl;
using Praetor.Core.Mesh.Xds;
using Praetor.Runtime.Subscriptions;

namespace Praetor.Api.Grpc.Proxyless;

/// <summary>What one gRPC client gets: the resources of each service that it names as a listener (dataplane 2.6).</summary>
internal sealed class ProxylessFeed(AdsClient client, ServiceSubscriptions services) : IAdsFeed
{
    public const int MaxServices = 256;
    public const int MaxNameLength = 256;

    private const int LastCoreWithBrokenRing = 29;

    private readonly Dictionary<string, Called> _called = new(StringComparer.Ordinal);
    private readonly Action _wake = client.Wake;
    private HashSet<string>? _wanted;
    private bool _isConfigured;
    private bool _hasNewLayout;
    private bool _hasFirstSteps;

    public bool Receive(XdsRequest request)
    {
        if (client.Node.UserAgent == "envoy")
            throw GrpcStatus.Of(StatusCode.InvalidArgument, "this method serves gRPC clients; Envoy must use DELTA_GRPC");
        if (request is not WorldRequest { Names: var names } || XdsTypes.Of(request.TypeUrl) != XdsType.Listener)
            return _hasFirstSteps;
        if (names.Count > MaxServices)
            throw GrpcStatus.Of(StatusCode.ResourceExhausted, $"a client can call {MaxServices} services at most");
        if (names.Any(static name => name is "" or "*" or { Length: > MaxNameLength }))
            throw GrpcStatus.Of(StatusCode.InvalidArgument, $"a listener must name one service, with 1 to {MaxNameLength} characters");
        if (_wanted?.SetEquals(names) == true)
            return false;
        _wanted = new HashSet<string>(names, StringComparer.Ordinal);
        return true;
    }

    public ValueTask UpdateAsync(CancellationToken ending)
    {
        if (_wanted is null)
            return default;
        foreach ((string name, Called called) in _called)
        {
            if (_wanted.Contains(name))
                continue;
            called.Leave();
            _hasNewLayout |= _called.Remove(name);
        }

        List<XdsResource> endpoints = [];
        foreach (string name in _wanted)
        {
            Called called = _called.GetValueOrDefault(name) ?? (_called[name] = new Called());
            if (Latest(name, called) is not { } latest || ReferenceEquals(latest, called.Resources))
                continue;
            if (latest.Layout != called.Resources?.Layout)
            {
                _hasNewLayout = true;
                if (_isConfigured && called.Resources is { } last)
                    called.Step = FirstStep.Toward(latest, last, called.Step, client.NowUs);
            }

            endpoints.AddRange(latest.Endpoints);
            called.Resources = latest;
        }

        Deliver(endpoints);
        if (EndFirstSteps())
            Deliver([]);
        return default;
    }

    /// <summary>Rights are those of each service, and <see cref="UpdateAsync"/> applies them.</summary>
    public void Authorize()
    {
    }

    public ValueTask DisposeAsync()
    {
        foreach (Called called in _called.Values)
            called.Leave();
        return default;
    }

    private void Deliver(List<XdsResource> endpoints)
    {
        // After a reconnect, a client would delete each listener and cluster that the first responses lack.
        if (!_isConfigured && _called.Values.Any(static called => called.Resources is null))
            return;
        if (_hasNewLayout)
        {
            List<XdsResource> all = [];
            foreach ((string name, Called called) in _called)
            {
                if (called.Resources is not { } known)
                    continue;
                all.AddRange(called.Step is { } step
                    ? AllOf(name, known).Prepend(step.Routes).Concat(AllOf(name, step.Former)).DistinctBy(static r => (r.Type, r.Name))
                    : AllOf(name, known));
            }

            client.Configure(all);
            (_isConfigured, _hasNewLayout) = (true, false);
        }
        else if (endpoints.Count > 0)
        {
            client.Change(endpoints);
        }
    }

    /// <summary>Returns true if a service can have its real routes now. The stream must have the resources of the steps.</summary>
    private bool EndFirstSteps()
    {
        IReadOnlyList<XdsStatus>? status = null;
        bool hasEnded = false;
        _hasFirstSteps = false;
        foreach (Called called in _called.Values)
        {
            if (called.Step is not { } step)
                continue;
            if (client.NowUs >= step.EndsAtUs || step.IsTaken(status ??= client.Status()))
            {
                (called.Step, _hasNewLayout, hasEnded) = (null, true, true);
                continue;
            }

            _hasFirstSteps = true;
            client.WakeAt(step.EndsAtUs);
        }

        return hasEnded;
    }

    private IEnumerable<XdsResource> AllOf(string name, ServiceResources known) => LayoutOf(name, known).Concat(known.Endpoints);

    /// <summary>A ring ends the process of gRPC 1.51 (C-core 29) with a segmentation fault.</summary>
    private IReadOnlyList<XdsResource> LayoutOf(string name, ServiceResources resources)
    {
        if (resources.WithoutRings is not { } plain || client.Node.UserAgentVersion.Split(' ', '.') is not ["C-core", string major, ..]
            || !int.TryParse(major, CultureInfo.InvariantCulture, out int version) || version > LastCoreWithBrokenRing)
            return resources.Layout;
        services.Log.ServiceProblem(name, "clients with gRPC 1.51 or older get round_robin in place of a ring, which can crash them");
        return plain;
    }

    /// <summary>The HTTP API decides what the token sees. Asking here first only spares it queries that it would refuse.</summary>
    private ServiceResources? Latest(string name, Called called)
    {
        if (client.Caller.Authorizer.ServiceRead(name))
        {
            called.IsDenied = false;
            called.Subscriber ??= services.Subscribe(client.Token, name, _wake);
            return called.Subscriber.Latest.Match(unknown: null, current: static all => all, stale: static all => all, refused: null);
        }

        // The client keeps what it has and tries again. A closed service would fail its calls throughout the outage.
        if (client.Caller.AccessorId == Caller.Unresolved)
            throw GrpcStatus.Of(StatusCode.Unavailable, "no server can tell the rights of the token");
        if (called.IsDenied)
            return called.Resources;
        called.IsDenied = true;
        called.Leave();
        services.Log.Denied(client.Node.Id, name, client.Caller.AccessorId);
        return services.Closed(name);
    }

    private sealed class Called
    {
        public Subscriber<ServiceResources>? Subscriber { get; set; }

        /// <summary>What the stream has, or gets with its first configuration.</summary>
        public ServiceResources? Resources { get; set; }

        /// <summary>While this is set, the stream has its routes instead of those in <see cref="Resources"/>.</summary>
        public FirstStep? Step { get; set; }

        public bool IsDenied { get; set; }

        public void Leave()
        {
            Subscriber?.Dispose();
            Subscriber = null;
        }
    }
}
