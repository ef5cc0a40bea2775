using Praetor.Api.Proxy;
using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Plans;
using Praetor.Runtime.Datacenters;

namespace Praetor.Api.ProxyFeed;

/// <summary>Tells the leader how one proxy is doing (mesh 14). A lost report changes nothing for the traffic.</summary>
internal sealed class LiveReports(FedProxy proxy, ProxySource source, Followers calls, TimeProvider time)
{
    /// <summary>The id of the proxy follows.</summary>
    public const string Path = "/v1/internal/mesh/report/";

    /// <summary>Of each list. Upstreams with errors come first.</summary>
    private const int MaxItems = 200;

    /// <summary>New trouble is reported at the next look, all else at each fifth.</summary>
    private const int LooksPerReport = 5;
    private static readonly TimeSpan s_look = TimeSpan.FromSeconds(2);

    private Dictionary<string, ClusterStatus> _before = [];
    private long _beforeAt = time.GetTimestamp();

    /// <summary>How the problem of a closed listener begins, given its name or only its id. <c>connect explain</c> looks for it.</summary>
    public static string ProblemOf(string listener) => $"listener {listener}:";

    /// <summary>Returns the service in the name of a cluster: [subset.]service.default... (dataplane 4). Null if it names none.</summary>
    public static string? ServiceOf(string cluster) =>
        cluster.Split(".default.") is [string target, _, ..] ? target.Split('.', '~')[^1] : null;

    public async Task RunAsync(CancellationToken stopping)
    {
        string? reported = null;
        for (int look = 0; ; look++)
        {
            await Task.Delay(look == 0 ? s_look / 4 : s_look, time, stopping).ConfigureAwait(false);
            ProxyStatus status = proxy.Status;
            string[] problems = [.. status.Listeners.Where(static each => each.Error.Length > 0).Select(static each => $"{ProblemOf(each.Name)} {each.Error}").Concat(proxy.Problems).Take(MaxItems)];
            string trouble = string.Join('\n', problems.Concat(status.Clusters.Select(static cluster => $"{cluster.LastError.Length > 0} {cluster.Instances.Count(IsInUse)}")));
            if (trouble == reported && look % LooksPerReport != 0)
                continue;
            reported = trouble;
            var report = new DatacenterRequest("PUT", Path + Uri.EscapeDataString(source.Id)) { Body = CompactJson.BytesOf(json => Write(json, status, problems)) };
            (_before, _beforeAt) = (status.Clusters.ToDictionary(static cluster => cluster.Name), time.GetTimestamp());
            await ((Task)calls.AskAsync(report, stopping).AsTask()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static bool IsInUse(InstanceStatus instance) => instance is { Healthy: true, EjectedUntil: null };

    private void Write(GoJsonWriter json, ProxyStatus status, string[] problems)
    {
        json.BeginObject();
        json.Member("Connections"u8, status.Listeners.Sum(static listener => listener.Connections));
        json.Name("Problems"u8);
        json.StringListOrEmpty(problems);
        json.Name("Certificates"u8);
        json.StringMapOrEmpty(status.Certificates.Take(MaxItems).ToDictionary(static each => each.Name, static each => GoTime.Format(each.ExpiresAt)));
        json.Name("Upstreams"u8);
        json.BeginArray();
        ProxyPlan? plan = proxy.Plan;
        foreach (ClusterStatus cluster in status.Clusters.OrderByDescending(static cluster => cluster.LastError.Length).Take(MaxItems))
        {
            if (plan?.Clusters.FirstOrDefault(each => each.Name == cluster.Name) is { Members.Count: 0 } planned)
                Write(json, cluster, planned, plan.Service);
        }

        json.EndArray();
        json.EndObject();
    }

    private void Write(GoJsonWriter json, ClusterStatus cluster, PlanCluster planned, string ownService)
    {
        // A member of a failover has the name of its service only as server name.
        string name = (cluster.Name.Contains('~', StringComparison.Ordinal) && planned.Tls is { } tls ? tls.ServerName : cluster.Name).Split(".internal.")[0];
        ClusterStatus? before = _before.GetValueOrDefault(cluster.Name);
        double Rate(long now, long? then) => Math.Round(Math.Max(0, now - (then ?? 0)) / time.GetElapsedTime(_beforeAt).TotalSeconds, 2);
        json.BeginObject();
        json.Member("Name"u8, name);
        json.Member("Service"u8, ServiceOf(name) ?? ownService);
        json.Member("Protocol"u8, planned.Protocol);
        json.Member("Instances"u8, cluster.Instances.Count);
        json.Member("Healthy"u8, cluster.Instances.Count(IsInUse));
        json.Member("CallsPerSecond"u8, Rate(cluster.Calls, before?.Calls));
        json.Member("FailuresPerSecond"u8, Rate(cluster.Failures, before?.Failures));
        json.MemberIfNotEmpty("LastError"u8, cluster.LastError);
        json.MemberIfNotEmpty("LastErrorAt"u8, cluster.LastErrorAt is { } at ? GoTime.Format(at) : "");
        json.Name("Ejected"u8);
        json.BeginObject();
        foreach (InstanceStatus instance in cluster.Instances.Where(static instance => instance.EjectedUntil is not null).Take(MaxItems))
        {
            json.Name(instance.Address);
            json.String(GoTime.Format(instance.EjectedUntil!.Value));
        }

        json.EndObject();
        json.EndObject();
    }
}
