using System.Text.Json;
using System.Text.Json.Nodes;
using Praetor.Api.Client;
using Praetor.Api.Hosting.Gossip;

namespace Praetor.Api.Cli.Commands.Init;

/// <summary>
/// Keeps the tokens that members use in the folder, with their policies and roles. The restore of an older snapshot takes tokens away,
/// and their secrets alone do not tell their rights.
/// </summary>
internal sealed class KeptRights(WorkFolder folder, ClusterApi api)
{
    private const string Tokens = "Tokens", Policies = "Policies", Roles = "Roles";

    /// <summary>The fields that are kept of a token, a policy or a role, besides its links.</summary>
    private static readonly string[] s_fields =
    [
        "Name", "Description", "Rules", "Datacenters", "ServiceIdentities", "NodeIdentities", "TemplatedPolicies", "Local", "AccessorID",
        "SecretID", "ExpirationTime", "ModifyIndex",
    ];

    /// <summary>An object for each kind: tokens by secret, policies and roles by name.</summary>
    private JsonObject Stored => field ??= folder.Read(ClusterFiles.Rights) is [_, ..] text ? JsonNode.Parse(text)!.AsObject() : [];

    /// <summary>The secrets of the kept tokens that no change has replaced.</summary>
    public List<string> Secrets => [.. Of(Tokens).Select(static each => each.Key).Except(folder.Retired)];

    /// <summary>Adds the live tokens with some marks, and renews the rights of all live ones.</summary>
    public async Task KeepAsync(IEnumerable<string> marks)
    {
        if (await api.SendAsync(HttpMethod.Get, "/v1/acl/tokens") is not { Status: not 401 } listed)
            return;
        HashSet<string> wanted = [.. marks, .. Secrets.Select(UsedSecrets.MarkOf)];
        foreach (JsonNode? token in JsonNode.Parse(ClusterApi.Checked(listed).Body)!.AsArray())
        {
            // Only a login can make the token of an auth method.
            if (wanted.Contains(UsedSecrets.MarkOf($"{token!["SecretID"]}")) && token["AuthMethod"] is null)
                Of(Tokens)[$"{token["SecretID"]}"] = Essence(token.AsObject());
        }

        await KeepLinkedAsync(Roles, "role", [.. Values(Tokens)]);
        await KeepLinkedAsync(Policies, "policy", [.. Values(Tokens), .. Values(Roles)]);
        ClusterFiles.Write(folder.PathOf(ClusterFiles.Rights), Stored.ToJsonString() + "\n");
    }

    /// <summary>Forgets the tokens that neither exist nor have one of some marks, so that no restore brings them back.</summary>
    public async Task KeepOnlyAsync(IEnumerable<string> marks)
    {
        HashSet<string> used = [.. marks], live = [.. (await api.TokensAsync()).Select(static token => token.Secret)];
        foreach (string secret in Of(Tokens).Select(static each => each.Key).ToList())
        {
            if (!live.Contains(secret) && !used.Contains(UsedSecrets.MarkOf(secret)))
                Of(Tokens).Remove(secret);
        }

        await KeepAsync(used);
    }

    /// <summary>Creates the kept tokens that the cluster lacks, as far as they are wanted and have not expired.</summary>
    public async Task CreateAgainAsync(Func<string, bool> isWanted, DateTimeOffset now)
    {
        foreach (string secret in Secrets.Except((await api.TokensAsync()).Select(static token => token.Secret)).Where(isWanted))
        {
            if (await FieldsAsync(secret) is { } fields && !((DateTimeOffset?)fields["ExpirationTime"] <= now))
                await api.WriteAsync(HttpMethod.Put, "/v1/acl/token", fields);
        }
    }

    /// <summary>Returns the fields of a kept token, after it has created the missing policies and roles; null for another.</summary>
    public async Task<JsonObject?> FieldsAsync(string secret)
    {
        if (Of(Tokens)[secret] is not JsonObject token)
            return null;
        await CreateLinkedAsync(token);
        return (JsonObject)token.DeepClone();
    }

    private static IEnumerable<string> LinksOf(JsonObject holder, string kind) =>
        (holder[kind]?.AsArray() ?? []).Select(static link => $"{link!["Name"]}");

    /// <summary>Links go by name, because a policy or role that is created again has another ID.</summary>
    private static JsonObject Essence(JsonObject source)
    {
        JsonObject kept = [];
        foreach (string name in s_fields.Where(name => source[name] is not null))
            kept[name] = source[name]!.DeepClone();
        foreach (string kind in (string[])[Policies, Roles])
        {
            if (LinksOf(source, kind).Any())
                kept[kind] = new JsonArray([.. LinksOf(source, kind).Select(static name => new JsonObject { ["Name"] = name })]);
        }

        return kept;
    }

    private static string PathOf(string noun, string name) => $"/v1/acl/{noun}/name/{Uri.EscapeDataString(name)}";

    private JsonObject Of(string kind) => (JsonObject)(Stored[kind] ??= new JsonObject());

    private IEnumerable<JsonObject> Values(string kind) => Of(kind).Select(static each => each.Value).OfType<JsonObject>();

    private async Task KeepLinkedAsync(string kind, string noun, List<JsonObject> holders)
    {
        HashSet<string> linked = [.. holders.SelectMany(holder => LinksOf(holder, kind))];
        foreach (JsonElement listed in (await api.GetAsync(kind == Roles ? "/v1/acl/roles" : "/v1/acl/policies")).Elements())
        {
            string name = listed.Text("Name");
            bool isKept = (long?)Of(kind)[name]?["ModifyIndex"] == listed.Number("ModifyIndex");
            if (linked.Contains(name) && !isKept && await api.FindAsync(PathOf(noun, name)) is { } found)
                Of(kind)[name] = Essence(found);
        }
    }

    /// <summary>One that exists stays as the snapshot has it.</summary>
    private async Task CreateLinkedAsync(JsonObject holder)
    {
        foreach (string kind in (string[])[Policies, Roles])
        {
            string noun = kind == Roles ? "role" : "policy";
            foreach (string name in LinksOf(holder, kind))
            {
                if (Of(kind)[name] is not JsonObject kept || await api.FindAsync(PathOf(noun, name)) is not null)
                    continue;
                await CreateLinkedAsync(kept);
                await api.WriteAsync(HttpMethod.Put, $"/v1/acl/{noun}", kept);
            }
        }
    }
}
