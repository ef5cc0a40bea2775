using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Praetor.Api.Hosting;
using Praetor.Api.Http.Agent;
using Praetor.Api.Http.Pipeline;
using Praetor.Tests.Host.Acl;
using Praetor.Tests.Support;

namespace Praetor.Tests.Manual;

/// <summary>The OpenAPI document and the page of routes, made from an agent that has every feature turned on.</summary>
public sealed class RouteManualTests
{
    private const string WithUi = """{"ui_config": {"enabled": true}}""";

    [Fact]
    public async Task The_document_and_the_page_describe_every_route()
    {
        await using GuardedAgent agent = await GuardedAgent.StartAsync(WithUi);
        Operation[] operations = Operation.AllOf(RoutesOf(agent.Server.Host));

        GeneratedText.Check(OpenApiDocument.File, OpenApiDocument.Of(operations));
        GeneratedText.Check("api/Manual/routes.md", RoutesPage.Of(operations));
    }

    /// <summary>The values make no sense, so most requests are refused, but only after their bodies were read.</summary>
    [Fact]
    public async Task The_agent_reads_every_member_of_the_described_bodies()
    {
        await using GuardedAgent agent = await GuardedAgent.StartAsync(WithUi);
        List<string> refused = [];
        int sent = 0;

        foreach ((string path, JsonElement methods) in ApiContract.Paths)
        {
            foreach (JsonProperty operation in methods.EnumerateObject().Where(static each => each.Name != "parameters"))
            {
                string method = operation.Name.ToUpperInvariant(), target = path.Replace("{rest}", "x") + "?source=a&destination=b";
                foreach (JsonElement schema in BodiesOf(operation.Value))
                {
                    Reply reply = await agent.SendAsync("root", method, target, Example(schema).ToJsonString());
                    sent++;
                    if (reply.Status != 200 && Regex.IsMatch(reply.Body, "decod|pars(e|ing) (body|autopilot)|unmarshal|unknown field"))
                        refused.Add($"{method} {path}: {reply.Body}");
                }
            }
        }

        Assert.True(sent > 50 && refused.Count == 0, $"{sent} bodies were sent.\n{string.Join('\n', refused)}");
    }

    /// <summary>An agent inside the tests has no log to monitor, so that route comes from a room that is mapped but never asked.</summary>
    private static RouteTable RoutesOf(AgentHost host)
    {
        RouteTable all = new(), room = new();
        AgentRoom.Map(room, new AgentDependencies
        {
            Agent = null!,
            LanMembers = null!,
            LeaveAsync = null!,
            Left = null!,
            ReloadAsync = null!,
            OpenMonitor = static (_, _) => throw new NotSupportedException(),
        });
        all.AddAll(HttpOf(host).Routes, static route => route);
        all.AddAll(room, route => all.Find(route.Path).Routes is null ? route : null);
        return all;
    }

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_http")]
    private static extern ref HttpApi HttpOf(AgentHost host);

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
