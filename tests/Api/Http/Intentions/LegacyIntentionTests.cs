using Praetor.Tests.Support;

namespace Praetor.Tests.Http.Intentions;

/// <summary>The deprecated endpoints, which know each intention by an id (mesh 2.2).</summary>
public sealed class LegacyIntentionTests
{
    private static readonly string s_first = $"/v1/connect/intentions/{IntentionServer.Id(1)}";
    private static readonly string s_unknown = IntentionServer.Id(99);

    private const string Create = """POST /v1/connect/intentions|{"SourceName":"web","DestinationName":"db","Action":"allow","Meta":{"a":"b"},"Description":"old"}|200|={"ID":"11111111-1111-1111-1111-000000000001"}""";

    [Fact]
    public async Task An_intention_with_an_id_is_created_updated_and_deleted()
    {
        await using TestServer server = await IntentionServer.StartAsync(time: new ManualTime());
        await server.AssertAllAsync($$"""
            {{Create}}
            GET {{s_first}}||200|{"CreatedAt":"2026-01-02T00:00:00Z","UpdatedAt":"2026-01-02T00:00:00Z","ID":"{{IntentionServer.Id(1)}}","Description":"old","SourceNS":"default","SourceName":"web","DestinationNS":"default","DestinationName":"db","SourceType":"consul","Action":"allow","Meta":{"a":"b"},"Precedence":9,"Hash":"
            PUT {{s_first}}|{"SourceName":"api","DestinationName":"db","Action":"deny"}|200|={"ID":"{{IntentionServer.Id(1)}}"}
            GET {{s_first}}||200|"SourceName":"api"
            PUT {{s_first}}|{"SourceName":"api","DestinationName":"x","Action":"deny"}|500|=Cannot modify Destination partition/namespace/name for an intention once it exists.
            DELETE {{s_first}}||200|=true
            GET {{s_first}}||404|=Intention not found
            GET /v1/connect/intentions||200|=[]
            """);
    }

    [Slow]
    [Theory]
    [InlineData("""{"ID":"x"}""", 500, "ID must be empty when creating a new intention")]
    [InlineData("""{"Bogus":1}""", 500, "Failed to decode request body: json: unknown field \"Bogus\"")]
    [InlineData("""{"Action":"allow"}""", 500, "2 errors occurred:\n\t* SourceName must be set\n\t* DestinationName must be set\n\n")]
    [InlineData("""{"SourceName":"a*","DestinationName":"b","Action":"allow"}""", 500, "1 error occurred:\n\t* SourceName: wildcard character '*' cannot be used with partial values\n\n")]
    [InlineData("""{"SourceName":"a","DestinationName":"b"}""", 500, "1 error occurred:\n\t* Action must be set to 'allow' or 'deny'\n\n")]
    [InlineData("""{"SourceName":"a","DestinationName":"b","Action":"allow","Permissions":[{"Action":"allow"}]}""", 500, "1 error occurred:\n\t* Permissions must not be set when using the legacy APIs\n\n")]
    [InlineData("""{"SourceName":"a","DestinationName":"b","Action":"allow","SourceType":"x"}""", 500, "1 error occurred:\n\t* SourceType must be set to 'consul'\n\n")]
    [InlineData("""{"SourceName":"a","DestinationName":"b","Action":"allow","SourceNS":"x"}""", 400, "Invalid SourceNS(x): Namespaces is a Consul Enterprise feature")]
    [InlineData("""{"SourceName":"a","DestinationName":"b","Action":"allow","DestinationNS":"x"}""", 400, "Invalid DestinationNS(x): Namespaces is a Consul Enterprise feature")]
    public async Task A_bad_intention_is_refused_with_all_reasons(string body, int status, string text)
    {
        await using TestServer server = await IntentionServer.StartAsync();
        Reply reply = await server.SendAsync("POST", "/v1/connect/intentions", body);
        Assert.Equal((status, text), (reply.Status, reply.Body));
    }

    [Fact]
    public async Task Too_much_metadata_is_refused()
    {
        await using TestServer server = await IntentionServer.StartAsync();
        string meta = string.Join(',', Enumerable.Range(0, 65).Select(static i => $"\"k{i}\":\"\""));
        await server.AssertAsync($$$"""POST /v1/connect/intentions|{"SourceName":"a","DestinationName":"b","Action":"allow","Meta":{{{{meta}}}}}|500|Meta exceeds maximum element count 64""");
    }

    [Fact]
    public async Task A_missing_intention_is_refused()
    {
        await using TestServer server = await IntentionServer.StartAsync();
        await server.AssertAllAsync($$"""
            GET /v1/connect/intentions/x||400|=failed config entry lookup: index error: UUID must be 36 characters
            GET /v1/connect/intentions/{{s_unknown}}||404|=Intention not found
            PUT /v1/connect/intentions/{{s_unknown}}|{"SourceName":"a","DestinationName":"b","Action":"allow"}|500|=Cannot modify non-existent intention: '{{s_unknown}}'
            DELETE /v1/connect/intentions/{{s_unknown}}||500|=Cannot delete non-existent intention: '{{s_unknown}}'
            """);
    }

    [Fact]
    public async Task The_same_source_cannot_have_two_intentions()
    {
        await using TestServer server = await IntentionServer.StartAsync();
        await server.AssertAllAsync($$"""
            {{Create}}
            POST /v1/connect/intentions|{"SourceName":"web","DestinationName":"db","Action":"deny"}|500|=Sources[1] defines "web" more than once
            """);
    }

    [Fact]
    public async Task A_write_by_names_removes_the_ids_of_the_destination_and_the_deprecated_endpoints_cannot_edit_it_any_more()
    {
        const string Refusal = "=cannot use legacy intention API to edit intentions with a destination of \"db\" after editing them via a service-intentions config entry";
        await using TestServer server = await IntentionServer.StartAsync();
        await server.AssertAllAsync($$"""
            POST /v1/connect/intentions|{"SourceName":"web","DestinationName":"db","Action":"allow"}|200|"ID"
            GET {{s_first}}||200|"CreatedAt"
            PUT /v1/connect/intentions/exact?source=api&destination=db|{"Action":"allow"}|200|=true
            GET {{s_first}}||404|=Intention not found
            GET /v1/connect/intentions/exact?source=web&destination=db||200|{"SourceNS":"default","SourceName":"web",
            POST /v1/connect/intentions|{"SourceName":"cron","DestinationName":"db","Action":"allow"}|500|{{Refusal}}
            """);
    }

    [Fact]
    public async Task Metadata_of_an_intention_with_an_id_prevents_writes_by_names()
    {
        await using TestServer server = await IntentionServer.StartAsync();
        await server.AssertAllAsync($$"""
            {{Create}}
            PUT /v1/connect/intentions/exact?source=api&destination=db|{"Action":"allow"}|500|=Sources[0].LegacyMeta must be omitted
            GET {{s_first}}||200|"ID"
            """);
    }
}
