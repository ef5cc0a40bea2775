using Praetor.Tests.Storage;

namespace Praetor.Tests.Cli;

/// <summary>connect ca and connect expose (mesh 7.3).</summary>
public sealed class ConnectCommandTests
{
    private const string Configuration = "/v1/connect/ca/configuration";

    private static readonly string[] s_expose = ["connect", "expose", "-service=web", "-ingress-gateway=ingress", "-port=8888"];

    [Theory]
    [InlineData(true, 0, "web reaches api\nProtocol: http\nRoute:    1 of 2\nEntries:  service-router/api\n90% to v1.api.default.default.dc1\n   Allowed\n   n1/p at 10.0.0.1:21000 is healthy\n")]
    [InlineData(false, 2, "web does not reach api\nObstacles:\n   closed\nProtocol: http\nRoute:    1 of 2\nEntries:  service-router/api\n90% to v1.api.default.default.dc1\n   Allowed\n   n1/p at 10.0.0.1:21000 is healthy\n")]
    public async Task Explain_tells_how_one_service_reaches_another(bool arrives, int exitCode, string output)
    {
        await using var agent = new FakeAgent();
        agent.Answer("GET /v1/internal/mesh/explain", $$$"""
            {"Source":"web","Destination":"api","Arrives":{{{(arrives ? "true" : "false")}}},"Protocol":"http","Route":"1 of 2","Entries":["service-router/api"],"Obstacles":[{{{(arrives ? "" : "\"closed\"")}}}],
             "Parts":[{"Target":"v1.api.default.default.dc1","Percent":90,"Failover":false,"Arrives":true,"Reason":"Allowed","Instances":[{"Node":"n1","ID":"p","Address":"10.0.0.1","Port":21000,"Healthy":true}]}]}
            """);

        Assert.Equal((exitCode, output, ""), await RunAsync(agent, "connect", "explain", "web", "api"));
    }

    [Fact]
    public async Task Get_config_prints_the_settings_indented_by_tabs()
    {
        await using var agent = new FakeAgent();
        agent.Answer($"GET {Configuration}", """{"Provider":"consul","Config":{"RootCertTTL":"87600h","LeafCertTTL":"72h"},"State":null,"ForceWithoutCrossSigning":false,"CreateIndex":8,"ModifyIndex":9}""");

        Assert.Equal(
            (0, "{\n\t\"Provider\": \"consul\",\n\t\"Config\": {\n\t\t\"LeafCertTTL\": \"72h\",\n\t\t\"RootCertTTL\": \"87600h\"\n\t},\n\t\"State\": null,\n\t\"ForceWithoutCrossSigning\": false,\n\t\"CreateIndex\": 8,\n\t\"ModifyIndex\": 9\n}\n", ""),
            await RunAsync(agent, "connect", "ca", "get-config"));
    }

