using Grpc.Core;
using Microsoft.Extensions.Logging;
using Praetor.Api.Grpc.Ads;
using Praetor.Api.Grpc.Serving;
using Praetor.Api.ProxyFeed;
using Praetor.Runtime;

namespace Praetor.Api.Grpc.Proxyless;

/// <summary>The services that the gRPC clients of one agent call. The streams of a token share their followers. Thread-safe.</summary>
/// <param name="followers">Those of the agent.</param>
/// <param name="time">Clock.</param>
/// <param name="log">Gets the problems of services and clients.</param>
internal sealed class FollowedServices(SharedFollowers followers, TimeProvider time, ILogger log)
{
    private readonly Lock _gate = new();
    private readonly AdsResources _shared = new();
    private readonly Dictionary<string, Dictionary<string, Entry>> _byToken = new(StringComparer.Ordinal);

    /// <summary>For each token, so that one caller cannot use up the limit of others.</summary>
    public int MaxForToken { get; init; } = 4096;

    public AdsLog Log { get; } = new(log, time);

    /// <summary>Returns the resources with which all calls fail. They reveal nothing about the service.</summary>
    public ServiceResources Closed(string service) => new EncodedService(service, null, _shared).With(static _ => TargetInstances.None);

    /// <summary>Follows a service until <see cref="LeaveAsync"/> is called with the same arguments.</summary>
    /// <exception cref="RpcException">The token follows too many.</exception>
    public FollowedService Join(string token, string service, Action changed)
    {
        lock (_gate)
        {
            Dictionary<string, Entry> entries = _byToken.GetValueOrDefault(token) ?? (_byToken[token] = new(StringComparer.Ordinal));
            if (!entries.TryGetValue(service, out Entry? entry))
            {
                if (entries.Count >= MaxForToken)
                    throw GrpcStatus.Of(StatusCode.ResourceExhausted, $"a token can follow {MaxForToken} services at most");
                entries.Add(service, entry = Start(token, service));
            }

            entry.Users.Add(changed);
            return entry.Service;
        }
    }

    public async ValueTask LeaveAsync(string token, string service, Action changed)
    {
        Entry entry;
        lock (_gate)
        {
            Dictionary<string, Entry> entries = _byToken[token];
            entry = entries[service];
            entry.Users.Remove(changed);
            if (entry.Users.Count > 0)
                return;
            entries.Remove(service);
            if (entries.Count == 0)
                _byToken.Remove(token);
        }

        await entry.Stopping.CancelAsync().ConfigureAwait(false);
        await entry.Running.ConfigureAwait(false);
        entry.Stopping.Dispose();
    }

    private Entry Start(string token, string service)
    {
        var entry = new Entry(new FollowedService(service, followers.Of(token), _shared, time, Log), new CancellationTokenSource());
        CancellationToken stopping = entry.Stopping.Token;
        Task RunAsync() => entry.Service.RunAsync(() => Wake(entry), stopping);
        entry.Running = BackgroundLoop.Run("gRPC service", RunAsync, time, log, null, stopping);
        return entry;
    }

    private void Wake(Entry entry)
    {
        Action[] users;
        lock (_gate)
            users = [.. entry.Users];
        foreach (Action changed in users)
            changed();
    }

    private sealed record Entry(FollowedService Service, CancellationTokenSource Stopping)
    {
        public HashSet<Action> Users { get; } = [];

        public Task Running { get; set; } = Task.CompletedTask;
    }
}
