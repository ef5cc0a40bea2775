using System.Globalization;
using Praetor.Api.Http.Pipeline;
using Praetor.Core.Acl;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.State.Catalog;
using Praetor.Runtime;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Gossip;

namespace Praetor.Api.Http.Operator;

/// <summary>A pool whose keys are looked after: its name in errors, and how to run an operation on it.</summary>
/// <param name="IsWan">The WAN pool.</param>
/// <param name="RunAsync">Runs an operation on all members but those with some names.</param>
public sealed record KeyringPool(bool IsWan, Func<KeyRingAction, byte[], Func<string, bool>, ApiRequest, Task<KeyRingReport>> RunAsync);

/// <summary>Keys of the gossip pools: <c>/v1/operator/keyring</c> (http-core 10.1). Thread-safe.</summary>
/// <param name="pools">The pools of the server that is asked, the WAN one first.</param>
/// <param name="datacenter">Own datacenter.</param>
public sealed class KeyringEndpoints(IReadOnlyList<KeyringPool> pools, string datacenter)
{
    private const int MaxBodyBytes = 16 * 1024;
    private const int MaxRelayFactor = 5;

    /// <summary>Time for another datacenter to ask all its members.</summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(20);

    /// <summary>For servers of other datacenters, and for rotations. It lists the members that have failed, with status 200.</summary>
    private const string OfParts = "/v1/internal/keyring";

    /// <summary>Maps the routes.</summary>
    public void Map(RouteTable routes)
    {
        // GET /v1/operator/keyring: Lists the gossip keys of all pools.
        // POST /v1/operator/keyring: Installs a gossip key on all members.
        // PUT /v1/operator/keyring: Makes an installed gossip key the one that encrypts.
        // DELETE /v1/operator/keyring: Removes a gossip key from all members.
        // GET,POST,PUT,DELETE /v1/internal/keyring: Runs a keyring operation on this LAN pool or on all pools, and lists who has failed.
        foreach ((string path, ApiHandler handler) in
            new[] { ("/v1/operator/keyring", (ApiHandler)AnswerAsync), (OfParts, AnswerPartAsync) })
        {
            routes.Map("GET", path, handler, RouteRules.None.Needing(AclResource.Keyring, AclLevel.Read));
            routes.Map("POST,PUT,DELETE", path, handler, RouteRules.None.Needing(AclResource.Keyring, AclLevel.Write));
        }
    }

    private async ValueTask AnswerAsync(ApiRequest request)
    {
        if (!TryReadParameters(request, out bool localOnly, out string? error))
        {
            await request.RespondErrorAsync(400, error).ConfigureAwait(false);
            return;
        }

        if (await ReadKeyAsync(request).ConfigureAwait(false) is not { } key)
            return;
        List<KeyringPart> parts = await RunAsync(request, key, isGlobal: !localOnly, skipped: []).ConfigureAwait(false);
        if (ErrorOf(parts) is { } failure)
            await request.RespondErrorAsync(500, failure).ConfigureAwait(false);
        else if (request.Method == "GET")
            await request.RespondJsonAsync(json => Write(json, parts)).ConfigureAwait(false);
        else
            await request.RespondEmptyAsync().ConfigureAwait(false);
    }

    private async ValueTask AnswerPartAsync(ApiRequest request)
    {
        if (await ReadKeyAsync(request).ConfigureAwait(false) is not { } key)
            return;
        HashSet<string> skipped = [.. request.Query.All("skip")];
        List<KeyringPart> parts = await RunAsync(request, key, request.Query.Has("global"), skipped).ConfigureAwait(false);
        await request.RespondJsonAsync(json => Write(json, parts)).ConfigureAwait(false);
    }

    /// <summary>Runs the operation on this LAN pool, or on all pools. The skipped members are named NODE.DC or *.DC.</summary>
    private async Task<List<KeyringPart>> RunAsync(ApiRequest request, byte[] key, bool isGlobal, HashSet<string> skipped)
    {
        bool IsSkippedInWan(string name) => skipped.Contains(name) || skipped.Contains($"*.{name[(name.LastIndexOf('.') + 1)..]}");
        bool IsSkippedInLan(string name) => IsSkippedInWan($"{name}.{datacenter}");
        KeyRingAction action = request.Method switch { "GET" => KeyRingAction.List, "POST" => KeyRingAction.Install, "PUT" => KeyRingAction.Use, _ => KeyRingAction.Remove };
        var parts = new List<KeyringPart>();
        foreach (KeyringPool pool in pools.Where(pool => isGlobal || !pool.IsWan))
        {
            Func<string, bool> isSkipped = pool.IsWan ? IsSkippedInWan : IsSkippedInLan;
            parts.Add(new KeyringPart(datacenter, pool.IsWan, await pool.RunAsync(action, key, isSkipped, request).ConfigureAwait(false)));
        }

        if (isGlobal)
            parts.AddRange(await RunElsewhereAsync(request, key, skipped).ConfigureAwait(false));
        return parts;
    }

