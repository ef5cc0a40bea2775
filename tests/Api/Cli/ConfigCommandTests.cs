using Praetor.Tests.Storage;

namespace Praetor.Tests.Cli;

/// <summary>config write, read, list and delete (cli 8.2), and services export (cli 8.21).</summary>
public sealed class ConfigCommandTests
{
    private const string Defaults = """{"Kind":"service-defaults","Name":"web","Protocol":"http","TransparentProxy":{},"MeshGateway":{},"Expose":{}}""";

    [Theory]
    [InlineData("Kind = \"service-defaults\"\nName = \"web\"\nProtocol = \"HTTP\"", Defaults)]
    [InlineData("  {\"kind\": \"service-defaults\", \"name\": \"web\", \"protocol\": \"http\"}", Defaults)]
    [InlineData(
        "kind = \"service-resolver\"\nname = \"web\"\nconnect_timeout = \"5s\"\nsubsets = { v1 = { only_passing = \"true\" } }\nsubsets \"v2\" { filter = \"Service.Port == 1\" }",
        """{"ConnectTimeout":"5s","Kind":"service-resolver","Name":"web","Subsets":{"v1":{"OnlyPassing":true},"v2":{"Filter":"Service.Port == 1"}}}""")]
    [InlineData(
        "kind = \"service-intentions\"\nname = \"db\"\nsources {\n name = \"a\"\n action = \"allow\"\n}\nsources {\n name = \"b\"\n action = \"deny\"\n}",
        """{"Kind":"service-intentions","Name":"db","Sources":[{"Name":"a","Action":"allow","Precedence":9,"Type":"consul"},{"Name":"b","Action":"deny","Precedence":9,"Type":"consul"}]}""")]
    [InlineData("Kind = \"proxy-defaults\"\nConfig { protocol = \"http\" a = { b = 1 } }", """{"Kind":"proxy-defaults","Name":"global","Config":{"a":{"b":1},"protocol":"http"},"TransparentProxy":{},"MeshGateway":{},"Expose":{},"AccessLogs":{}}""")]
    public async Task Write_sends_what_the_file_says(string text, string body)
    {
        await using var agent = new FakeAgent();
        agent.Answer("PUT /v1/config", "true");
        (int code, _, string error) = await RunAsync(agent, text, "config", "write", "-");
        Assert.Equal((0, ""), (code, error));
        Assert.Equal(body, Assert.Single(agent.Bodies));
    }

    [Fact]
    public async Task Write_reads_a_file_and_can_expect_an_index()
    {
        await using var agent = new FakeAgent();
        agent.Answer("PUT /v1/config", "true");
        using var directory = new TemporaryDirectory();
        string file = Path.Combine(directory.Path, "web.json");
        await File.WriteAllTextAsync(file, Defaults, TestContext.Current.CancellationToken);

        Assert.Equal((0, "Config entry written: service-defaults/web\n", ""), await RunAsync(agent, "", "config", "write", "-cas", "-modify-index=7", file));
        agent.Answer("PUT /v1/config", "false");
        Assert.Equal((1, "", "Config entry not updated: service-defaults/web\n"), await RunAsync(agent, "", "config", "write", "-cas", file));
        Assert.Equal(["PUT /v1/config?cas=7", "PUT /v1/config?cas=0"], agent.Requests);
    }

