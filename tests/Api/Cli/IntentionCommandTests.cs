using Praetor.Tests.Storage;

namespace Praetor.Tests.Cli;

/// <summary>intention create, check, match, get, delete and list (mesh 13).</summary>
public class IntentionCommandTests
{
    private const string Exact = "/v1/connect/intentions/exact";
    private const string Web = """{"SourceNS":"default","SourceName":"web","DestinationNS":"default","DestinationName":"db","SourceType":"consul","Action":"allow","Precedence":9,"CreateIndex":1,"ModifyIndex":1}""";
    private const string Old = """
        {"CreatedAt":"2026-01-02T03:04:05Z","UpdatedAt":"2026-01-02T03:04:05Z","ID":"an-id","Description":"old one","SourceNS":"default","SourceName":"*","DestinationNS":"default","DestinationName":"db","Action":"deny","Meta":{"b":"2","a":"1"},"Precedence":8}
        """;
    private const string Http = """{"SourceName":"web","DestinationName":"api","SourcePeer":"east","Permissions":[{"Action":"allow","HTTP":{"PathPrefix":"/"}}],"Precedence":9}""";
    private const string Two = """{"SourceName":"web","DestinationName":"api","Permissions":[{"Action":"allow","HTTP":{"PathPrefix":"/","Methods":["GET"]}},{"Action":"deny"}],"Precedence":9}""";

    private static async Task<(int Code, string Output, string Error, FakeAgent Agent)> RunAsync(Action<FakeAgent> answers, string words, string directory = "")
    {
        await using var agent = new FakeAgent();
        answers(agent);
        var console = new TestConsole(("CONSUL_HTTP_ADDR", agent.Address)) { Directory = directory };
        int code = await console.RunAsync(["intention", .. words.Split(' ')]);
        return (code, console.Output, console.Error, agent);
    }

    [Theory]
    [InlineData("create web db", "Created: web => db (allow)\n", """{"SourceName":"web","DestinationName":"db","SourceType":"consul","Action":"allow"}""")]
    [InlineData("create -deny -meta a=b * db", "Created: * => db (deny)\n", """{"SourceName":"*","DestinationName":"db","SourceType":"consul","Action":"deny","Meta":{"a":"b"}}""")]
    [InlineData("create default/web p/x/db", "Created: web => x/db (allow)\n", """{"SourceNS":"default","SourceName":"web","DestinationPartition":"p","DestinationNS":"x","DestinationName":"db","SourceType":"consul","Action":"allow"}""")]
    public async Task Create_sends_the_intention_and_prints_it(string words, string output, string body)
    {
        (int code, string printed, string error, FakeAgent agent) = await RunAsync(static agent => agent.Answer("POST /v1/connect/intentions", """{"ID":"an-id"}"""), words);
        Assert.Equal((0, output, ""), (code, printed, error));
        Assert.Equal(body, agent.Bodies[0]);
    }

    [Theory]
    [InlineData(Old, "PUT /v1/connect/intentions/an-id")]
    [InlineData(Web, "PUT /v1/connect/intentions/exact?source=web&destination=db")]
    public async Task Create_with_replace_updates_an_existing_intention_and_prints_nothing(string stored, string request)
    {
        (int code, string output, string error, FakeAgent agent) = await RunAsync(
            agent => agent.Answer($"GET {Exact}", stored).Answer("PUT /v1/connect/intentions/an-id", "{}").Answer($"PUT {Exact}", "true"), "create -replace -deny web db");
        Assert.Equal((0, "", ""), (code, output, error));
        Assert.Equal(request, agent.Requests[1]);
    }

    [Fact]
    public async Task Create_with_replace_creates_a_missing_intention()
    {
        (int code, string output, _, _) = await RunAsync(static agent => agent.Answer("POST /v1/connect/intentions", "{}"), "create -replace web db");
        Assert.Equal((0, "Created: web => db (allow)\n"), (code, output));
    }

    [Fact]
    public async Task Create_reads_files()
    {
        using var files = new TemporaryDirectory();
        await File.WriteAllTextAsync(Path.Combine(files.Path, "a.json"), """{"SourceName":"a","DestinationName":"b","Action":"deny"}""");
        await File.WriteAllTextAsync(Path.Combine(files.Path, "http.json"), Http);

        (int code, string output, _, FakeAgent agent) = await RunAsync(static agent => agent.Answer("POST /v1/connect/intentions", "{}"), "create -file a.json", files.Path);
        Assert.Equal((0, "Created: a => b (deny)\n"), (code, output));
        Assert.Equal("""{"SourceName":"a","DestinationName":"b","Action":"deny"}""", agent.Bodies[0]);

        (code, _, string error, _) = await RunAsync(static _ => { }, "create -file http.json", files.Path);
        Assert.Equal((1, "cannot create L7 intention from file \"http.json\" using this CLI; use 'consul config write' instead\n"), (code, error));
    }

