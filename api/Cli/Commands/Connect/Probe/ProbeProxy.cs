using System.Diagnostics.Metrics;
using System.Net.Sockets;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Proxy;
using Praetor.Api.Proxy.Clusters;
using Praetor.Api.Proxy.Links;
using Praetor.Api.ProxyConfig;
using Praetor.Core.Mesh.Plans;

namespace Praetor.Api.Cli.Commands.Connect.Probe;

/// <summary>Runs one entrance of the caller's proxy in this process, and sends a request through it to one instance. Use once.</summary>
/// <param name="setup">Of the caller's proxy.</param>
/// <param name="way">The entrance, and the cluster that is to be called.</param>
/// <param name="time">Clock.</param>
internal sealed class ProbeProxy(ProxySetup setup, PlanWay way, TimeProvider time)
{
    /// <summary>Why no request could be sent.</summary>
    public string Error { get; private set; } = "";

    /// <summary>Returns null after an <see cref="Error"/>.</summary>
    public async Task<ProbeResult?> SendAsync(ProbeRequest request, Instance instance, CancellationToken cancellation)
    {
        DirectoryInfo? folder = null;
        using var meter = new Meter(nameof(ProbeProxy));
        var options = new ProxyOptions(TimeSpan.Zero) { OnAnswer = answer => request.OwnAnswer = answer };
        var proxy = new MeshProxy(time, NullLoggerFactory.Instance, meter, options);
        try
        {
            // Whoever connects has the caller's identity. Only this user may enter the folder.
            folder = Directory.CreateTempSubdirectory();
            string socket = Path.Combine(folder.FullName, "probe");
            await proxy.ApplyAsync(setup with { Plan = PlanAt(socket, instance.Endpoint) }).ConfigureAwait(false);
            if ((Error = proxy.Status.Listeners[0].Error).Length > 0)
                return null;
            using Link link = await Link.DialAsync(socket, 0, useLoops: false, cancellation).ConfigureAwait(false);
            return await request.SendAsync(link, instance.Address, cancellation).ConfigureAwait(false);
        }
        catch (Exception error) when (error is IOException or SocketException or UnauthorizedAccessException)
        {
            Error = error.Message;
        }
        finally
        {
            await proxy.DisposeAsync().ConfigureAwait(false);
            folder?.Delete(recursive: true);
        }

        return null;
    }

    /// <summary>A gateway's certificates and the keys for its tokens may be files of another machine, so both are left out.</summary>
    private ProxyPlan PlanAt(string socket, PlanEndpoint endpoint)
    {
        string name = way.Cluster.Name;
        bool Leads(PlanShare share) =>
            share.Cluster == name || setup.Plan.Clusters.Any(each => each.Name == share.Cluster && each.Members.Contains(name));
        PlanRoute Pinned(PlanRoute route) =>
            route with { Tokens = [], Shares = [.. route.Shares.Where(Leads).Select(share => share with { Cluster = name })] };
        var entrance = new PlanEntrance
        {
            Protocol = way.Entrance.Protocol,
            Cluster = name,
            Hosts = way.Entrance.Hosts?
                .Select(host => host with { Routes = [.. host.Routes.Where(route => route.Shares.Any(Leads)).Select(Pinned)] }).ToList(),
        };
        return setup.Plan with
        {
            Listeners = [new PlanListener("probe", "", 0) { SocketPath = socket, Entrances = [entrance] }],
            Clusters = [way.Cluster with { Endpoints = [endpoint] }],
            AccessLogs = null,
            PrometheusAddress = "",
        };
    }
}