    [Fact]
    public async Task Write_warns_of_a_service_that_accepts_calls_without_tls()
    {
        await using var agent = new FakeAgent();
        agent.Answer("PUT /v1/config", "true");
        (int code, _, string error) = await RunAsync(agent, "Kind = \"proxy-defaults\"\nMutualTLSMode = \"permissive\"", "config", "write", "-");
        Assert.Equal(0, code);
        Assert.StartsWith("WARNING: MutualTLSMode=permissive is insecure. ", error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("prefix", false)]
    public async Task Write_warns_of_a_path_without_a_test(string match, bool warns)
    {
        await using var agent = new FakeAgent();
        agent.Answer("PUT /v1/config", "true");
        string route = $$"""
            {"Kind": "http-route", "Name": "a", "Rules": [{"Matches": [{"Path": {"Match": "{{match}}", "Value": "/public"} }]}]}
            """;

        (_, _, string error) = await RunAsync(agent, route, "config", "write", "-");

        Assert.Equal(warns, error.StartsWith("WARNING: The Path \"/public\" has no Match", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("", "Must provide exactly one positional argument to specify the config entry to write", "write")]
    [InlineData("", "Failed to load data: must specify a file path or '-' for stdin", "write", "")]
    [InlineData("", "Failed to load data: Failed to read file: open /none: no such file or directory", "write", "/none")]
    [InlineData("", "Cannot specify -modify-index without -cas", "write", "-modify-index=1", "-")]
    [InlineData("a = 1", "Failed to decode config entry input: Payload does not contain a kind/Kind key at the top level", "write", "-")]
    [InlineData("Kind = 1", "Failed to decode config entry input: Kind value in payload is not a string", "write", "-")]
    [InlineData("Kind = \"x\"", "Failed to decode config entry input: invalid config entry kind: x", "write", "-")]
    [InlineData("Kind = \"mesh\"\nBogus = 1", "Failed to decode config entry input: 1 error occurred:\n\t* invalid config key \"Bogus\"\n\n", "write", "-")]
    [InlineData("Kind = \"mesh\"", "Error writing config entry mesh/mesh: Unexpected response code: 500 (no)", "write", "-")]
    [InlineData("", "Must specify the -kind parameter", "read")]
    [InlineData("", "Must specify the -name parameter", "read", "-kind=a")]
    [InlineData("", "Error reading config entry a/b: Unexpected response code: 404 (none)", "read", "-kind=a", "-name=b")]
    [InlineData("", "Must specify the -kind parameter", "list")]
    [InlineData("", "Must specify the -kind or -filename parameter", "delete")]
    [InlineData("", "Must specify the -name parameter", "delete", "-kind=a")]
    [InlineData("", "filename can't be used with kind or name", "delete", "-kind=a", "-filename=b")]
    [InlineData("", "Must specify a -modify-index greater than 0 with -cas", "delete", "-kind=a", "-name=b", "-cas")]
    [InlineData("", "Cannot specify -modify-index without -cas", "delete", "-kind=a", "-name=b", "-modify-index=1")]
    [InlineData("", "Config entry not deleted: a/b", "delete", "-kind=a", "-name=b", "-modify-index=1", "-cas")]
    public async Task A_refusal_names_its_reason(string input, string error, params string[] words)
    {
        await using var agent = new FakeAgent();
        agent.Answer("PUT /v1/config", "no", 500).Answer("GET /v1/config/a/b", "none", 404).Answer("DELETE /v1/config/a/b", "false");
        Assert.Equal((1, "", error + "\n"), await RunAsync(agent, input, ["config", .. words]));
    }

    [Theory]
    [InlineData("""{"Kind":"service defaults","Expose":{}}""")]
    [InlineData("{\n\t\"Kind\": \"service defaults\",\n\t\"Expose\": {}\n}\n")]
    public async Task Read_indents_by_four_spaces(string answer)
    {
        await using var agent = new FakeAgent();
        agent.Answer("GET /v1/config/service-defaults/web", answer);
        Assert.Equal((0, "{\n    \"Kind\": \"service defaults\",\n    \"Expose\": {}\n}\n", ""), await RunAsync(agent, "", "config", "read", "-kind=service-defaults", "-name=web"));
    }

    [Fact]
    public async Task List_prints_names_and_delete_takes_a_file()
    {
        await using var agent = new FakeAgent();
        agent.Answer("GET /v1/config/service-defaults", """[{"Name":"a"},{"Name":"b"}]""").Answer("GET /v1/config/mesh", """[{"Kind":"mesh"}]""").Answer("DELETE /v1/config/service-defaults/web", "{}");
        Assert.Equal((0, "a\nb\n", ""), await RunAsync(agent, "", "config", "list", "-kind=service-defaults", "-filter=Name != c"));
        Assert.Equal((0, "mesh\n", ""), await RunAsync(agent, "", "config", "list", "-kind=mesh"));
        Assert.Equal((0, "Config entry deleted: service-defaults/web\n", ""), await RunAsync(agent, Defaults, "config", "delete", "-filename=-"));
        Assert.Equal("GET /v1/config/service-defaults?filter=Name%20%21%3D%20c", agent.Requests[0]);
    }

    [Theory]
    [InlineData("""{"Kind":"exported-services","Name":"default","Services":[{"Name":"web","Consumers":[{"Peer":"a"}]}],"ModifyIndex":7}""", """{"Name":"web","Consumers":[{"Peer":"a"},{"Peer":"b"}]}""", 7)]
    [InlineData("""{"Kind":"exported-services","Name":"default","Services":[{"Name":"api"}],"ModifyIndex":7}""", """{"Name":"api"},{"Name":"web","Consumers":[{"Peer":"a"},{"Peer":"b"}]}""", 7)]
    [InlineData(null, """{"Name":"web","Consumers":[{"Peer":"a"},{"Peer":"b"}]}""", 0)]
    public async Task Export_adds_peers_to_those_of_the_service(string? stored, string services, int index)
    {
        await using var agent = new FakeAgent();
        agent.Answer("PUT /v1/config", "true").Answer("GET /v1/config/exported-services/default", stored ?? "", stored is null ? 404 : 200);
        Assert.Equal((0, "Successfully exported service \"web\" to cluster peers \"a,b\"\n", ""), await RunAsync(agent, "", "services", "export", "-name=web", "-consumer-peers=a,b"));
        Assert.Equal($"PUT /v1/config?cas={index}", agent.Requests[1]);
        Assert.StartsWith($$"""{"Kind":"exported-services","Name":"default","Services":[{{services}}]""", agent.Bodies[1], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Exported_services_are_a_table_or_json()
    {
        await using var agent = new FakeAgent();
        agent.Answer("GET /v1/exported-services", """[{"Service":"web","Consumers":{"Peers":["a","b"]}}]""");
        Assert.Equal((0, "Service  Consumer Peers\nweb      a, b\n", ""), await RunAsync(agent, "", "services", "exported-services"));
        Assert.StartsWith("[\n    {\n        \"Service\": \"web\",\n", (await RunAsync(agent, "", "services", "exported-services", "-format=json")).Output, StringComparison.Ordinal);
        Assert.Equal((1, "", "Invalid format, valid formats are {pretty|json}\n"), await RunAsync(agent, "", "services", "exported-services", "-format=x"));
        agent.Answer("GET /v1/exported-services", "[]");
        Assert.Equal((0, "No exported services found\n", ""), await RunAsync(agent, "", "services", "exported-services"));
    }

    [Theory]
    [InlineData("Missing the required -name flag")]
    [InlineData("Missing the required -consumer-peers or -consumer-partitions flag", "-name=web")]
    [InlineData("Invalid peer \"\"", "-name=web", "-consumer-peers=a,")]
    [InlineData("Config entry was changed during update. Please try again", "-name=web", "-consumer-peers=a")]
    public async Task Export_says_what_is_wrong(string error, params string[] flags)
    {
        await using var agent = new FakeAgent();
        agent.Answer("PUT /v1/config", "false");
        Assert.Equal((1, "", error + "\n"), await RunAsync(agent, "", ["services", "export", .. flags]));
    }

    private static async Task<(int Code, string Output, string Error)> RunAsync(FakeAgent agent, string input, params string[] words)
    {
        var console = new TestConsole(("CONSUL_HTTP_ADDR", agent.Address)) { Input = input };
        return (await console.RunAsync(words), console.Output, console.Error);
    }
}
