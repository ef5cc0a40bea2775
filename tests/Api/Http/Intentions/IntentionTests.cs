using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Intentions;

/// <summary>Reads and writes of single intentions (mesh 2).</summary>
public sealed class IntentionTests
{
    /// <summary>Each line is <c>METHOD target|body|status|text</c>; a text that begins with '=' is the whole body.</summary>
    [Theory]
    [InlineData("""
        GET /v1/connect/intentions||200|=[]
        GET /v1/connect/intentions/exact?source=web&destination=db||404|=Intention not found
        PUT /v1/connect/intentions/exact?source=web&destination=db|{"Action":"allow","Description":"reads"}|200|=true
        GET /v1/connect/intentions/exact?source=web&destination=db||200|{"Description":"reads","SourceNS":"default","SourceName":"web","DestinationNS":"default","DestinationName":"db","SourceType":"consul","Action":"allow","Precedence":9,"CreateIndex":
        PUT /v1/connect/intentions/exact?source=web&destination=db|{"Action":"deny"}|200|=true
        GET /v1/connect/intentions||200|"Action":"deny"
        DELETE /v1/connect/intentions/exact?source=web&destination=db||200|=true
        DELETE /v1/connect/intentions/exact?source=web&destination=db||200|=true
        GET /v1/connect/intentions||200|=[]
        """)]
    [InlineData("""
        PUT /v1/connect/intentions/exact?source=web&destination=db|{"SourceName":"x","DestinationName":"y","ID":"z","SourceNS":"q","Precedence":1,"Action":"allow"}|200|=true
        GET /v1/connect/intentions/exact?source=x&destination=y||404|=Intention not found
        GET /v1/connect/intentions/exact?source=web&destination=db||200|{"SourceNS":"default","SourceName":"web","DestinationNS":"default","DestinationName":"db","SourceType":"consul","Action":"allow","Precedence":9,
        """)]
    [InlineData("""
        PUT /v1/connect/intentions/exact?source=x/web&destination=p/y/db|{"Action":"allow"}|200|=true
        GET /v1/connect/intentions/exact?source=web&destination=default/db||200|"SourceNS":"default"
        GET /v1/connect/intentions/exact?source=x/web&destination=db||500|=Invalid SourceNS "x": Namespaces is a Consul Enterprise feature
        GET /v1/connect/intentions/exact?source=web&destination=y/db||500|=Invalid DestinationNS "y": Namespaces is a Consul Enterprise feature
        DELETE /v1/connect/intentions/exact?source=web&destination=y/db||200|=true
        GET /v1/connect/intentions||200|=[]
        """)]
    public async Task An_intention_is_found_by_its_source_and_destination(string lines)
    {
        await using TestServer server = await IntentionServer.StartAsync();
        await server.AssertAllAsync(lines);
    }

    [Theory]
    [InlineData("GET /v1/connect/intentions/exact?destination=db||500|=required query parameter 'source' not set")]
    [InlineData("GET /v1/connect/intentions/exact?source=web||500|=required query parameter 'destination' not set")]
    [InlineData("GET /v1/connect/intentions/exact?source=web&source=a&destination=db||500|=required query parameter 'source' not set")]
    [InlineData("GET /v1/connect/intentions/exact?source=a/b/c/d&destination=db||500|=source \"a/b/c/d\" is invalid: input can contain at most two '/'")]
    [InlineData("GET /v1/connect/intentions/exact?source=web&destination=peer:x/db||500|=destination \"peer:x/db\" is invalid: cannot specify a peer here")]
    [InlineData("PUT /v1/connect/intentions/exact?source=peer:x/web&destination=db|{}|500|=source \"peer:x/web\" is invalid: cannot specify a peer here")]
    [InlineData("PUT /v1/connect/intentions/exact?source=web&destination=db||400|=Request decode failed: EOF")]
    [InlineData("PUT /v1/connect/intentions/exact?source=web&destination=db|{\"Bogus\":1}|400|=Request decode failed: json: unknown field \"Bogus\"")]
    [InlineData("PUT /v1/connect/intentions/exact?source=web&destination=db|{\"source_name\":\"a\"}|400|=Request decode failed: json: unknown field \"source_name\"")]
    [InlineData("PUT /v1/connect/intentions/exact?source=web&destination=db|{\"Permissions\":[{\"HTTP\":{\"Path\":\"/\"}}]}|400|=Request decode failed: json: unknown field \"Path\"")]
    [InlineData("PUT /v1/connect/intentions/exact?source=web&destination=db|{\"Action\":\"allow\",\"SourcePeer\":\"x\"}|500|=SourcePeer field is not supported on this endpoint. Use config entries instead")]
    [InlineData("PUT /v1/connect/intentions/exact?source=web&destination=db|{\"Action\":\"allow\",\"Meta\":{\"a\":\"b\"}}|500|=Meta must not be specified")]
    [InlineData("PUT /v1/connect/intentions/exact?source=web&destination=db|{}|500|=Sources[0].Action must be set to 'allow' or 'deny'")]
    [InlineData("PUT /v1/connect/intentions/exact?source=web&destination=db|{\"Action\":\"allow\",\"SourceType\":\"x\"}|500|=Sources[0].Type must be set to 'consul'")]
    [InlineData("PUT /v1/connect/intentions/exact?source=web&destination=*|{\"Permissions\":[{\"Action\":\"allow\",\"HTTP\":{\"PathPrefix\":\"/\"}}]}|500|=Sources[0].Permissions cannot be specified on intentions with wildcarded destinations")]
    [InlineData("GET /v1/connect/intentions/match?name=db||500|=required query parameter 'by' not set")]
    [InlineData("GET /v1/connect/intentions/match?by=x&name=db||500|='by' parameter must be one of 'source' or 'destination'")]
    [InlineData("GET /v1/connect/intentions/match?by=source||500|=required query parameter 'name' not set")]
    [InlineData("GET /v1/connect/intentions/match?by=source&name=x/web||500|=Invalid match entry namespace \"x\": Namespaces is a Consul Enterprise feature")]
    [InlineData("GET /v1/connect/intentions/match?by=source&name=peer:x/web||500|=name \"peer:x/web\" is invalid: cannot specify a peer here")]
    [InlineData("GET /v1/connect/intentions/check?destination=db||500|=required query parameter 'source' not set")]
    [InlineData("GET /v1/connect/intentions/check?source=web||500|=required query parameter 'destination' not set")]
    [InlineData("GET /v1/connect/intentions/check?source=x/web&destination=db||500|=Invalid source namespace \"x\": Namespaces is a Consul Enterprise feature")]
    [InlineData("GET /v1/connect/intentions/check?source=web&destination=db&source-type=x||500|=unsupported SourceType: \"x\"")]
    [InlineData("GET /v1/connect/intentions?ns=x||400|=Invalid query parameter: \"ns\" - Namespaces are a Consul Enterprise feature")]
    [InlineData("GET /v1/connect/intentions?filter=x||500|Failed to create boolean expression evaluator: ")]
    public async Task A_bad_request_is_refused_with_its_reason(string line)
    {
        await using TestServer server = await IntentionServer.StartAsync();
        await server.AssertAsync(line);
    }

