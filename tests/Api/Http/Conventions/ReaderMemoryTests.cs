using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using Praetor.Api.Http.Catalog;
using Praetor.Api.Http.Forwarding;
using Praetor.Api.Http.Health;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Http.Ui;
using Praetor.Core.Caching;
using Praetor.Core.Mesh.Intentions;
using Praetor.Tests.Support;
using Praetor.Tests.Transport;

namespace Praetor.Tests.Http.Conventions;

/// <summary>What many readers of one large service hold together (http-core 1.9). Decoded, it is six times the budget.</summary>
public sealed class ReaderMemoryTests : IAsyncLifetime
{
    private const int Instances = 1000;
    private const int Readers = 16;
    private const int BudgetBytes = 1 << 20;

    private readonly ReadBudget _budget = new(BudgetBytes);
    private readonly RouteTable _routes = new();
    private TestServer _server = null!;
    private int _decodedRows;

    public async ValueTask InitializeAsync()
    {
        HealthEndpoints.Map(_routes);
        UiEndpoints.Map(_routes, IntentionDecision.Default("", aclAllows: true), []);
        _server = await TestServer.StartAsync(new TestServerOptions
        {
            Rows = new TestServerOptions().Rows with { Budget = _budget, Decoding = () => Interlocked.Increment(ref _decodedRows) },
            Http = new HttpOptions { WholeListBytes = 50_000, SharedListBytes = 50_000, UnreadAnswerBytes = BudgetBytes },
            Map = static (routes, _) => CatalogEndpoints.Map(routes),
        });
        for (int i = 0; i < Instances; i++)
        {
            string check = $$"""{"CheckID":"{{i}}","ServiceID":"{{i}}","Status":"passing","Output":"{{new string('o', 2000)}}"}""";
            string body = $$"""{"Node":"n{{i / 20}}","Address":"a","Service":{"ID":"{{i}}","Service":"web"},"Check":{{check}}}""";
            await _server.AssertAsync($"PUT /v1/catalog/register|{body}|200|");
        }

        _decodedRows = 0;
    }

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Slow]
    [Theory]
    [InlineData("health/service/web")]
    [InlineData("health/service/web?filter=Node.Node!=n1")]
    [InlineData("internal/ui/nodes")]
    public async Task Stalled_readers_stay_within_the_budget_and_later_get_whole_lists(string target)
    {
        UnreadAnswers unread = _server.Services.Budgets.Unread;
        Pipe[] clients = [.. Enumerable.Range(0, Readers).Select(static _ => new Pipe(new(useSynchronizationContext: false)))];
        Task served = Task.WhenAll(clients.Select(client => ServeAsync(target, client)));
        await Wire.UntilAsync(() => unread.Waiting == Readers - 3);

        Assert.InRange(unread.HeldBytes, BudgetBytes, 1.2 * BudgetBytes);
        Assert.InRange(_budget.KeptBytes, 0, BudgetBytes);
        // One pass over the service decodes two rows for each instance.
        Assert.InRange(_decodedRows, 1, 2 * Instances);

        long[] lengths = await Task.WhenAll(clients.Select(LengthAsync));
        await served;
        Assert.InRange(Assert.Single(lengths.Distinct()), 2000 * Instances, long.MaxValue);
        Assert.Equal(0, unread.HeldBytes);
    }

    private static async Task<long> LengthAsync(Pipe client)
    {
        using var body = new MemoryStream();
        await client.Reader.CopyToAsync(body);
        return body.Length;
    }

    private async Task ServeAsync(string target, Pipe client)
    {
        var request = new ArrayBufferWriter<byte>();
        ForwardedCodec.Write(request, "n2", IPAddress.Loopback, "GET", $"/v1/{target}", null, []);
        await new ForwardedHttp(new ApiApplication(_server.Services, _routes))
            .StreamAsync(request.WrittenMemory, Stream.Null, client.Writer.AsStream(), CancellationToken.None);
        await client.Writer.CompleteAsync();
    }
}
