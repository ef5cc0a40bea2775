using System.Net;
using System.Text.Json;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Cli.Commands.Connect.Proxy;
using Praetor.Api.Client;
using Praetor.Api.Config.Sources;
using Praetor.Api.Proxy;
using Praetor.Api.Proxy.Clusters;
using Praetor.Api.Proxy.Links;
using Praetor.Api.Proxy.Observing;
using Praetor.Api.ProxyConfig;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Chains;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Mesh.Supply;
using Praetor.Runtime;
using Praetor.Runtime.Subscriptions;
using Praetor.Transport.Http1;
using LiveCluster = Praetor.Api.Proxy.Clusters.Cluster;

namespace Praetor.Api.Cli.Commands.Connect.Probe;

/// <summary>Makes one call: through the caller's proxy if it is on this machine, otherwise as it would (mesh 14). Use once.</summary>
/// <param name="client">Has the user's token. The servers sign the caller's certificate only if it may write the service.</param>
/// <param name="explained">The servers' explanation of the call.</param>
/// <param name="time">Clock.</param>
internal sealed class CallProbe(ConsulClient client, ExplainedCall explained, TimeProvider time)
{
    private static readonly TimeSpan s_setupLimit = TimeSpan.FromSeconds(30);

    private readonly JsonElement _way = explained.Answer.Field("Way");

    /// <summary>Why no probe could be made.</summary>
    public string Error { get; private set; } = "";

    /// <summary>Returns null after an <see cref="Error"/>.</summary>
    public async Task<ProbeResult?> RunAsync(RequestHead request, CancellationToken cancellation)
    {
        if (!HttpSyntax.IsToken(request.Method))
            return Fail("the method is not valid");
        // A chain without parts: the caller's proxy answers the request itself.
        if (explained.Answer.Text("Protocol").Length > 0 && explained.Parts.Count == 0)
            return new(ProbeResult.Listener, explained.Obstacles.FirstOrDefault(""));
        if (_way.Text("ID").Length == 0)
            return Fail($"no proxy of {explained.Answer.Text("Source")} is known that leads to {explained.Answer.Text("Destination")}");

        if (await SetupAsync(cancellation).ConfigureAwait(false) is not { } setup)
            return null;
        PlanWay? named = PlanWay.All(setup.Plan).Find(each => each.Listener.Name == _way.Text("Listener")
            && ReferenceEquals(each.Entrance, each.Listener.Entrances.ElementAtOrDefault((int)_way.Number("Entrance"))));
        if ((named ?? PlanWay.To(setup.Plan, _way.Text("Cluster"))) is not { } way)
            return new(ProbeResult.Listener, $"no listener of {setup.Plan.Id} leads to {_way.Text("Cluster")}");
        // Only the proxy can tell whether the port is its own, and why it does not work.
        foreach (JsonElement trouble in explained.Answer.Field("Troubles").Elements())
        {
            if (trouble.Text("Service") == setup.Plan.Service && trouble.Text("Harm") == "outage"
                && trouble.Text("Cause") is TroubleCause.Port or TroubleCause.Token or TroubleCause.Certificate or TroubleCause.Protocol
                    or TroubleCause.Proxy)
            {
                return new(ProbeResult.Listener, trouble.Text("Text"));
            }
        }

        ProbeRequest? example = !DiscoveryChain.HasRequests(way.Cluster.Protocol) ? null
            : new(request, way, _way.Text("Allowed") == "false", _way.Number("Status"), time);
        (ProbeResult? real, string whyNot) = await CallListenerAsync(way.Listener, example, cancellation).ConfigureAwait(false);
        // A response explains itself, unless it is an error. An open session proves little: the proxy may still be connecting.
        if (example is not null && real is { Hop: not TroubleCause.LocalService })
            return real;
        ProbeResult? direct = await CallInstanceAsync(setup, way, real is null ? example : null, cancellation).ConfigureAwait(false);
        return direct is null ? null
            : real is null ? direct with { Via = $"a connection of this command, because the caller's listener {whyNot}" }
            : direct.HasFailed ? direct with { Via = $"{real.Via}, then a connection of this command" }
            : real.IsOfProxy ? real with { Text = $"{real.Text}. Or the caller's proxy, whose plan may be old, reaches no instance" }
            // Of several instances, the proxy may have chosen another one.
            : !real.HasFailed || example is not null || explained.Instances.Count() != 1 ? real
            : real with { Hop = ProbeResult.Listener, Text = $"it closes the session, but {direct.Text}" };
    }

    private static bool IsOwn(string text) => text == "localhost" || (GoAddress.TryParse(text, out IPAddress? address)
        && (IPAddress.IsLoopback(address) || HostFacts.OfThisMachine().Addresses().Any(each => each.Address.Equals(address))));

