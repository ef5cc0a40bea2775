using System.Text.Json.Nodes;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Entries;
using static Praetor.Api.Grpc.Xds.Messages;

namespace Praetor.Api.Grpc.Proxyless;

/// <summary>Retries and balancing as far as gRPC has them (dataplane 12.4, 12.6; gRFCs A42, A44). The rest is reported. Pure.</summary>
internal static class CallSettings
{
    /// <summary>A client makes five attempts at most.</summary>
    private const long MaxRetries = 4;

    private const long MinRingSize = 1024;

    /// <summary>What clients allow unless the program says otherwise.</summary>
    private const long MaxRingSize = 4096;

    public static JsonObject? Retries(RouteDestination settings, Action<string> report)
    {
        List<string> statuses = [];
        foreach (string condition in settings.RetryOn ?? [])
        {
            if (condition is "cancelled" or "deadline-exceeded" or "internal" or "resource-exhausted" or "unavailable")
                statuses.Add(condition);
            // A client sends calls only over open connections, and repeats by itself one that the server has not begun.
            else if (condition is not ("connect-failure" or "refused-stream"))
                report($"RetryOn {GoQuote.Quote(condition)} is ignored: gRPC retries only by its own statuses");
        }

        if (settings.RetryOnStatusCodes is { Count: > 0 })
            report("RetryOnStatusCodes is ignored: gRPC retries only by its own statuses");
        if (statuses.Count == 0)
            return null;
        if (settings.NumRetries > MaxRetries)
            report($"NumRetries is lowered to {MaxRetries}, the most that gRPC makes");
        return Message(("retryOn", string.Join(',', statuses)), ("numRetries", Positive(Math.Min(settings.NumRetries, MaxRetries))));
    }

    /// <summary>Returns what a route hashes.</summary>
    public static JsonArray? Hashes(LoadBalancer? balancer, Action<string> report) =>
        balancer is { IsHashBased: true } ? Repeated((balancer.HashPolicies ?? []).Select(policy => Hash(policy, report))) : null;

    /// <summary>Adds the policy to a cluster. Round robin needs no field.</summary>
    public static JsonObject WithBalancer(this JsonObject cluster, LoadBalancer? balancer, Action<string> report)
    {
        if (balancer?.Policy is "random" or "least_request" or "maglev")
            report($"the policy {balancer.Policy} is replaced by {(balancer.IsHashBased ? "ring_hash" : "round_robin")}");
        if (balancer is not { IsHashBased: true })
            return cluster;
        (long least, long most) = (balancer.RingHashConfig?.MinimumRingSize ?? 0, balancer.RingHashConfig?.MaximumRingSize ?? 0);
        if (Math.Max(least, most) > MaxRingSize)
            report($"the size of the ring is lowered to {MaxRingSize}");
        most = most > 0 ? Math.Min(most, MaxRingSize) : MaxRingSize;
        least = Math.Min(least > 0 ? least : MinRingSize, most);
        JsonObject ring = Message(("minimumRingSize", least), ("maximumRingSize", most));
        return cluster.With(("lbPolicy", "RING_HASH"), ("ringHashLbConfig", ring));
    }

    private static JsonObject? Hash(HashPolicy policy, Action<string> report)
    {
        string name = policy.FieldValue.ToLowerInvariant();
        // The nearest thing to the caller's address that a client can hash is its channel.
        JsonObject? hash = policy.SourceIp ? Message(("filterState", Message(("key", "io.grpc.channel_id"))))
            : policy.Field == "header" && CallMatches.IsSeen(name) ? Message(("header", Message(("headerName", name))))
            : null;
        if (hash is null && policy.Field.Length > 0)
            report($"a hash policy is ignored: gRPC cannot hash the {policy.Field} {GoQuote.Quote(policy.FieldValue)}");
        return hash?.With(("terminal", Flag(policy.Terminal)));
    }
}
