using System.Text.Json;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Cli.Commands.Connect.Proxy;
using Praetor.Api.Client;
using Praetor.Api.Proxy;
using Praetor.Api.Proxy.Clusters;
using Praetor.Api.Proxy.Links;
using Praetor.Api.Proxy.Observing;
using Praetor.Api.ProxyFeed;
using Praetor.Core.Mesh.Chains;
using Praetor.Core.Mesh.Plans;
using Praetor.Transport.Http1;
using LiveCluster = Praetor.Api.Proxy.Clusters.Cluster;

namespace Praetor.Api.Cli.Commands.Connect.Probe;

/// <summary>Makes one connection from this process, as the caller's proxy would (mesh 14). Use once.</summary>
/// <param name="client">Has the user's token. The servers sign the caller's certificate only if it may write the service.</param>
/// <param name="explained">The servers' explanation of the call.</param>
/// <param name="time">Clock.</param>
internal sealed class CallProbe(ConsulClient client, JsonElement explained, TimeProvider time)
{
    private static readonly TimeSpan s_setupLimit = TimeSpan.FromSeconds(30);

    private readonly JsonElement _way = explained.Field("Way");

    /// <summary>Why no probe could be made.</summary>
    public string Error { get; private set; } = "";

    /// <summary>Returns null after an <see cref="Error"/>.</summary>
    public async Task<ProbeResult?> RunAsync(RequestHead request, CancellationToken cancellation)
    {
        if (!HttpSyntax.IsToken(request.Method))
            return Fail("the method is not valid");
        // A chain without parts: the caller's proxy answers the request itself.
        if (explained.Text("Protocol").Length > 0 && explained.Field("Parts") is { ValueKind: JsonValueKind.Array } targets
            && targets.GetArrayLength() == 0)
        {
            return new(ProbeResult.Listener, explained.Field("Obstacles").Elements().FirstOrDefault().AsText());
        }

        if (_way.Text("ID").Length == 0)
        {
            return explained.Text("Verdict").Length == 0 ? Fail("the leader is of a release without probes")
                : Fail($"no proxy of {explained.Text("Source")} is known that leads to {explained.Text("Destination")}");
        }

        if (await SetupAsync(cancellation).ConfigureAwait(false) is not { } setup)
            return null;
        PlanWay? named = PlanWay.All(setup.Plan).Find(each => each.Listener.Name == _way.Text("Listener")
            && ReferenceEquals(each.Entrance, each.Listener.Entrances.ElementAtOrDefault((int)_way.Number("Entrance"))));
        if ((named ?? PlanWay.To(setup.Plan, _way.Text("Cluster"))) is not { } way)
            return new(ProbeResult.Listener, $"no listener of {setup.Plan.Id} leads to {_way.Text("Cluster")}");
        // The listener is usually on the loopback of another machine, so only its proxy can tell.
        foreach (JsonElement trouble in explained.Field("Troubles").Elements())
        {
            if (trouble.Text("Service") == setup.Plan.Service && trouble.Text("Harm") == "outage"
                && trouble.Text("Cause") is TroubleCause.Port or TroubleCause.Token or TroubleCause.Certificate or TroubleCause.Protocol
                    or TroubleCause.Proxy)
            {
                return new(ProbeResult.Listener, trouble.Text("Text"));
            }
        }

        // Only the cluster is needed. The rest of the plan would open ports and files.
        var parts = new PlanParts(new ProxyServices(time, NullLogger.Instance));
        ProxyPlan bare = setup.Plan with { Listeners = [], Clusters = [way.Cluster], AccessLogs = null, PrometheusAddress = "" };
        parts.Compile(setup with { Plan = bare });
        var proxy = new ProbeProxy(setup, way, _way.Text("Allowed") == "false", _way.Number("Status"), time);
        ProbeResult? result = await ConnectAsync(parts.Cluster(way.Cluster.Name)!, proxy, request, cancellation).ConfigureAwait(false);
        return result ?? Fail(proxy.Error);
    }

