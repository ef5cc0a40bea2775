using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Intentions;
using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Intentions;

/// <summary>Single writes to a destination whose entry is long.</summary>
public sealed class ManyIntentionsTests
{
    private const string Allow = """{"Action":"allow"}""";

    [Fact]
    public async Task Writers_at_the_same_time_lose_nothing_and_a_repeated_write_changes_no_index()
    {
        await using TestServer server = await IntentionServer.StartAsync();
        string sources = string.Join(',', Enumerable.Range(0, 50).Select(static i => $$"""{"Name":"s{{i}}","Action":"deny"}"""));
        await server.StoreAsync($$"""{"Kind":"service-intentions","Name":"db","Sources":[{{sources}}]}""");
        IntentionSource untouched = Sources()[0];

        Reply[] replies = await Task.WhenAll(Enumerable.Range(45, 15).Select(i => server.PutAsync(PathOf(i), Allow)));
        Assert.All(replies, static reply => Assert.Equal(200, reply.Status));
        Assert.Equal(200, (await server.DeleteAsync(PathOf(50))).Status);
        long index = server.Runtime.Root.ConfigEntries.Index;
        Assert.Equal(200, (await server.PutAsync(PathOf(59), Allow)).Status);

        Assert.Equal(index, server.Runtime.Root.ConfigEntries.Index);
        Assert.Equal((59, 14), (Sources().Count, Sources().Count(static source => source.Action == "allow")));
        Assert.Same(untouched, Sources()[0]);

        SourceList Sources() => (SourceList)server.Runtime.Root.ConfigEntries.Find(ServiceIntentions.Description, "db")!.Sources!;
    }

    private static string PathOf(int source) => $"/v1/connect/intentions/exact?source=s{source}&destination=db";
}
