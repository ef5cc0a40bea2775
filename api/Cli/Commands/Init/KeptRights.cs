using System.Text.Json;
using System.Text.Json.Nodes;
using Praetor.Api.Client;
using Praetor.Api.Hosting.Gossip;

namespace Praetor.Api.Cli.Commands.Init;

/// <summary>
/// Keeps the tokens that members use in the folder, with their policies and roles. The restore of an older snapshot takes tokens away,
/// and their secrets alone do not tell their rights.
/// </summary>
internal sealed class KeptRights(WorkFolder folder, ClusterApi api, TimeProvider time)
{
    private const string Tokens = "Tokens", Policies = "Policies", Roles = "Roles";

    /// <summary>For each token, the number of the first change that has ended with it.</summary>
    private const string Since = "Since";

    /// <summary>The fields that are kept of a token, a policy or a role, besides its links.</summary>
    private static readonly string[] s_fields =
    [
        "Name", "Description", "Rules", "Datacenters", "ServiceIdentities", "NodeIdentities", "TemplatedPolicies", "Local", "AccessorID",
        "SecretID", "ExpirationTime", "ModifyIndex",
    ];

    /// <summary>An object for each kind: tokens by secret, policies and roles by name.</summary>
    private JsonObject Stored => field ??= folder.Read(ClusterFiles.Rights) is [_, ..] text ? JsonNode.Parse(text)!.AsObject() : [];

    /// <summary>The secrets of the kept tokens that no change has replaced, and that have not expired.</summary>
    public List<string> Secrets => [.. Values(Tokens).Where(token => !HasExpired(token)).Select(SecretOf).Except(folder.Retired)];

    /// <summary>Adds the folder's own tokens and those with some marks, renews their rights, and forgets replaced ones.</summary>
    /// <param name="marks">Marks of tokens.</param>
    /// <param name="number">The number of the next change to end.</param>
    public async Task KeepAsync(IEnumerable<string> marks, long number)
    {
        if (await api.SendAsync(HttpMethod.Get, "/v1/acl/tokens") is not { Status: not 401 } listed)
            return;
        HashSet<string> wanted = [.. marks, .. Secrets.Concat(folder.OwnSecrets).Select(UsedSecrets.MarkOf)];
        foreach (JsonNode? token in JsonNode.Parse(ClusterApi.Checked(listed).Body)!.AsArray())
        {
            // Only a login can make the token of an auth method.
            if (!wanted.Contains(UsedSecrets.MarkOf(SecretOf(token!))) || token!["AuthMethod"] is not null)
                continue;
            Of(Tokens)[SecretOf(token)] = Essence(token.AsObject());
            // An adoption after a restore takes the number back.
            Of(Since)[SecretOf(token)] = Math.Min(SinceOf(SecretOf(token)) ?? number, number);
        }

        foreach (string retired in folder.Retired)
        {
            Of(Tokens).Remove(retired);
            Of(Since).Remove(retired);
        }

        await KeepLinkedAsync(Roles, "role", [.. Values(Tokens)]);
        await KeepLinkedAsync(Policies, "policy", [.. Values(Tokens), .. Values(Roles)]);
        Save();
    }

    /// <summary>The number of the change since which the cluster should have a kept token; null for another.</summary>
    public long? SinceOf(string secret) => (long?)Of(Since)[secret];

    /// <summary>The index of the last known change of a kept token; null for another.</summary>
    public long? IndexOf(string secret) => (long?)Of(Tokens)[secret]?["ModifyIndex"];

    public string AccessorOf(string secret) => $"{Of(Tokens)[secret]?["AccessorID"]}";

    /// <summary>Notes that some are created again in a change. An older snapshot may lack them without a revocation.</summary>
    public void NoteCreation(List<string> secrets, long number)
    {
        secrets.ForEach(secret => Of(Since)[secret] = number);
        if (secrets.Count > 0)
            Save();
    }

    /// <summary>Returns the fields of a kept token, after it has created the missing policies and roles; null for another.</summary>
    public async Task<JsonObject?> FieldsAsync(string secret)
    {
        if (Of(Tokens)[secret] is not JsonObject token)
            return null;
        await CreateLinkedAsync(token);
        return (JsonObject)token.DeepClone();
    }

    private static string SecretOf(JsonNode token) => $"{token["SecretID"]}";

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

    private void Save() => ClusterFiles.Write(folder.PathOf(ClusterFiles.Rights), Stored.ToJsonString() + "\n");

    private bool HasExpired(JsonObject token) => (DateTimeOffset?)token["ExpirationTime"] <= time.GetUtcNow();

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
