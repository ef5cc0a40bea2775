using System.Text;
using Praetor.Api.Hosting;
using Praetor.Api.Hosting.Move;
using Praetor.Api.Move.Rehearsal;
using Praetor.Runtime.Agent;
using Praetor.Runtime.Agent.Store;
using Praetor.Runtime.Datacenters;
using Praetor.Tests.Config;
using Praetor.Tests.Storage;

namespace Praetor.Tests.Move.Hosts;

/// <summary>What Consul knows of a sidecar beyond its files.</summary>
public sealed class TakenSidecarTests : IDisposable
{
    private const string Proxy = "cart-sidecar-proxy", First = $"service:{Proxy}:1", Defaults = $"{First} service:{Proxy}:2";

    private readonly TemporaryDirectory _data = new();
    private readonly LocalSetup _setup = LocalServices.TrialOf(ConfigHarness.Good("""service { name = "cart" port = 7000 }"""));

    public TakenSidecarTests() => Write("services/a", """
        {"Token":"own","Source":"remote","LocallyRegisteredAsSidecar":true,"Service":{"Kind":"connect-proxy","ID":"cart-sidecar-proxy",
         "Service":"cart-sidecar-proxy","Port":21000,"Proxy":{"DestinationServiceName":"cart","DestinationServiceID":"cart",
         "LocalServiceAddress":"127.0.0.1","Expose":{"Checks":true}}}}
        """);

    public void Dispose() => _data.Dispose();

    [Theory]
    [InlineData(null, null, Defaults)]
    [InlineData(First, null, First)]
    [InlineData("mine", null, "mine " + Defaults)]
    [InlineData("mine", "mine", "mine")]
    [InlineData("mine", Defaults, "mine " + Defaults)]
    public async Task A_sidecar_keeps_the_default_checks_that_have_no_file(string? stored, string? listed, string expected)
    {
        if (stored is not null)
            WriteCheck(stored, Proxy);

        LocalSnapshot local = await TakeOverAsync(listed?.Split(' ').ToDictionary(static id => id, static _ => 0));

        Assert.Equal(expected, string.Join(' ', local.Checks.Keys));
        Assert.All(local.Checks.Values, static check => Assert.Equal("own", check.Token));
    }

    [Theory]
    [InlineData("", 21500)]
    [InlineData("http://127.0.0.1:21500/up", null)]
    [InlineData("http://127.0.0.1:21501/up", 21500)]
    public async Task An_exposed_check_keeps_its_port(string stored, int? listed)
    {
        WriteCheck("zinc", "cart", stored);
        WriteCheck("iron", "cart");

        LocalSnapshot local = await TakeOverAsync(listed is { } port ? new() { ["zinc"] = port } : []);

        Assert.Equal(("http://127.0.0.1:21500/up", 21501), (local.Checks["zinc"].Spec!.ProxyHttp, local.Checks["iron"].Record.ExposedPort));
    }

    [Fact]
    public async Task A_stale_port_in_a_file_does_not_displace_the_check_that_has_it()
    {
        WriteCheck("iron", "cart", "http://127.0.0.1:21507/up");
        WriteCheck("zinc", "cart");

        LocalSnapshot local = await TakeOverAsync(new() { ["iron"] = 0, ["zinc"] = 21507 });

        Assert.Equal((21500, 21507), (local.Checks["iron"].Record.ExposedPort, local.Checks["zinc"].Record.ExposedPort));
    }

    [Fact]
    public async Task Central_upstreams_virtual_addresses_hidden_rows_and_new_tokens_are_no_difference()
    {
        Write("services/configs/a", "{}");
        const string Listed = """
            {"cart-sidecar-proxy":{"TaggedAddresses":{"consul-virtual:db":{"Port":1}},"Proxy":{"Upstreams":[{"DestinationName":"*"}]}}}
            """;
        static ValueTask<DatacenterAnswer> Answer(int status, string body) =>
            new(new DatacenterAnswer(status, 0, Encoding.UTF8.GetBytes(body)));
        var comparison = new FileComparison(_data.Path, _setup, static (request, _) => request.Target switch
        {
            "/v1/agent/services" => Answer(200, Listed),
            "/v1/agent/checks" or "/v1/acl/token/self" => Answer(200, "{}"),
            _ => Answer(403, "Permission denied"),
        }, "agent");

        List<LocalFinding> found = await comparison.RunAsync(static (_, _) => Answer(403, "ACL not found"), CancellationToken.None);

        Assert.Equal([Outcome.Equal, Outcome.Newer], found.Select(static each => each.Outcome));
    }