    [Fact]
    public async Task Get_config_shows_the_refusal_of_the_agent()
    {
        await using var agent = new FakeAgent();
        agent.Answer($"GET {Configuration}", "Permission denied", 403);

        Assert.Equal((1, "", "Error querying CA configuration: Unexpected response code: 403 (Permission denied)\n"), await RunAsync(agent, "connect", "ca", "get-config"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Set_config_sends_the_known_settings_of_the_file(bool force)
    {
        await using var agent = new FakeAgent();
        agent.Answer($"PUT {Configuration}", "");
        using var directory = new TemporaryDirectory();
        string file = Path.Combine(directory.Path, "ca.json");
        await File.WriteAllTextAsync(file, """{"provider": "consul", "Config": {"LeafCertTTL": "24h"}, "Comment": 1}""", TestContext.Current.CancellationToken);

        Assert.Equal((0, "Configuration updated!\n", "Warning: the unknown field \"Comment\" is ignored\n"), await RunAsync(agent,
            ["connect", "ca", "set-config", $"-config-file={file}", .. force ? ["-force-without-cross-signing"] : Array.Empty<string>()]));
        Assert.Equal($$$"""{"Provider":"consul","Config":{"LeafCertTTL":"24h"},"ForceWithoutCrossSigning":{{{(force ? "true" : "false")}}}}""", agent.Bodies[^1]);
    }

    [Theory]
    [InlineData(null, "The -config-file flag is required\n")]
    [InlineData("", "Error parsing config file: EOF\n")]
    [InlineData("[]", "Error parsing config file: json: cannot unmarshal array into Go value of type api.CAConfig\n")]
    [InlineData("""{"Provider": "consul", "Confg": {"LeafCertTTL": "24h"}}""", "Error parsing config file: Config is missing, and there is an unknown field \"Confg\"\n")]
    [InlineData("{}", "Error setting CA configuration: Unexpected response code: 500 (no)\n")]
    public async Task Set_config_says_what_is_wrong(string? content, string error)
    {
        await using var agent = new FakeAgent();
        agent.Answer($"PUT {Configuration}", "no", 500);
        using var directory = new TemporaryDirectory();
        string file = Path.Combine(directory.Path, "ca.json");
        await File.WriteAllTextAsync(file, content, TestContext.Current.CancellationToken);

        Assert.Equal((1, "", error), await RunAsync(agent, ["connect", "ca", "set-config", .. content is null ? Array.Empty<string>() : [$"-config-file={file}"]]));
    }

    [Fact]
    public async Task Set_config_names_a_file_that_it_cannot_read()
    {
        await using var agent = new FakeAgent();

        Assert.Equal((1, "", "Error reading config file: open /none: no such file or directory\n"), await RunAsync(agent, "connect", "ca", "set-config", "-config-file=/none"));
    }

    [Fact]
    public async Task Expose_creates_the_entry_of_the_gateway_and_an_intention()
    {
        await using var agent = new FakeAgent();
        agent.Answer("PUT /v1/config", "true").Answer("PUT /v1/connect/intentions/exact", "true");

        Assert.Equal((0, "Successfully updated config entry for ingress service \"ingress\"\nSuccessfully set up intention for \"ingress\" -> \"web\"\n", ""), await RunAsync(agent, s_expose));
        Assert.Equal(
            ["GET /v1/config/ingress-gateway/ingress", "PUT /v1/config?cas=0", "GET /v1/connect/intentions/exact?source=ingress&destination=web", "PUT /v1/connect/intentions/exact?source=ingress&destination=web"],
            agent.Requests);
        Assert.Equal("""{"Kind":"ingress-gateway","Name":"ingress","Listeners":[{"Port":8888,"Protocol":"tcp","Services":[{"Name":"web"}]}]}""", agent.Bodies[1]);
        Assert.Equal("""{"SourceType":"consul","Action":"allow"}""", agent.Bodies[3]);
    }

    [Theory]
    [InlineData("""{"Port":80,"Protocol":"http","Services":[{"Name":"api"}]}""", """{"Port":80,"Protocol":"http","Services":[{"Name":"api"}]},{"Port":8888,"Protocol":"http","Services":[{"Name":"web","Hosts":["a.b","c.d"]}]}""")]
    [InlineData("""{"Port":8888,"Protocol":"http","Services":[{"Name":"api"}]}""", """{"Port":8888,"Protocol":"http","Services":[{"Name":"api"},{"Name":"web","Hosts":["a.b","c.d"]}]}""")]
    [InlineData("""{"Port":8888,"Protocol":"http","Services":[{"Name":"web","Hosts":["x"]}]}""", """{"Port":8888,"Protocol":"http","Services":[{"Name":"web","Hosts":["a.b","c.d"]}]}""")]
    public async Task Expose_keeps_what_the_entry_has(string before, string after)
    {
        await using var agent = new FakeAgent();
        agent.Answer("GET /v1/config/ingress-gateway/ingress", $$"""{"Kind":"ingress-gateway","Name":"ingress","Listeners":[{{before}}],"ModifyIndex":12}""")
            .Answer("PUT /v1/config", "true").Answer("GET /v1/connect/intentions/exact", "{}");

        Assert.Equal(
            (0, "Successfully updated config entry for ingress service \"ingress\"\nIntention already exists for \"ingress\" -> \"web\"\n", ""),
            await RunAsync(agent, [.. s_expose, "-protocol=http", "-host=a.b", "-host=c.d"]));
        Assert.Equal("PUT /v1/config?cas=12", agent.Requests[1]);
        Assert.Equal($$"""{"Kind":"ingress-gateway","Name":"ingress","Listeners":[{{after}}],"ModifyIndex":12}""", agent.Bodies[1]);
    }

    [Theory]
    [InlineData("A service name must be given via the -service flag.\n")]
    [InlineData("An ingress gateway service must be given via the -ingress-gateway flag.\n", "-service=web")]
    [InlineData("A port must be provided via the -port flag.\n", "-service=web", "-ingress-gateway=ingress")]
    [InlineData("Listener on port 80 already configured with conflicting protocol \"http\"\n", "-service=web", "-ingress-gateway=ingress", "-port=80")]
    [InlineData("Ingress config entry was changed while attempting to update, please try again.\n", "-service=web", "-ingress-gateway=ingress", "-port=81")]
    public async Task Expose_says_what_is_wrong(string error, params string[] flags)
    {
        await using var agent = new FakeAgent();
        agent.Answer("GET /v1/config/ingress-gateway/ingress", """{"Listeners":[{"Port":80,"Protocol":"http"}]}""").Answer("PUT /v1/config", "false");

        Assert.Equal((1, "", error), await RunAsync(agent, ["connect", "expose", .. flags]));
    }

    private static async Task<(int Code, string Output, string Error)> RunAsync(FakeAgent agent, params string[] words)
    {
        var console = new TestConsole(("CONSUL_HTTP_ADDR", agent.Address));
        return (await console.RunAsync(words), console.Output, console.Error);
    }
}