    [Theory]
    [InlineData("create -allow -deny a b", 1, "Only one of -allow or -deny may be specified.\n")]
    [InlineData("create -allow=false a b", 1, "-allow=false does not deny the calls. Use -deny.\n")]
    [InlineData("create -allow=false -deny a b", 1, "Error creating intention \"a => b (deny)\": Unexpected response code: 500 (no)\n")]
    [InlineData("create a", 1, "Error: Must specify two arguments: source and destination\n")]
    [InlineData("create web db", 1, "Error creating intention \"web => db (allow)\": Unexpected response code: 500 (no)\n")]
    [InlineData("check a", 2, "Error: command requires exactly two arguments: src and dst\n")]
    [InlineData("check web db", 2, "Error checking the connection: Unexpected response code: 500 (no)\n")]
    [InlineData("match a b", 1, "Error: command requires exactly one argument: src or dst\n")]
    [InlineData("match -source -destination a", 1, "Error: only one of -source or -destination may be specified\n")]
    [InlineData("match db", 1, "Error matching the connection: Unexpected response code: 500 (no)\n")]
    [InlineData("get a b c", 1, "command requires exactly 1 or 2 arguments\n")]
    [InlineData("get q r", 1, "Error reading the intention: Unexpected response code: 500 (no)\n")]
    [InlineData("get x", 1, "Intention not found with ID \"x\"\n")]
    [InlineData("delete a b c", 1, "command requires exactly 1 or 2 arguments\n")]
    [InlineData("delete web db", 1, "Error deleting the intention: Unexpected response code: 500 (no)\n")]
    [InlineData("list", 1, "Failed to retrieve the intentions list: Unexpected response code: 500 (no)\n")]
    public async Task An_error_is_printed_with_its_exit_code(string words, int code, string error)
    {
        (int exit, string output, string printed, _) = await RunAsync(static agent => agent
            .Answer("POST /v1/connect/intentions", "no", 500).Answer("GET /v1/connect/intentions", "no", 500)
            .Answer("GET /v1/connect/intentions/check", "no", 500).Answer("GET /v1/connect/intentions/match", "no", 500)
            .Answer($"GET {Exact}", "no", 500).Answer($"DELETE {Exact}", "no", 500), words);
        Assert.Equal((code, "", error), (exit, output, printed));
    }

    [Theory]
    [InlineData("true", 0, "Allowed\n")]
    [InlineData("false", 1, "Denied\n")]
    public async Task Check_answers_with_its_exit_code(string allowed, int code, string output)
    {
        (int exit, string printed, _, FakeAgent agent) = await RunAsync(agent => agent.Answer("GET /v1/connect/intentions/check", $$"""{"Allowed":{{allowed}}}"""), "check web db");
        Assert.Equal((code, output), (exit, printed));
        Assert.Equal("GET /v1/connect/intentions/check?source=web&destination=db", agent.Requests[0]);
    }

    [Theory]
    [InlineData("match db", "by=destination&name=db")]
    [InlineData("match -source db", "by=source&name=db")]
    public async Task Match_prints_a_line_for_each_intention(string words, string parameters)
    {
        (int code, string output, _, FakeAgent agent) = await RunAsync(static agent => agent.Answer("GET /v1/connect/intentions/match", $$"""{"db":[{{Web}},{{Http}},{{Two}}]}"""), words);
        Assert.Equal((0, "web => db (allow)\npeer:east/web => api (1 permission)\nweb => api (2 permissions)\n"), (code, output));
        Assert.Equal($"GET /v1/connect/intentions/match?{parameters}", agent.Requests[0]);
    }

    [Fact]
    public async Task Get_prints_the_fields_of_an_intention()
    {
        (int code, string output, _, _) = await RunAsync(static agent => agent.Answer("GET /v1/connect/intentions/an-id", Old), "get an-id");
        Assert.Equal((0, """
            Source:       *
            Destination:  db
            Action:       deny
            ID:           an-id
            Description:  old one
            Meta[a]:      1
            Meta[b]:      2
            Created At:   Friday, 02-Jan-26 03:04:05 UTC

            """), (code, output));
    }

    [Fact]
    public async Task Get_prints_permissions_as_JSON()
    {
        (int code, string output, _, _) = await RunAsync(static agent => agent.Answer($"GET {Exact}", Two), "get web api");
        Assert.Equal((0, """
            Source:       web
            Destination:  api
            ID:           
            Created At:   Monday, 01-Jan-01 00:00:00 UTC
            Permissions:
            [
                {
                    "Action": "allow",
                    "HTTP": {
                        "PathPrefix": "/",
                        "Methods": [
                            "GET"
                        ]
                    }
                },
                {
                    "Action": "deny"
                }
            ]

            """), (code, output));
    }

    [Fact]
    public async Task Get_names_the_services_of_a_missing_intention()
    {
        (int code, _, string error, _) = await RunAsync(static _ => { }, "get q r");
        Assert.Equal((1, "Intention not found with source \"q\" and destination \"r\"\n"), (code, error));
    }

    [Theory]
    [InlineData("delete web db", "DELETE /v1/connect/intentions/exact?source=web&destination=db")]
    [InlineData("delete an-id", "DELETE /v1/connect/intentions/an-id")]
    public async Task Delete_takes_names_or_an_id(string words, string request)
    {
        (int code, string output, _, FakeAgent agent) = await RunAsync(static agent => agent.Answer($"DELETE {Exact}", "true").Answer("DELETE /v1/connect/intentions/an-id", "true"), words);
        Assert.Equal((0, "Intention deleted.\n"), (code, output));
        Assert.Equal([request], agent.Requests);
    }

    [Fact]
    public async Task List_prints_a_table()
    {
        (int code, string output, _, _) = await RunAsync(static agent => agent.Answer("GET /v1/connect/intentions", $"[{Web},{Old}]"), "list");
        Assert.Equal((0, """
            ID     Source  Action  Destination  Precedence
                   web     allow   db           9
            an-id  *       deny    db           8

            """), (code, output));
    }

    [Fact]
    public async Task List_without_intentions_exits_with_2()
    {
        (int code, string output, string error, _) = await RunAsync(static agent => agent.Answer("GET /v1/connect/intentions", "[]"), "list");
        Assert.Equal((2, "", "There are no intentions.\n"), (code, output, error));
    }
}