    private ProbeResult? Fail(string error)
    {
        Error = error;
        return null;
    }

    private async Task<ProxySetup?> SetupAsync(CancellationToken cancellation)
    {
        var source = new ProxySource(_way.Text("ID"), ProxyProcess.CallOf(client))
        {
            PlanQuery = new ApiQuery("").With("node", _way.Text("Node")).ToString(),
        };
        using var limit = new CancellationTokenSource(s_setupLimit, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, limit.Token);
        var inputs = new FollowedInputs(time);
        await using (inputs.ConfigureAwait(false))
        {
            var follow = new Followers(source.Ask, time);
            var composer = new SetupComposer(source, inputs, follow, ProxyFence.None);
            while (true)
            {
                inputs.BeginRound();
                // The certificates of listeners are not needed, and may be files of another machine.
                var plan = (ProxyPlan?)inputs.Get("plan", "plan", follow.Plan(source)).Value;
                List<PlanCluster> clusters = [.. plan?.Clusters.Where(each => PlanWay.NameOf(each) == _way.Text("Cluster")) ?? []];
                ProxySetup? setup = composer.Complete(
                    plan is null ? null : plan with { Kind = "", ExposesChecks = false, Listeners = [], Clusters = clusters }, null);
                await inputs.EndRoundAsync().ConfigureAwait(false);
                Error = inputs.Failures.FirstOrDefault()?.Text
                    ?? (limit.IsCancellationRequested ? "the servers have not answered in time" : "");
                if (Error.Length > 0)
                    return null;
                if (setup is not null)
                {
                    IEnumerable<PlanCluster> failovers = plan!.Clusters.Where(static each => each.Members.Count > 0);
                    return setup with { Plan = plan with { Clusters = [.. setup.Plan.Clusters, .. failovers] } };
                }

                await inputs.ChangeAsync(either.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                cancellation.ThrowIfCancellationRequested();
            }
        }
    }

    private async Task<ProbeResult?> ConnectAsync(
        LiveCluster cluster, ProbeProxy proxy, RequestHead request, CancellationToken cancellation)
    {
        bool isBehindMeshGateway = cluster.Plan.Remote?.GatewayMode is "local" or "remote" || cluster.Plan.Tls?.Peer.Length > 0;
        Instance? instance = cluster.Pick(null, null);
        string hop = isBehindMeshGateway || IsTerminatingGateway(instance?.Endpoint) ? ProbeResult.Gateway : ProbeResult.Sidecar;
        if (instance is null)
            return new(hop, $"{_way.Text("Cluster")} has no healthy instance");
        try
        {
            using Link link = await instance.ConnectAsync(isHttp2: false, cancellation).ConfigureAwait(false);
            if (!DiscoveryChain.HasRequests(cluster.Plan.Protocol))
                return await new FarEnd(link, instance.Address, _way.Text("Allowed"), time).ListenAsync(cancellation).ConfigureAwait(false);
        }
        catch (UpstreamException error)
        {
            // A gateway that has no way or no certificate for a name closes the connection within the handshake.
            bool isOfTls = error.TlsReason is { } reason
                && (hop == ProbeResult.Sidecar || reason.Contains("certificate", StringComparison.OrdinalIgnoreCase));
            string step = error.TlsReason is null ? "cannot connect to" : "the handshake fails with";
            return new(isOfTls ? TroubleCause.Tls : hop, $"{step} {instance.Address}: {error.Message}");
        }

        return await proxy.SendAsync(request, instance, cancellation).ConfigureAwait(false);
    }

    /// <summary>Without an endpoint, any of the instances counts.</summary>
    private bool IsTerminatingGateway(PlanEndpoint? endpoint)
    {
        foreach (JsonElement part in explained.Field("Parts").Elements())
        {
            foreach (JsonElement instance in part.Field("Instances").Elements())
            {
                if (endpoint is null || (instance.Text("Address") == endpoint.Address && instance.Number("Port") == endpoint.Port))
                    return instance.Text("Gateway").Length > 0;
            }
        }

        return false;
    }
}
