using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Praetor.Api.Manual.Generator;
using Praetor.Tests.Host.Acl;
using Praetor.Tests.Support;

namespace Praetor.Tests.Manual;

/// <summary>The bodies that the OpenAPI document describes, at an agent that has every feature turned on.</summary>
public sealed class RouteManualTests
{
    private const string WithUi = """{"ui_config": {"enabled": true}}""";

    /// <summary>The values make no sense, so most requests are refused, but only after their bodies were read.</summary>
    [Fact]
    public async Task The_agent_reads_every_member_of_the_described_bodies()
    {
        await using GuardedAgent agent = await GuardedAgent.StartAsync(WithUi);
        List<string> refused = [];
        int sent = 0;

        foreach (DescribedOperation operation in ApiContract.Operations)
        {
            string target = operation.PathWith("x") + "?source=a&destination=b";
            foreach (JsonElement schema in BodiesOf(operation.Description))
            {
                Reply reply = await agent.SendAsync("root", operation.Method, target, Example(schema).ToJsonString());
                sent++;
                if (reply.Status != 200 && Regex.IsMatch(reply.Body, "decod|pars(e|ing) (body|autopilot)|unmarshal|unknown field"))
                    refused.Add($"{operation.Method} {operation.Path}: {reply.Body}");
            }
        }

        Assert.True(sent > 50 && refused.Count == 0, $"{sent} bodies were sent.\n{string.Join('\n', refused)}");
    }

    private static JsonElement[] BodiesOf(JsonElement operation)
    {
        JsonElement? content = ApiContract.Keyword(ApiContract.Keyword(operation, "requestBody"), "content");
        if (ApiContract.Keyword(ApiContract.Keyword(content, OpenApiDocument.Json), "schema") is not { } schema)
            return [];
        return ApiContract.Values(ApiContract.Resolved(schema), "oneOf") is [_, ..] kinds ? kinds : [schema];
    }

    /// <summary>Returns a value that has every member of a schema.</summary>
    private static JsonNode Example(JsonElement schema)
    {
        schema = ApiContract.Resolved(schema);
        if (ApiContract.Values(schema, "enum") is [var first, ..])
            return first.GetString()!;
        string? format = ApiContract.Keyword(schema, "format")?.GetString();
        return ApiContract.Values(schema, "type").Select(static type => type.GetString()).FirstOrDefault() switch
        {
            _ when format == SchemaText.DurationFormat => "1m",
            "string" => format == "date-time" ? "2001-02-03T04:05:06Z" : "",
            "array" => new JsonArray(Example(schema.GetProperty("items"))),
            "boolean" => false,
            "object" when ApiContract.Keyword(schema, "properties") is { } members => new JsonObject(
                members.EnumerateObject().Select(static member => KeyValuePair.Create(member.Name, (JsonNode?)Example(member.Value)))),
            "object" => new JsonObject { ["a"] = Example(schema.GetProperty("additionalProperties")) },
            _ => 0,
        };
    }
}
