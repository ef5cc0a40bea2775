using System.Text.Json;
using System.Text.Json.Nodes;
using Praetor.Api.Client;
using Praetor.Api.Hosting.Gossip;
using Praetor.Core.Acl;
using Praetor.Core.State.Acl;
using Praetor.Runtime.Acl;

namespace Praetor.Api.Cli.Commands.Init;

/// <summary>A token that exists in the cluster.</summary>
internal sealed record LiveToken(string Secret, string Accessor, string Description, long Index)
{
    public string Mark { get; } = UsedSecrets.MarkOf(Secret);

    public bool IsManagement { get; init; }

    /// <summary>The nodes of its node identities.</summary>
    public required string[] Nodes { get; init; }

    /// <summary>True if init or a rotation has made it.</summary>
    public bool IsOfCommand => Accessor == KeptTokens.AccessorOf(Secret);

    /// <summary>True if init has made it with this name, or a rotation as the successor of such a token.</summary>
    public bool IsOfInit(string name) => Description == name && IsOfCommand;
}

/// <summary>Lists, creates and deletes the tokens of a cluster. Each call can be repeated.</summary>
internal static class ClusterTokens
{
    /// <summary>Returns all tokens; none if access control is off.</summary>
    public static async Task<List<LiveToken>> TokensAsync(this ClusterApi api, string datacenter = "")
    {
        if (await api.SendAsync(HttpMethod.Get, ClusterApi.In(datacenter, "/v1/acl/tokens")) is not { Status: not 401 } answer)
            return [];
        return TokensIn(answer) ?? throw new IOException("This token cannot read the secrets of others. Use a management token.");
    }

    /// <summary>Returns all tokens; null if the caller cannot read their secrets.</summary>
    public static async Task<List<LiveToken>?> ReadableTokensAsync(this ClusterApi api) =>
        await api.SendAsync(HttpMethod.Get, "/v1/acl/tokens") is { Error: null } answer ? TokensIn(answer) : null;

    public static Task<JsonObject?> TokenAsync(this ClusterApi api, string secret) => api.FindAsync("/v1/acl/token/self", secret);

    public static Task<JsonObject?> PolicyAsync(this ClusterApi api, string name) =>
        api.FindAsync($"/v1/acl/policy/name/{Uri.EscapeDataString(name)}");

    /// <summary>
    /// Creates a token with the permissions in the fields of another, or else with a policy of its name, if it has one.
    /// </summary>
    public static async Task CreateAsync(this ClusterApi api, InitialToken token, JsonObject? fields = null)
    {
        if (await api.TokenAsync(token.Secret) is not null)
            return;
        if (fields is null && token.Name.Length == 0)
            return;
        if (fields is null)
        {
            if (token.Rules is not null && await api.PolicyAsync(token.Name) is null)
                await api.WriteAsync(HttpMethod.Put, "/v1/acl/policy", new JsonObject { ["Name"] = token.Name, ["Rules"] = token.Rules });
            JsonObject link = token.Rules is null ? new() { ["ID"] = AclBuiltIn.GlobalManagement.Id } : new() { ["Name"] = token.Name };
            fields = new() { ["Description"] = token.Name, ["Policies"] = new JsonArray(link) };
        }

        (fields["AccessorID"], fields["SecretID"]) = (KeptTokens.AccessorOf(token.Secret), token.Secret);
        await api.WriteAsync(HttpMethod.Put, "/v1/acl/token", fields);
    }

    public static async Task DeleteWithPolicyAsync(this ClusterApi api, InitialToken token)
    {
        await api.DeleteAsync([token.Secret]);
        if (await api.PolicyAsync(token.Name) is { } policy)
            await api.WriteAsync(HttpMethod.Delete, $"/v1/acl/policy/{policy["ID"]}");
    }

    /// <summary>Deletes tokens, and checks that the cluster no longer has them. Returns those that it had.</summary>
    public static async Task<List<LiveToken>> DeleteAsync(this ClusterApi api, IEnumerable<string> secrets)
    {
        HashSet<string> gone = [.. secrets];
        List<LiveToken> found = (await api.TokensAsync()).FindAll(token => gone.Contains(token.Secret));
        foreach (LiveToken token in found)
            await api.WriteAsync(HttpMethod.Delete, $"/v1/acl/token/{token.Accessor}");
        if ((await api.TokensAsync()).Find(token => gone.Contains(token.Secret)) is { } left)
            throw new IOException($"The token with the accessor {left.Accessor} was deleted, and exists again.");
        return found;
    }

    /// <summary>Null if their secrets are hidden.</summary>
    private static List<LiveToken>? TokensIn(ApiAnswer answer)
    {
        using JsonDocument json = JsonDocument.Parse(ClusterApi.Checked(answer).Body);
        List<LiveToken> tokens = [];
        foreach (JsonElement each in json.RootElement.Elements())
        {
            tokens.Add(new(each.Text("SecretID"), each.Text("AccessorID"), each.Text("Description"), each.Number("CreateIndex"))
            {
                IsManagement = each.Field("Policies").Elements().Any(static policy => policy.Text("ID") == AclBuiltIn.GlobalManagement.Id),
                Nodes = [.. each.Field("NodeIdentities").Elements().Select(static identity => identity.Text("NodeName"))],
            });
        }

        return tokens.Exists(static token => token.Secret == "<hidden>") ? null : tokens;
    }
}
