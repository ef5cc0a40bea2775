using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Praetor.Tests.Executable.Datacenters;

/// <summary>Writes what the primary owns through any agent, reads each write back there, and keeps a model of all.</summary>
/// <param name="random">Draws the writes.</param>
internal sealed class FederationWriter(Random random)
{
    private const string Rules = """key \"secret\" { policy = \"read\" }""";

    private int _writes;

    /// <summary>By the path of each object that was ever written, the pattern that a read of it must match.</summary>
    public Dictionary<string, string> Expected { get; private set; } = [];

    /// <summary>The secrets of tokens that were deleted, or have lost their policy.</summary>
    public List<string> Revoked { get; private set; } = [];

    /// <summary>Returns what takes the model back to its present state, for a restore.</summary>
    public Action Save()
    {
        (Dictionary<string, string> expected, List<string> revoked) = (new(Expected), [.. Revoked]);
        return () =>
        {
            Expected = Expected.ToDictionary(static each => each.Key, each => expected.GetValueOrDefault(each.Key, "^40[34]"));
            Revoked = [.. revoked];
        };
    }

    /// <summary>Makes some random writes of one object.</summary>
    public Task WriteAsync(SiteAgent agent) => random.Next(4) switch
    {
        0 => WritePolicyAsync(agent),
        1 => RevokeTokenAsync(agent),
        2 => WriteEntryAsync(agent),
        _ => WriteIntentionAsync(agent),
    };

    /// <summary>Creates a policy, and reads it at once. Returns its path.</summary>
    public async Task<string> CreatePolicyAsync(SiteAgent agent, string name)
    {
        string created = await SendAsync(agent, "PUT acl/policy", $$"""{"Name": "{{name}}", "Rules": "{{Rules}}"}""");
        string path = $"acl/policy/{JsonNode.Parse(created)!["ID"]}";
        await ReadBackAsync(agent, path, $"^200.*\"{name}\"");
        return path;
    }

    private static async Task<string> SendAsync(SiteAgent agent, string request, string? body = null)
    {
        string answer = await agent.Process.AskAsync(request, body);
        Assert.True(answer.StartsWith("200 ", StringComparison.Ordinal), $"{agent}: {request}: {answer}");
        return answer[4..];
    }

    private string NextName() => $"v{++_writes}";

    private async Task WritePolicyAsync(SiteAgent agent)
    {
        string path = await CreatePolicyAsync(agent, NextName()), name = NextName();
        await SendAsync(agent, $"PUT {path}", $$"""{"Name": "{{name}}"}""");
        await ReadBackAsync(agent, path, $"^200.*\"{name}\"");
        if (random.Next(2) == 0)
            await DeleteAsync(agent, path);
    }

    /// <summary>Takes a token's policy away, and then changes its description as tools do: by writing back what they have read.</summary>
    private async Task RevokeTokenAsync(SiteAgent agent)
    {
        string policy = NextName(), secret = Guid.NewGuid().ToString(), description = NextName();
        await CreatePolicyAsync(agent, policy);
        string created = await SendAsync(agent, "PUT acl/token", $$"""{"SecretID": "{{secret}}", "Policies": [{"Name": "{{policy}}"}]}""");
        string path = $"acl/token/{JsonNode.Parse(created)!["AccessorID"]}";
        await ReadBackAsync(agent, path, $"^200.*\"{policy}\"");
        await DemandAsync(agent, "GET kv/secret", "^404", secret);

        await SendAsync(agent, $"PUT {path}", "{}");
        JsonNode token = JsonNode.Parse((await ReadBackAsync(agent, path, "^200(?!.*Policies)"))[4..])!;
        token["Description"] = description;
        await SendAsync(agent, $"PUT {path}", token.ToJsonString());
        await ReadBackAsync(agent, path, $"^200(?!.*Policies).*\"{description}\"");
        if (random.Next(2) == 0)
            await DeleteAsync(agent, path);
        await DemandAsync(agent, "GET kv/secret", "^403", secret);
        Revoked.Add(secret);
    }

    private async Task WriteEntryAsync(SiteAgent agent)
    {
        string name = $"web{random.Next(2)}", path = $"config/service-defaults/{name}";
        string Entry(string version) => $$"""{"Kind": "service-defaults", "Name": "{{name}}", "Meta": {"v": "{{version}}"} }""";
        string first = NextName(), second = NextName();
        await SendAsync(agent, "PUT config", Entry(first));
        JsonNode shown = JsonNode.Parse((await ReadBackAsync(agent, path, $"^200.*\"{first}\""))[4..])!;
        Assert.Equal("true", await SendAsync(agent, $"PUT config?cas={shown["ModifyIndex"]}", Entry(second)));
        await ReadBackAsync(agent, path, $"^200.*\"{second}\"");
        if (random.Next(3) == 0)
            await DeleteAsync(agent, path);
    }

    private async Task WriteIntentionAsync(SiteAgent agent)
    {
        string path = $"connect/intentions/exact?source=web{random.Next(2)}&destination=db", description = NextName();
        string action = random.Next(2) == 0 ? "allow" : "deny";
        await SendAsync(agent, $"PUT {path}", $$"""{"Action": "{{action}}", "Description": "{{description}}"}""");
        await ReadBackAsync(agent, path, $"^200(?=.*\"{description}\").*\"{action}\"");
        if (random.Next(3) == 0)
            await DeleteAsync(agent, path);
    }

    private async Task DeleteAsync(SiteAgent agent, string path)
    {
        await SendAsync(agent, $"DELETE {path}");
        await ReadBackAsync(agent, path, "^40[34]");
    }

    private Task<string> ReadBackAsync(SiteAgent agent, string path, string pattern) =>
        DemandAsync(agent, $"GET {path}", Expected[path] = pattern, Sites.Management);

    /// <summary>Returns the answer, which must match at once.</summary>
    private static async Task<string> DemandAsync(SiteAgent agent, string request, string pattern, string token)
    {
        string answer = await agent.Process.AskAsync(request, token: token);
        Assert.True(Regex.IsMatch(answer, pattern), $"{agent} does not show its own write: {request} should match {pattern}: {answer}");
        return answer;
    }
}
