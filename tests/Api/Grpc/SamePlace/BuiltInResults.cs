using System.Diagnostics.Metrics;
using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Proxy;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.State.Catalog;
using Praetor.Tests.Grpc.Xds;
using Praetor.Tests.Proxy;
using Praetor.Tests.Support;

namespace Praetor.Tests.Grpc.SamePlace;

/// <summary>A mesh, and what each of its visits has got from the built-in proxy.</summary>
/// <param name="Mesh">The mesh.</param>
/// <param name="ForEnvoy">The setup that an Envoy gets in the proxy's place.</param>
/// <param name="Listener">Name of the listener that was called.</param>
/// <param name="Results">Of each visit.</param>
internal sealed record VisitedMesh(RoutedMesh Mesh, ProxySetup ForEnvoy, string Listener, List<HashSet<string>> Results);

/// <summary>
/// Calls through a built-in proxy in each of some random meshes. <c>PRAETOR_MESHES</c> is their number, and <c>PRAETOR_MESHES_FROM</c>
/// the first seed.
/// </summary>
public sealed class BuiltInResults : IAsyncLifetime
{
    internal List<VisitedMesh> Meshes { get; } = [];

    public async ValueTask InitializeAsync()
    {
        static int Given(string name, int usual) => int.TryParse(Environment.GetEnvironmentVariable(name), out int given) ? given : usual;
        using var instances = new EchoingInstances(RoutedMesh.Services.Length * RoutedMesh.MaxInstances);
        foreach (int seed in Enumerable.Range(Given("PRAETOR_MESHES_FROM", 1), Given("PRAETOR_MESHES", 30)))
            Meshes.Add(await VisitAsync(new RoutedMesh(seed, instances.Ports)));
    }

    public ValueTask DisposeAsync() => default;

    private static async Task<VisitedMesh> VisitAsync(RoutedMesh mesh)
    {
        ProxySetup forEnvoy = mesh.Scene.Setup();
        ProxyPlan plan = mesh.Scene.Mesh.Plan(Scene.Own);
        PlanListener listener = plan.Listeners.Single(static each => each.Id != "public_listener");
        // One instance stands for the sidecars of all services, so it has the identity of none.
        plan = plan with
        {
            Listeners = [listener with { Address = "127.0.0.1", Port = 0 }],
            Clusters = [.. plan.Clusters.Select(static cluster => cluster with { Tls = null })],
        };
        using var meter = new Meter("test");
        await using var proxy = new MeshProxy(new ManualTime(), NullLoggerFactory.Instance, meter);
        await proxy.ApplyAsync(
            new(plan, [TestRoot.Local.Pem], RoutedMesh.Services.ToDictionary(static name => $"leaf/{name}", TestRoot.Local.LeafOf)));
        var address = IPEndPoint.Parse(proxy.Status.Listeners[0].Address);
        var visited = new VisitedMesh(mesh, forEnvoy, listener.Name, []);
        foreach (Visit visit in mesh.Visits)
        {
            visited.Results.Add([]);
            for (int left = mesh.Calls; left > 0;)
            {
                // A mesh gateway chooses for each connection.
                List<string> results = await CallAsync(address, visit, plan.Kind == ServiceKinds.MeshGateway ? 1 : left);
                visited.Results[^1].UnionWith(results);
                left -= results is ["404"] ? left : results.Count;
            }
        }

        return visited;
    }

    /// <summary>Makes calls on one connection, up to the first that fails.</summary>
    private static async Task<List<string>> CallAsync(IPEndPoint address, Visit visit, int count)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        socket.Bind(new IPEndPoint(IPAddress.Parse(RoutedMesh.Client), 0));
        await socket.ConnectAsync(address);
        using var wire = new Wire(socket);
        try
        {
            if (visit.ServerName.Length > 0)
                await wire.SecureAsync(TestRoot.Local.LeafOf("web"), visit.ServerName);
        }
        catch (Exception closed) when (closed is IOException or AuthenticationException)
        {
            return [EchoingInstances.Nobody];
        }

        string forged = visit.Forged is null ? "" : $"X-Forwarded-For: {visit.Forged}\r\nX-Real-IP: {visit.Forged}\r\n";
        List<string> results = [];
        while (results.Count < count)
        {
            await wire.SendAsync($"GET / HTTP/1.1\r\nHost: {visit.Host}\r\n{forged}\r\n");
            string head = await wire.ReadAsync(), status = head.Split(' ')[1];
            if (status != "200")
                return [.. results, status == "503" ? EchoingInstances.Nobody : status];
            results.Add(head.Split(EchoingInstances.Header)[1].Split('\r')[0]);
        }

        return results;
    }
}
