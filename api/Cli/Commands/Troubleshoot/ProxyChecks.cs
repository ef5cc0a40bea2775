using System.Net;
using System.Text;
using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Core.Codec;

namespace Praetor.Api.Cli.Commands.Troubleshoot;

/// <summary>Follows a call through what an Envoy has, and notes each step (cli 8.22). Pure; use once.</summary>
/// <param name="dump">Its configuration.</param>
/// <param name="states">Its answer to /clusters.</param>
/// <param name="program">The name of this program, for advice.</param>
internal sealed class ProxyChecks(ConfigDump dump, JsonElement states, string program)
{
    private static readonly string[] s_exclusions =
        ["failed_outlier_check", "failed_active_health_check", "pending_active_hc", "excluded_via_immediate_hc_fail"];

    private readonly StringBuilder _text = new("==> Validation\n");
    private bool _hasFailed;

    private string Explain => $"\"{program} connect explain SOURCE DESTINATION\"";

    private string WhyMissing => $"{Explain} tells whether this Envoy is connected, and what it has refused";

    /// <summary>Checks the answer to /certs.</summary>
    public void Certificates(JsonElement answer, DateTimeOffset now)
    {
        const string Renewal = "Certificates are renewed through xDS: check this machine's clock, and that Envoy is connected to its agent";
        bool hasAny = false, hasOldRoot = false, hasOldLeaf = false;
        foreach (JsonElement context in answer.Field("certificates").Elements())
        {
            hasAny = true;
            hasOldRoot |= HasExpired(context.Field("ca_cert"), now);
            hasOldLeaf |= HasExpired(context.Field("cert_chain"), now);
        }

        if (!hasAny)
            Fail("No certificates found", WhyMissing);
        if (hasOldRoot)
            Fail("CA certificate is expired", Renewal);
        if (hasOldLeaf)
            Fail("Certificate chain is expired", Renewal);
        if (hasAny && !hasOldRoot && !hasOldLeaf)
            Pass("Certificates are valid");
    }

    /// <summary>Notes what Envoy has counted since its start.</summary>
    public void Counters(long rejections, long failedConnections)
    {
        string rejected = $"Envoy has {rejections} rejected configurations";
        Check(rejections == 0, rejected, rejected, $"The count is since Envoy's start. {Explain} shows what it still refuses, and why");
        Pass($"Envoy has detected {failedConnections} connection failure(s)");
    }

    /// <summary>Checks an upstream that has a listener of its own.</summary>
    public void Upstream(string id)
    {
        List<DumpedListener> listeners = dump.Listeners.FindAll(each => each.Id == id || each.Name == id);
        Follow(id, listeners, [.. listeners.SelectMany(static listener => listener.Chains)]);
    }

    /// <summary>Checks an upstream of a transparent proxy.</summary>
    public void Upstream(IPAddress address)
    {
        List<DumpedListener> listeners = dump.Listeners.FindAll(static each => each.IsTransparent);
        Follow(address.ToString(), listeners, [.. listeners.SelectMany(static each => each.Chains).Where(chain => chain.Takes(address))]);
    }

    /// <summary>Returns the output.</summary>
    public string Text() => _hasFailed ? _text.ToString()
        : $"{_text}  If calls still fail:\n  -> {Explain} checks intentions and the other end, which this Envoy does not know\n";

    private static bool HasExpired(JsonElement certificates, DateTimeOffset now) => certificates.Elements()
        .Select(static certificate => certificate.Text("expiration_time"))
        .Any(text => GoTime.TryParse(text, out DateTimeOffset end) && end < now);

    /// <summary>Envoy leaves out the status UNKNOWN, and sends calls to such hosts.</summary>
    private static bool IsInUse(JsonElement health) =>
        health.Text("eds_health_status") is "" or "UNKNOWN" or "HEALTHY" or "DEGRADED"
        && !Array.Exists(s_exclusions, flag => health.IsSet(flag));

    private void Follow(string name, List<DumpedListener> listeners, List<DumpedChain> chains)
    {
        string upstream = $"for upstream {GoQuote.Quote(name)}";
        Check(chains.Count > 0, $"Listener {upstream} found", $"No listener {upstream}",
            $"\"{program} troubleshoot upstreams\" lists the upstreams that this Envoy has", WhyMissing);
        foreach (DumpedListener listener in listeners.Where(static each => each.Refusal is not null))
            Fail($"Envoy has refused listener {GoQuote.Quote(listener.Name)}: {listener.Refusal}");
        bool hasRoutes = chains.TrueForAll(static chain => chain.Clusters is not null);
        if (chains.Exists(static chain => chain.Routes.Length > 0))
            Check(hasRoutes, $"Route {upstream} found", $"No route {upstream}", WhyMissing);
        string[] clusters = [.. chains.SelectMany(static chain => chain.Clusters ?? []).Distinct()];
        if (clusters.Length == 0)
            Fail("No clusters found on route or listener");
        foreach (string cluster in clusters)
            FollowCluster(cluster, upstream);
    }

    private void FollowCluster(string name, string upstream)
    {
        if (!Find(name, upstream))
            return;
        if (dump.Passthrough.Contains(name))
        {
            Pass($"Cluster {GoQuote.Quote(name)} is a passthrough cluster, so it has no endpoints to check");
            return;
        }

        List<string> members = dump.Clusters[name];
        List<string> leaves = members.Count == 0 ? [name] : members.FindAll(member => Find(member, upstream));
        string cluster = $"{(members.Count == 0 ? "" : "aggregate ")}cluster {GoQuote.Quote(name)} {upstream}";
        Check(leaves.Exists(HasHostInUse), $"Healthy endpoints for {cluster} found", $"No healthy endpoints for {cluster}",
            $"{Explain} lists the instances and their health",
            "Envoy also leaves out instances whose calls keep failing, and gets none that its token may not read");
    }

    private bool Find(string name, string upstream)
    {
        string cluster = $"{GoQuote.Quote(name)} {upstream}";
        return Check(dump.Clusters.ContainsKey(name), $"Cluster {cluster} found", $"No cluster {cluster}", WhyMissing);
    }

    private bool HasHostInUse(string cluster)
    {
        foreach (JsonElement state in states.Field("cluster_statuses").Elements())
        {
            foreach (JsonElement host in state.Text("name") == cluster ? state.Field("host_statuses").Elements() : [])
            {
                if (IsInUse(host.Field("health_status")))
                    return true;
            }
        }

        return false;
    }

    private bool Check(bool isGood, string passed, string failed, params string[] advice)
    {
        if (isGood)
            Pass(passed);
        else
            Fail(failed, advice);
        return isGood;
    }

    private void Pass(string message) => _text.Append(" \u2713 ").Append(CliOutput.Plain(message)).Append('\n');

    private void Fail(string message, params string[] advice)
    {
        _hasFailed = true;
        _text.Append(" ! ").Append(CliOutput.Plain(message)).Append('\n');
        foreach (string line in advice)
            _text.Append("  -> ").Append(CliOutput.Plain(line)).Append('\n');
    }
}