    /// <summary>Runs the operation on the LAN pools of all other datacenters. One that does not answer is reported as an error.</summary>
    private static async Task<IEnumerable<KeyringPart>> RunElsewhereAsync(ApiRequest request, byte[] key, HashSet<string> skipped)
    {
        byte[] body = request.Method == "GET" ? [] : CompactJson.BytesOf(json =>
        {
            json.BeginObject();
            json.Member("Key"u8, Convert.ToBase64String(key));
            json.EndObject();
        });
        string[] others = [.. request.Services.Federation?.ByDistance().Skip(1).Where(other => !skipped.Contains($"*.{other}")) ?? []];
        string query = string.Join('&', skipped.Select(static name => $"skip={Uri.EscapeDataString(name)}"));
        string target = query.Length == 0 ? OfParts : $"{OfParts}?{query}";
        return (await Task.WhenAll(others.Select(AskAsync)).ConfigureAwait(false)).SelectMany(static parts => parts);

        async Task<IReadOnlyList<KeyringPart>> AskAsync(string other)
        {
            string error;
            using var timer = request.Services.Time.Deadline(s_patience);
            try
            {
                DatacenterAnswer answer = await request.Services.Datacenters!
                    .AskAsync(request, other, request.Method, target, body, timer.Token).ConfigureAwait(false);
                if (answer.Status == 200)
                    return KeyringPart.Read(answer.Body);
                error = answer.Text;
            }
            catch (Exception lost) when (lost is IOException or InvalidDataException or OverloadedException or OperationCanceledException)
            {
                error = lost is OperationCanceledException ? "it does not answer" : lost.Message;
            }

            return [new KeyringPart(other, IsWan: false, KeyringPart.Nothing) { Error = error }];
        }
    }

    /// <summary>All that went wrong as one text: the summary of each pool, then what its members said.</summary>
    private static string? ErrorOf(IReadOnlyList<KeyringPart> parts)
    {
        var errors = new List<string>();
        foreach (KeyringPart part in parts.Where(static part => part.Error is not null))
        {
            errors.Add($"{(part.IsWan ? "WAN" : $"{part.Datacenter} (LAN)")} error: {part.Error}");
            errors.AddRange(part.Report.Messages.Select(static message => $"{message.Key}: {message.Value}"));
        }

        return errors.Count == 0 ? null : MultiError.Of(errors);
    }

    private static bool TryReadParameters(ApiRequest request, out bool localOnly, [System.Diagnostics.CodeAnalysis.NotNullWhen(false)] out string? error)
    {
        localOnly = false;
        error = null;
        string relay = request.Query.Get("relay-factor");
        if (relay.Length > 0)
        {
            if (!long.TryParse(relay, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long factor))
                error = $"Error parsing relay factor: strconv.Atoi: parsing {GoQuote.Quote(relay)}: invalid syntax";
            else if (factor is < 0 or > MaxRelayFactor)
                error = "Invalid relay-factor: Relay factor must be in range: [0, 5]";
        }

        string local = request.Query.Get("local-only");
        if (error is null && local.Length > 0)
        {
            if (!GoStrconv.TryParseBool(local, out localOnly, out string? refusal))
                error = $"Error parsing local-only: {refusal}";
            else if (localOnly && request.Method != "GET")
                error = "Invalid use of local-only: local-only can only be set for list requests";
        }

        return error is null;
    }

    /// <summary>The key in the body; empty for a list; null if the request was answered with a refusal.</summary>
    private static async ValueTask<byte[]?> ReadKeyAsync(ApiRequest request)
    {
        if (request.Method == "GET")
            return [];
        (bool isRead, string text) = await JsonBody.DecodeAsync(request, JsonBody.DecodeFailed, KeyOf, MaxBodyBytes).ConfigureAwait(false);
        if (!isRead)
            return null;
        if (Transport.Gossip.KeyRing.TryParse(text, out string? refusal) is { } key)
            return key;
        await request.RespondErrorAsync(400, refusal ?? "").ConfigureAwait(false);
        return null;
    }

    private static string KeyOf(ReadOnlySpan<byte> body)
    {
        var json = new GoJsonReader(body);
        return JsonBody.FindField(ref json, "key");
    }

    private static void Write(GoJsonWriter json, IReadOnlyList<KeyringPart> parts) =>
        json.List(parts, static (json, part) => part.Write(json));
}