    [Fact]
    public async Task The_metadata_of_the_entry_is_shown_and_can_only_be_sent_back_unchanged()
    {
        await using TestServer server = await IntentionServer.StartAsync();
        await server.StoreAsync("""{"Kind":"service-intentions","Name":"db","Meta":{"team":"data"},"Sources":[{"Name":"web","Action":"allow"}]}""");
        await server.AssertAllAsync("""
            GET /v1/connect/intentions/exact?source=web&destination=db||200|"Meta":{"team":"data"}
            PUT /v1/connect/intentions/exact?source=web&destination=db|{"Action":"deny","Meta":{"team":"data"}}|200|=true
            PUT /v1/connect/intentions/exact?source=web&destination=db|{"Action":"deny","Meta":{"team":"x"}}|500|=Meta must not be specified, or should be unchanged during an update.
            PUT /v1/connect/intentions/exact?source=api&destination=db|{"Action":"deny"}|200|=true
            GET /v1/connect/intentions/exact?source=api&destination=db||200|"Meta":{"team":"data"}
            """);
    }

    [Fact]
    public async Task An_intention_of_a_peer_is_found_with_its_peer_and_stays_beside_one_of_the_same_name()
    {
        await using TestServer server = await IntentionServer.StartAsync();
        await server.StoreAsync("""{"Kind":"service-intentions","Name":"db","Sources":[{"Name":"web","Peer":"east","Action":"allow"}]}""");
        await server.AssertAllAsync("""
            GET /v1/connect/intentions/exact?source=web&destination=db||404|=Intention not found
            GET /v1/connect/intentions/exact?source=peer:east/web&destination=db||200|"SourcePeer":"east"
            DELETE /v1/connect/intentions/exact?source=web&destination=db||200|=true
            GET /v1/connect/intentions/exact?source=peer:east/web&destination=db||200|"SourcePeer":"east"
            PUT /v1/connect/intentions/exact?source=web&destination=db|{"Action":"deny"}|200|=true
            GET /v1/connect/intentions/exact?source=peer:east/web&destination=db||200|"SourcePeer":"east"
            GET /v1/connect/intentions/exact?source=web&destination=db||200|"Action":"deny"
            """);
    }

    [Fact]
    public async Task Filters_select_intentions()
    {
        await using TestServer server = await IntentionServer.StartAsync();
        await server.StoreAsync("""{"Kind":"service-intentions","Name":"db","Sources":[{"Name":"web","Action":"allow"},{"Name":"*","Action":"deny"}]}""");
        await server.AssertAllAsync("""
            GET /v1/connect/intentions?filter=SourceName==web||200|"SourceName":"web"
            GET /v1/connect/intentions?filter=Precedence==8+and+Action==deny||200|"SourceName":"*"
            GET /v1/connect/intentions?filter=DestinationName==api||200|=[]
            """);
    }

    [Theory]
    [InlineData("web", "db", true)]
    [InlineData("cron", "db", false)]
    [InlineData("web", "api", false)]
    [InlineData("web", "cache", true)]
    public async Task Check_answers_whether_a_service_may_connect(string source, string destination, bool isAllowed)
    {
        await using TestServer server = await IntentionServer.StartAsync();
        await server.StoreAsync(
            """{"Kind":"proxy-defaults","Name":"global","Config":{"protocol":"http"}}""",
            """{"Kind":"service-intentions","Name":"db","Sources":[{"Name":"web","Action":"allow"},{"Name":"*","Action":"deny"}]}""",
            """{"Kind":"service-intentions","Name":"api","Sources":[{"Name":"web","Permissions":[{"Action":"allow","HTTP":{"PathPrefix":"/"}}]}]}""");
        Reply reply = await server.GetAsync($"/v1/connect/intentions/check?source={source}&destination={destination}");
        Assert.Equal((200, isAllowed ? """{"Allowed":true}""" : """{"Allowed":false}""", null), (reply.Status, reply.Body, reply.Header("X-Consul-Index")));
    }

    [Fact]
    public async Task Without_a_matching_intention_check_answers_the_default()
    {
        await using TestServer server = await IntentionServer.StartAsync(allowsByDefault: false);
        await server.AssertAsync("GET /v1/connect/intentions/check?source=web&destination=db||200|={\"Allowed\":false}");
    }
}
