using System.Text.Json.Nodes;
using Praetor.Core.Acl;
using Praetor.Core.State.Acl;
using Praetor.Runtime.Acl;

namespace Praetor.Api.Cli.Commands.Init;

/// <summary>Creates and deletes the tokens of a directory in its cluster. Each call can be repeated.</summary>
internal static class ClusterTokens
{
    public static Task<JsonObject?> TokenAsync(this ClusterApi api, string secret) => api.FindAsync("/v1/acl/token/self", secret);

    public static Task<JsonObject?> PolicyAsync(this ClusterApi api, string name) =>
        api.FindAsync($"/v1/acl/policy/name/{Uri.EscapeDataString(name)}");

    /// <summary>Creates a token with the permissions that its predecessor has now, or else with a policy of its name.</summary>
    public static async Task CreateAsync(this ClusterApi api, InitialToken token, string? predecessor = null)
    {
        if (await api.TokenAsync(token.Secret) is not null)
            return;
        JsonObject? fields = predecessor is null ? null : await api.TokenAsync(predecessor);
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

    public static async Task DeleteAsync(this ClusterApi api, IEnumerable<string> secrets)
    {
        foreach (string secret in secrets)
        {
            if (await api.TokenAsync(secret) is { } token)
                await api.WriteAsync(HttpMethod.Delete, $"/v1/acl/token/{token["AccessorID"]}");
        }
    }
}
