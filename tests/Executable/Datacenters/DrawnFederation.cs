using Praetor.Load.Relaying;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;

namespace Praetor.Tests.Executable.Datacenters;

/// <summary>The shape of one datacenter. Each also has a client agent.</summary>
/// <param name="Name">dc1 is the primary.</param>
/// <param name="Servers">Number of servers.</param>
/// <param name="CopiesTokens">acl.enable_token_replication.</param>
/// <param name="Previous">The program of the last release if the datacenter runs it; otherwise null.</param>
internal sealed record SiteShape(string Name, int Servers = 1, bool CopiesTokens = true, string? Previous = null)
{
    public bool IsPrimary => Name == "dc1";
}

/// <summary>An agent of a <see cref="DrawnFederation"/>.</summary>
internal sealed class SiteAgent(SiteShape site, string name, string address, string[] flags) : IDisposable
{
    public SiteShape Site => site;

    public AgentProcess Process { get; private set; } = Launch(site, address, flags);

    public void Restart()
    {
        Process.Dispose();
        Process = Launch(site, address, flags);
    }

    public void Dispose() => Process.Dispose();

    public override string ToString() => $"{name}.{site.Name}";

    private static AgentProcess Launch(SiteShape site, string address, string[] flags) =>
        AgentProcess.LaunchRelease(site.Previous ?? Repository.Program, address, flags);
}

/// <summary>Datacenters of processes in any shape, which deny by default. A relay between them delays and cuts.</summary>
internal sealed class DrawnFederation : IAsyncDisposable
{
    private readonly TemporaryDirectory _data = new();
    private readonly string _primaryWan = Loopback.FreshAddress();

    /// <summary>Starts the agents, and does not wait.</summary>
    public DrawnFederation(IEnumerable<SiteShape> sites, TimeSpan delay)
    {
        Relay = new Relay(delay);
        foreach (SiteShape site in sites)
        {
            string first = Loopback.FreshAddress();
            for (int i = 0; i <= site.Servers; i++)
                Agents.Add(Launch(site, i, i == 0 ? first : Loopback.FreshAddress(), first));
        }
    }

    public Relay Relay { get; }

    /// <summary>For each datacenter its servers, and then its client agent.</summary>
    public List<SiteAgent> Agents { get; } = [];

    /// <summary>Waits until each agent can write to its datacenter and to the primary.</summary>
    public async Task UntilWholeAsync()
    {
        foreach (SiteAgent agent in Agents)
        {
            await agent.Process.UntilAsync("PUT kv/whole?dc=dc1", "^200");
            await agent.Process.UntilAsync("PUT kv/whole", "^200");
        }
    }

    public async ValueTask DisposeAsync()
    {
        Agents.ForEach(static agent => agent.Dispose());
        await Relay.DisposeAsync();
        _data.Dispose();
    }

    private SiteAgent Launch(SiteShape site, int number, string address, string first)
    {
        bool isServer = number < site.Servers;
        string name = isServer ? $"s{number + 1}" : "c1";
        string token = !isServer ? "" : $"{(site.IsPrimary ? "initial_management" : "replication")} = \"{Sites.Management}\"";
        // The WAN pool gives no server up during a cut, so that a healed link works at once.
        string settings = $$"""
            primary_datacenter = "dc1" retry_join = ["{{first}}"] retry_interval = "200ms" retry_interval_wan = "200ms"
            performance { raft_multiplier = 10 } gossip_wan { suspicion_mult = 30 } gossip_lan { suspicion_mult = 30 }
            acl { enabled = true default_policy = "deny" token_ttl = "200ms"
              enable_token_replication = {{(site.CopiesTokens ? "true" : "false")}} tokens { agent = "{{Sites.Management}}" {{token}} } }
            """;
        string[] flags =
        [
            $"-datacenter={site.Name}", $"-node={name}", $"-data-dir={Path.Combine(_data.Path, site.Name, name)}", $"-bind={address}",
            $"-client={address}", $"-hcl={settings}", .. isServer ? ServerFlags(site, number, address) : [],
        ];
        return new SiteAgent(site, name, address, flags);
    }

    private string[] ServerFlags(SiteShape site, int number, string address)
    {
        string wan = site.IsPrimary && number == 0 ? _primaryWan : Loopback.FreshAddress();
        Relay.Add(site.Name, address, wan, 8300, 8302);
        return ["-server", $"-bootstrap-expect={site.Servers}", $"-advertise-wan={wan}", $"-retry-join-wan={_primaryWan}"];
    }
}
