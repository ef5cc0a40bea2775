using Praetor.Load.Datacenters;

namespace Praetor.Load.Envoys;

/// <summary>One server with ACLs and its client agents, with the sidecars of a layout. Each proxy has a token of its own.</summary>
internal sealed class MeshCluster(string binary) : IDisposable
{
    // All proxies come from one address.
    private static readonly string s_settings = $$"""
        acl { enabled = true default_policy = "deny" tokens { initial_management = "{{Site.Token}}" agent = "{{Site.Token}}" } }
        ports { grpc = {{EnvoyFleet.GrpcPort}} } limits { grpc_max_conns_per_client = 0 }
        """;

    // A refused signature would be tried again after a random pause.
    public Site Server { get; } = new(binary, null, "dc1", s_settings + " connect { enabled = true ca_config { csr_max_per_second = 0 } }");

    public List<Site> Clients { get; } = [];

    public TimeSpan TimeOfClients => TimeSpan.FromTicks(Clients.Sum(static each => each.ProcessorTime.Ticks));

    public Site AgentOf(int proxy) => Clients.Count == 0 ? Server : Clients[proxy % Clients.Count];

    /// <summary>Starts client agents with a value of <c>connect.proxy</c>, and waits until the catalog has all sidecars.</summary>
    public async Task FillAsync(MeshLayout layout, int clients, string proxyKind)
    {
        await Server.UntilAsync("GET", "connect/ca/roots", "BEGIN CERTIFICATE");
        await Server.UntilAsync("GET", "acl/token/self");
        await Server.FillAsync(
            "acl/token", layout.Proxies, i => MeshLayout.TokenOf(i, clients > 0 ? layout.CallerOf(i) : layout.NameOf(i)));
        await Server.FillAsync("catalog/register", layout.Instances, layout.RegistrationOf);
        while (Clients.Count < clients)
            Clients.Add(new Site(binary, null, "dc1", $$"""{{s_settings}} connect { proxy = "{{proxyKind}}" }""", Server));
        await Task.WhenAll(Clients.Select(async (client, first) =>
        {
            await client.UntilAsync("GET", "acl/token/self");
            for (var i = first; i < layout.Proxies; i += clients)
                await client.SendAsync("PUT", "agent/service/register", layout.RegistrationOf(i, client.Address), MeshLayout.SecretOf(i));
            for (var i = first; i < layout.Proxies; i += clients)
                await Server.UntilAsync("GET", $"catalog/connect/{layout.CallerOf(i)}", $"\"proxy-{i}\"");
        }));
    }

    public void Dispose()
    {
        foreach (var agent in Clients.Append(Server))
            agent.Dispose();
    }
}
