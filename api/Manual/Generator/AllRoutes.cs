using System.Text.Json;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Config;
using Praetor.Api.Config.Sources;
using Praetor.Api.Hosting;
using Praetor.Api.Http.Agent;
using Praetor.Api.Http.Pipeline;

namespace Praetor.Api.Manual.Generator;

/// <summary>Finds the routes of the HTTP API in a server that has every feature turned on.</summary>
internal static class AllRoutes
{
    /// <summary>Starts that server at a random address of the loopback network, and stops it again.</summary>
    public static async Task<RouteTable> ReadAsync()
    {
        DirectoryInfo data = Directory.CreateTempSubdirectory("praetor-manual-");
        try
        {
            await using AgentHost host = await AgentHost.StartAsync(SetupIn(data.FullName), CancellationToken.None);
            RouteTable all = new();
            all.AddAll(host.Routes, static route => route);
            all.AddAll(AgentRoomWithMonitor(), route => all.Find(route.Path).Routes is null ? route : null);
            return all;
        }
        finally
        {
            data.Delete(recursive: true);
        }
    }

    private static AgentSetup SetupIn(string dataDirectory)
    {
        string address = $"127.254.{Random.Shared.Next(256)}.{Random.Shared.Next(1, 255)}";
        string settings = $$"""
            server = true
            bootstrap = true
            node_id = "{{Guid.NewGuid()}}"
            data_dir = {{JsonSerializer.Serialize(dataDirectory)}}
            bind_addr = "{{address}}"
            client_addr = "{{address}}"
            acl { enabled = true }
            ui_config { enabled = true }
            """;
        ConfigLoad load = ConfigLoader.Load(new ConfigInput { Fragments = [settings] }, HostFacts.OfThisMachine());
        AgentConfig config = load.Config ?? throw new InvalidOperationException(load.Error);
        return new AgentSetup(config, NullLoggerFactory.Instance, TimeProvider.System, () => load, static _ => { });
    }

    /// <summary>Maps the agent's own routes once more. The server here has no log to monitor, and so lacks that route.</summary>
    private static RouteTable AgentRoomWithMonitor()
    {
        RouteTable room = new();
        AgentRoom.Map(room, new AgentDependencies
        {
            Agent = null!,
            LanMembers = null!,
            LeaveAsync = null!,
            Left = null!,
            ReloadAsync = null!,
            OpenMonitor = static (_, _) => throw new NotSupportedException(),
        });
        return room;
    }
}