    /// <summary>Calls as the caller's program does. A closed port proves nothing: the proxy may have a network of its own.</summary>
    private async Task<(ProbeResult? Result, string WhyNot)> CallListenerAsync(
        PlanListener listener, ProbeRequest? example, CancellationToken cancellation)
    {
        if (listener is not { IsInbound: false, IsTransparent: false, SocketPath: "", Port: > 0 and int port })
            return (null, "is not the TCP port of an upstream");
        string host = listener.Address switch { Hosts.Any4 => Hosts.Loopback4, Hosts.Any6 => Hosts.Loopback6, var given => given };
        if (!IsOwn(_way.Text("Address")) || !IsOwn(host))
            return (null, "is not known to be on this machine");
        string address = Hosts.WithPort(host, port);
        using var limit = time.Deadline(ProxyLimits.Connect);
        try
        {
            using Link link = await Link.DialAsync(host, port, useLoops: false, limit.Token).ConfigureAwait(false);
            ProbeResult result = await (example?.SendAsync(link, address, cancellation)
                ?? new FarEnd(link, address, _way.Text("Allowed"), time).ListenAsync(cancellation)).ConfigureAwait(false);
            return (result with { IsReal = true, Via = $"the listener {address} of {_way.Text("Node")}/{_way.Text("ID")}" }, "");
        }
        catch (Exception error) when (Link.IsBreak(error) && !cancellation.IsCancellationRequested)
        {
            return (null, $"{address} cannot be dialed from here: {error.Message}");
        }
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
        using var limit = time.Deadline(s_setupLimit);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, limit.Token);
        var changed = new ChangeSignal();
        await using var hub = new SubscriptionHub(source.Ask, time);
        using var composer = new SnapshotComposer(source, ProxyFence.None, hub, changed.Raise, changed.Raise);
        while (true)
        {
            Task change = changed.Next;
            ShownOffer offer = composer.Config.Offer();
            ProxyPlan? plan = offer.Plan;
            // The certificates of listeners are not needed, and may be files of another machine.
            List<PlanCluster> clusters = [.. plan?.Clusters.Where(each => PlanWay.NameOf(each) == _way.Text("Cluster")) ?? []];
            ProxySetup? setup = composer.Compose(
                new(plan is null ? null : plan with { Kind = "", ExposesChecks = false, Listeners = [], Clusters = clusters }), null);
            Error = (offer.Problem ?? composer.Failures.FirstOrDefault())?.Text
                ?? (limit.IsCancellationRequested ? "the servers have not answered in time" : "");
            if (Error.Length > 0)
                return null;
            if (setup is not null)
            {
                IEnumerable<PlanCluster> failovers = plan!.Clusters.Where(static each => each.Members.Count > 0);
                return setup with { Plan = plan with { Clusters = [.. setup.Plan.Clusters, .. failovers] } };
            }

            await change.WaitAsync(either.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellation.ThrowIfCancellationRequested();
        }
    }

    /// <summary>Connects as the caller's proxy would. For HTTP without an example, it ends after the handshake.</summary>
    private async Task<ProbeResult?> CallInstanceAsync(ProxySetup setup, PlanWay way, ProbeRequest? example, CancellationToken cancellation)
    {
        // Only the cluster is needed. The rest of the plan would open ports and files.
        var parts = new PlanParts(new ProxyServices(time, NullLogger.Instance));
        ProxyPlan bare = setup.Plan with { Listeners = [], Clusters = [way.Cluster], AccessLogs = null, PrometheusAddress = "" };
        parts.Compile(setup with { Plan = bare });
        LiveCluster cluster = parts.Cluster(way.Cluster.Name)!;
        bool isBehindMeshGateway = cluster.Plan.Remote?.GatewayMode is "local" or "remote" || cluster.Plan.Tls?.Peer.Length > 0;
        Instance? instance = cluster.Pick(null, null);
        string hop = isBehindMeshGateway || IsTerminatingGateway(instance?.Endpoint) ? ProbeResult.Gateway : ProbeResult.Sidecar;
        if (instance is null)
            return new(hop, $"{_way.Text("Cluster")} has no healthy instance");
        try
        {
            using Link link = await instance.ConnectAsync(http: null, cancellation).ConfigureAwait(false);
            if (!DiscoveryChain.HasRequests(cluster.Plan.Protocol))
                return await new FarEnd(link, instance.Address, _way.Text("Allowed"), time).ListenAsync(cancellation).ConfigureAwait(false);
        }
        catch (UpstreamException error)
        {
            // A gateway that has no way or no certificate for a name closes the connection within the handshake.
            bool isOfTls = error.TlsReason is not null && (hop == ProbeResult.Sidecar || !error.IsHandshakeCut);
            string step = error.TlsReason is null ? "cannot connect to" : "the handshake fails with";
            return new(isOfTls ? TroubleCause.Tls : hop, $"{step} {instance.Address}: {error.Message}");
        }

        var proxy = new ProbeProxy(setup, way, time);
        return example is null ? new("", $"{instance.Address} has taken the connection")
            : await proxy.SendAsync(example, instance, cancellation).ConfigureAwait(false) ?? Fail(proxy.Error);
    }

    /// <summary>Without an endpoint, any of the instances counts.</summary>
    private bool IsTerminatingGateway(PlanEndpoint? endpoint) => explained.Instances
        .FirstOrDefault(each => endpoint is null || (each.Text("Address") == endpoint.Address && each.Number("Port") == endpoint.Port))
        .Text("Gateway").Length > 0;
}
