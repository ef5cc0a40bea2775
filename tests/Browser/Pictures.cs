using System.Runtime.CompilerServices;

namespace Praetor.Tests.Browser;

/// <summary>Takes the pictures of the guide to the web UI. <c>load/ui.sh pictures</c> runs it, and no test run does.</summary>
public sealed class Pictures(Chromium chromium, Pictures.Shop agent) : IClassFixture<Pictures.Shop>
{
    [Fact(Explicit = true)]
    public Task Are_taken() => chromium.WalkAsync(agent.Ui, static async person =>
    {
        await person.ResizeAsync(1200, 640);
        foreach ((string name, string path, string sight) in new[]
        {
            ("service", "dc1/services/payments", "connection refused"), ("key", "dc1/key?k=app/payments/db", "pool: 40"),
            ("intentions", "dc1/intentions", "web"), ("agent", "dc1/agent", "The last hour"),
        })
        {
            await person.OpenAsync(path);
            await person.SeeAsync(sight);
            // Changed rows are tinted for two seconds.
            await Task.Delay(2500);
            await person.Page.ScreenshotAsync(PathOf(name));
        }
    });

    [Theory(Explicit = true)]
    [InlineData("overview", "dc1", "rack=r7")]
    [InlineData("map", "dc1/map", "11 services")]
    public async Task Are_taken_of_an_outage(string name, string path, string sight)
    {
        await using DevAgent own = await DevAgent.StartAsync("");
        await (name == "map" ? Estate.WithShopAsync(own) : Estate.WithLostRackAsync(own));
        await chromium.WalkAsync(own.Ui, async person =>
        {
            await person.ResizeAsync(1200, 640);
            await person.OpenAsync(path);
            await person.SeeAsync(sight);
            await person.Page.ScreenshotAsync(PathOf(name));
        });
    }

    private static string PathOf(string name, [CallerFilePath] string here = "") => Path.Combine(Path.GetDirectoryName(here)!, "..", "..", "api", "Guides", "pictures", $"{name}.png");

    /// <summary>A small shop in which payments cannot reach its database.</summary>
    public sealed class Shop : DevAgent
    {
        protected override async Task FillAsync()
        {
            foreach (string service in new[] { "web", "search", "cart", "mail", "stock" })
            {
                for (int node = 1; node <= 3; node++)
                    await RegisterAsync($"{service}-{node}", service, "passing", "HTTP GET http://127.0.0.1:8080/health: 200 OK", "v412", "eu");
            }

            await RegisterAsync("search-2", "search", "warning", "disk: 91 % used", "v412", "eu");
            await RegisterAsync("payments-1", "payments", "passing", "HTTP GET http://127.0.0.1:8080/health: 200 OK", "v87");
            await RegisterAsync("payments-2", "payments", "critical", "dial tcp 10.0.3.7:5432: connect: connection refused", "v87");
            await RegisterAsync("payments-3", "payments", "critical", "dial tcp 10.0.3.7:5432: connect: connection refused", "v87");
            await PutAsync("kv/app/payments/db", "host: db.example\npool: 20\ntimeout: 5s\n");
            await PutAsync("kv/app/payments/db", "host: db.example\npool: 40\ntimeout: 5s\n");
            await PutAsync("connect/intentions/exact?source=web&destination=payments", """{"Action": "allow"}""");
            await PutAsync("connect/intentions/exact?source=*&destination=payments", """{"Action": "deny", "Description": "only the shop takes money"}""");
            // The charts begin with the first ten seconds.
            await Task.Delay(TimeSpan.FromSeconds(65));
        }
    }
}
