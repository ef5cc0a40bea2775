namespace Praetor.Tests.Host.Views;

/// <summary>A service of which a client agent builds and renders only what has changed.</summary>
public sealed class LargeServiceTests
{
    private const int Nodes = 64;

    private static readonly string[] s_reads = ["/v1/health/service/web", "/v1/health/service/web?passing", "/v1/catalog/service/web"];

    [Fact]
    public async Task After_any_change_a_client_agent_gives_the_bytes_of_a_server()
    {
        await using ViewCluster cluster = await ViewCluster.StartAsync();
        var random = new Random(1);
        for (int node = 0; node < Nodes; node++)
            await RegisterAsync(node);
        await cluster.FollowAsync(s_reads[0]);

        for (int step = 0; step < 100; step++)
        {
            int node = random.Next(Nodes);
            await (step % 5 > 0 ? RegisterAsync(node) : cluster.PutAsync("/v1/catalog/deregister", $$"""
                {"Node": "n{{node}}", "{{Any("CheckID", "ServiceID")}}": "{{Any("", "web")}}"}
                """));
            string path = Any(s_reads);
            Assert.Equal((await cluster.Server.GetAsync(path)).Body, (await cluster.Client.GetAsync(path)).Body);
        }

        string Any(params string[] texts) => texts[random.Next(texts.Length)];

        Task RegisterAsync(int node) => cluster.PutAsync("/v1/catalog/register", $$"""
            {"Node": "n{{node}}", "Address": "10.0.0.{{Any("1", "2")}}", "Service": {"Service": "web", "Port": {{Any("80", "81")}} },
             "Check": {"Name": "web", "ServiceID": "{{Any("", "web")}}", "Status": "{{Any("passing", "critical")}}"} }
            """);
    }
}
