using System.Text.Json;
using Praetor.Api.Config;
using Praetor.Api.Move;
using Praetor.Tests.Config;
using Praetor.Tests.Storage;

namespace Praetor.Tests.Move;

public sealed class CheckStandInsTests : IDisposable
{
    private static readonly ConsulCheck s_web = new("service:web", "Web", "web", "warning", "http", "");

    private readonly TemporaryDirectory _data = new();

    private CheckStandIns StandIns => new(_data.Path, Path.Join(_data.Path, "own"));

    public void Dispose() => _data.Dispose();

    [Fact]
    public void Critical_checks_and_those_with_a_TTL_need_none() =>
        Assert.Empty(StandIns.Write([s_web with { Status = "critical" }, s_web with { Type = "ttl" }]));

    [Fact]
    public void A_stand_in_has_the_last_status_until_it_is_withdrawn()
    {
        string file = StandIns.Write([s_web])[1];
        JsonElement check = JsonDocument.Parse(File.ReadAllText(file)).RootElement.GetProperty("checks")[0];
        StandIns.Withdraw();

        Assert.Equal("service:web web warning",
            $"{check.GetProperty("id")} {check.GetProperty("service_id")} {check.GetProperty("status")}");
        Assert.Equal("{}", File.ReadAllText(file));
    }

    [Fact]
    public void The_block_of_a_service_is_repeated_with_stand_ins_that_have_its_token()
    {
        AgentConfig files = ConfigHarness.Good("""service { name = "web" port = 80 check { tcp = "web:80" interval = "1m" } }""");

        string file = StandIns.Write([s_web with { Token = "own" }], files.Keys.Items("services"))[1];

        RegistrationSettings read = ConfigHarness.Good(File.ReadAllText(file)).Registrations;
        Assert.Equal((80, "warning", "own"),
            (read.Services[0].Service.Port, Assert.Single(read.Services[0].Checks).Status, read.Checks[0].Token));
    }

    [Fact]
    public void A_registration_that_Consul_deletes_for_its_stand_in_comes_back_once()
    {
        string registered = Path.Join(Directory.CreateDirectory(Path.Join(_data.Path, "checks")).FullName, "abc");
        File.WriteAllText(registered, "definition");
        StandIns.Write([s_web]);

        File.Delete(registered);
        StandIns.Withdraw();
        Assert.Equal("definition", File.ReadAllText(registered));

        File.Delete(registered);
        StandIns.Withdraw();
        Assert.False(File.Exists(registered));
    }
}