    [Theory]
    [InlineData(true, 21507, "")]
    [InlineData(false, 21507, "ExposedPort")]
    [InlineData(true, 0, "")]
    [InlineData(false, 0, "")]
    public async Task The_rehearsal_compares_the_port_that_central_defaults_give(bool isExposedInCopy, int portInConsul, string difference)
    {
        string path = Path.Join(_data.Path, "services/a");
        File.WriteAllText(path, File.ReadAllText(path).Replace("true}", "false}", StringComparison.Ordinal));
        WriteCheck("zinc", "cart");
        string defaults = isExposedInCopy ? """[{"Kind":"proxy-defaults","Name":"global","Expose":{"Checks":true}}]""" : "[]";

        LocalFinding found = await CompareZincAsync(portInConsul, defaults);

        Assert.Equal(difference, string.Join(' ', found.Details));
    }

    [Fact]
    public async Task A_check_that_a_registration_exposes_only_in_Praetor_is_a_difference()
    {
        WriteCheck("zinc", "cart");

        Assert.Equal("ExposedPort", string.Join(' ', (await CompareZincAsync(0, "[]")).Details));
    }

    [Fact]
    public async Task A_check_with_tls_that_Consul_exposes_is_no_difference()
    {
        WriteCheck("zinc", "cart", scheme: "https");

        Assert.Empty((await CompareZincAsync(21500, "[]")).Details);
    }

    private async Task<LocalFinding> CompareZincAsync(int portInConsul, string proxyDefaults)
    {
        static ValueTask<DatacenterAnswer> Answer(string body) => new(new DatacenterAnswer(200, 1, Encoding.UTF8.GetBytes(body)));
        string checks = $$$"""{"zinc":{"ExposedPort":{{{portInConsul}}}}}""";
        var comparison = new FileComparison(
            _data.Path, _setup, (request, _) => Answer(request.Target == "/v1/agent/checks" ? checks : "{}"), "agent");

        List<LocalFinding> found = await comparison.RunAsync((request, _) => request.Target.Split('?')[0] switch
        {
            "/v1/config/proxy-defaults" => Answer(proxyDefaults),
            "/v1/config/service-defaults" => Answer("[]"),
            _ => new(DatacenterAnswer.Failed("no plan")),
        }, CancellationToken.None);
        return found.Single(static each => each.Id == "zinc");
    }

    private async Task<LocalSnapshot> TakeOverAsync(Dictionary<string, int>? listed)
    {
        var files = new MoveFiles(_data.Path);
        if (listed is not null)
            files.Note(new ListedChecks(listed));
        files.TakeOver([], DateTimeOffset.UnixEpoch);
        ConsulRegistrations.Seed(files.Own, "zinc", "passing", "", DateTimeOffset.UnixEpoch);
        return (await _setup.LoadAsync(ConsulRegistrations.Read(files.Own)))!;
    }

    private void WriteCheck(string id, string service, string through = "", string scheme = "http") =>
        Write($"checks/{Guid.NewGuid():N}", $$"""
        {"Check":{"CheckID":"{{id}}","Name":"c","ServiceID":"{{service}}"},"Token":"own",
         "ChkType":{"HTTP":"{{scheme}}://127.0.0.1:7000/up","Interval":10000000000,"ProxyHTTP":"{{through}}"},"Source":"remote"}
        """);

    private void Write(string name, string text)
    {
        string path = Path.Join(_data.Path, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
    }
}
