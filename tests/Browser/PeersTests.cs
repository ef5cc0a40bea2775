namespace Praetor.Tests.Browser;

/// <summary>The life of a peering, with one person at each of two clusters (ui 4.12).</summary>
public sealed class PeersTests(Chromium chromium)
{
    [Fact]
    public async Task Clusters_are_peered_share_a_service_lose_each_other_and_part()
    {
        await using DevAgent east = await DevAgent.StartAsync(""), west = await DevAgent.StartAsync("ports { serf_wan = -1 }");
        await east.RegisterAsync("m1", "pay", "passing", "", "theirs");
        await west.RegisterAsync("m1", "pay", "passing", "", "ours");
        await chromium.WalkAsync(east.Ui, exporter => chromium.WalkAsync(west.Ui, async importer =>
        {
            await EstablishAsync(importer, await GenerateAsync(exporter));
            await ExportAsync(exporter, "pay");
            await ExportAsync(exporter, "mail");
            await importer.SeeRowAsync("mail no instance pay 1 of 1 instance ok");
            await exporter.ClickAsync("Stop exporting mail");
            await exporter.ClickAsync("Stop exporting");
            await importer.SeeNoLongerAsync("mail");
            Assert.Empty(await exporter.FindingsAsync());

            await importer.ClickAsync("pay");
            await importer.SeeRowAsync("pay peer east 1 of 1 instance ok theirs");
            await east.RegisterAsync("m1", "pay", "critical", "", "theirs");
            await importer.SeeAsync("0 of 1 instance ok");
            await importer.ClickAsync("pay-1");
            await importer.SeeRowAsync("pay on m1 peer east");
            Assert.DoesNotContain("Deregister", await importer.TextAsync(), StringComparison.Ordinal);
            await importer.ClickAsync("m1");
            await importer.SeeRowAsync("m1 peer east 10.0.0.1 imported");

            east.Process.Kill();
            await exporter.SeeAsync("The agent n1 does not answer. What you see of it is");
            await importer.SeeAsync("This may be out of date: last contact with peer east");
            await DeleteAsync(importer);
        }));
    }

    private static async Task<string> GenerateAsync(Person person)
    {
        await person.OpenAsync("dc1/peers");
        await person.SeeAsync("praetor join -wan ADDRESS");
        await person.ClickAsync("Generate a token");
        await person.FillAsync("Name", "west");
        await person.PressAsync("Enter");
        string token = await person.ReadAsync("dialog pre");
        await person.ClickAsync("Close");
        await person.SeeAsync("The other side must establish");
        return token;
    }

    private static async Task EstablishAsync(Person person, string token)
    {
        await person.OpenAsync("dc1/peers");
        await person.ClickAsync("Establish with a token");
        await person.FillAsync("Name", "east");
        await person.FillAsync("Token", "no token!");
        await person.ClickAsync("Establish");
        await person.SeeAsync("failed to decode token");
        Assert.Empty(await person.FindingsAsync());
        await person.FillAsync("Token", token);
        await person.ClickAsync("Establish");
        await person.SeeRowAsync("Peers / east active");
    }

    private static async Task ExportAsync(Person person, string service)
    {
        await person.FillAsync("Service to export", service);
        await person.PressAsync("Enter");
        await person.SeeAsync($"Export {service} to west?");
        await person.ClickAsync("Export");
        await person.FindAsync("button", $"Stop exporting {service}");
    }

    private static async Task DeleteAsync(Person person)
    {
        Person list = await person.NewTabAsync();
        await list.OpenAsync("dc1/services");
        await list.SeeRowAsync("pay peer east 0 of 1 ok");
        await person.ClickAsync("Overview");
        await person.SeeAsync("No contact with the peer east");
        await person.ClickAsync("Peers");
        await person.SeeRowAsync("east failing");
        // Clusters that only peer need no WAN pool.
        await person.SeeRowAsync("dc1 this one 1 ");
        await person.ClickAsync("east");
        await person.ClickAsync("Delete");
        await person.SeeAsync("1 imported service will vanish here: pay");
        await person.FillAsync("Type east", "east");
        await person.ClickAsync("Delete");
        await person.SeeAsync("No other cluster is a peer");
        await list.SeeNoLongerAsync("peer east");
        await list.SeeAsync("ours");
    }
}
