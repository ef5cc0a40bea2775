using System.Text;
using Praetor.Api.Http;
using Praetor.Api.Http.Intentions;
using Praetor.Api.Http.Pipeline;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Fields;
using Praetor.Core.Mesh.Intentions;
using Praetor.Core.State;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Mesh;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Intentions;

/// <summary>A server with the endpoints of intentions. Ids of new intentions are counted: the first one is <see cref="Id"/>(1).</summary>
internal static class IntentionServer
{
    public static async Task<TestServer> StartAsync(ICallerResolver? callers = null, TimeProvider? time = null, bool allowsByDefault = true)
    {
        int ids = 0;
        var endpoints = new IntentionEndpoints(IntentionDecision.Default("", allowsByDefault), () => Guid.Parse(Id(Interlocked.Increment(ref ids))));
        TestServer server = await TestServer.StartAsync(new TestServerOptions
        {
            Http = new HttpOptions { JitterSeed = 1, HasAccessControl = callers is not null },
            Time = time ?? TimeProvider.System,
            Callers = callers,
            Map = (routes, _) => endpoints.Map(routes),
        });
        await server.Runtime.ProposeAsync(new SetFeatureLevel(FeatureLevel.Supported).Encode(), CancellationToken.None);
        return server;
    }

    /// <summary>The id that the server gives to the n-th new intention.</summary>
    public static string Id(int number) => $"11111111-1111-1111-1111-{number:D12}";

    /// <summary>Writes config entries as the servers do.</summary>
    public static async Task StoreAsync(this TestServer server, params string[] documents)
    {
        foreach (string document in documents)
        {
            ConfigEntry? entry = EntryKinds.Read(new GoJsonReader(Encoding.UTF8.GetBytes(document)).ReadAny(), DocumentSource.Client, out string refusal);
            Assert.Equal("", refusal);
            CommandResult result = await server.Services.Entries.ApplyAsync(_ => EntryChange.Set(entry!), caller: null);
            Assert.Null(result.Refusal);
        }
    }
}
