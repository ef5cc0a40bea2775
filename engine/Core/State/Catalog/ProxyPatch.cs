using System.Text.Json;
using Praetor.Core.Acl;
using Praetor.Core.Codec;

namespace Praetor.Core.State.Catalog;

/// <summary>
/// One piece of raw configuration (dataplane 3, 8) or one extension (dataplane 10) that a registration or a config entry has for Envoy.
/// A write is judged only by the patches that it adds, so what an earlier release has stored can be written again. Immutable.
/// </summary>
/// <param name="Place">The upstream that has it, as the start of an error; empty for the proxy itself.</param>
/// <param name="ConfigJson">An object with one key of free-form settings, in all its spellings. Null for an extension.</param>
/// <param name="Extension">Null for raw configuration.</param>
/// <param name="Index">Position of an extension in its list.</param>
public sealed record ProxyPatch(string Place, string? ConfigJson, EnvoyExtension? Extension = null, int Index = 0)
{
    private static readonly AclRight s_meshWrite = new(AclResource.Mesh, AclLevel.Write);

    /// <summary>True if it puts code or raw configuration into a proxy, which holds the keys of a service.</summary>
    public bool NeedsMeshWrite => Extension is null or { Name: "builtin/lua" or "builtin/wasm" };

    /// <summary>True for a key of free-form settings that holds configuration of Envoy. Keys match in any case.</summary>
    public static bool IsRawKey(string key) =>
        key.StartsWith("envoy_", StringComparison.OrdinalIgnoreCase)
        && (key.EndsWith("_json", StringComparison.OrdinalIgnoreCase) || key.EndsWith("_json_tpl", StringComparison.OrdinalIgnoreCase));

    /// <summary>Returns the start of an error about an upstream.</summary>
    public static string PlaceOf(string upstream) => $"upstream {GoQuote.Quote(upstream)}: ";

    /// <summary>Returns the patches in free-form settings and in a list of extensions. Both are optional.</summary>
    public static List<ProxyPatch> In(string? configJson, IEnumerable<EnvoyExtension>? extensions = null, string place = "")
    {
        List<ProxyPatch> patches = [];
        foreach (IGrouping<string?, Setting> key in SettingsOf(configJson).ToLookup(static each => each.RawKey))
        {
            if (key.Key is not null)
                patches.Add(new ProxyPatch(place, ObjectOf(key)));
        }

        int index = 0;
        foreach (EnvoyExtension extension in extensions ?? [])
            patches.Add(new ProxyPatch(place, null, extension, index++));
        return patches;
    }

    /// <summary>Returns the patches of a registration that the replaced one, if any, does not have.</summary>
    public static IReadOnlyList<ProxyPatch> AddedBy(ServiceRecord service, ServiceRecord? before)
    {
        if (service.Proxy is not { } proxy || In(proxy) is not { Count: > 0 } patches)
            return [];
        // What was permitted for one service must not move to another.
        return before is { Proxy: { } known } && before.Name == service.Name && known.DestinationServiceName == proxy.DestinationServiceName
            ? Added(patches, In(known))
            : patches;
    }

    /// <summary>Returns the written patches that are not among the stored ones.</summary>
    public static IReadOnlyList<ProxyPatch> Added(IEnumerable<ProxyPatch> written, IEnumerable<ProxyPatch> stored)
    {
        HashSet<ProxyPatch> known = [.. stored.Select(static patch => patch with { Index = 0 })];
        return [.. written.Where(patch => !known.Contains(patch with { Index = 0 }))];
    }

    /// <summary>Returns the right to add patches if it is missing (acl 7).</summary>
    public static AclRight? MissingRight(Authorizer rights, IReadOnlyList<ProxyPatch> added) =>
        added.Count > 0 && added.Any(static patch => patch.NeedsMeshWrite) ? rights.Missing(s_meshWrite) : null;

    /// <summary>Returns the first problem that a rule finds, or null. Check rights before, because the rule may take time.</summary>
    public static string? FirstProblem(IReadOnlyList<ProxyPatch> added, Func<ProxyPatch, string?>? rule) =>
        added.Count == 0 || rule is null ? null : added.Select(rule).FirstOrDefault(static problem => problem is not null);

    /// <summary>
    /// Returns a registration without the added patches that need mesh:write; null if there are none. A required extension stays, because
    /// it may guard the service.
    /// </summary>
    public static ServiceRecord? WithoutAdded(ServiceRecord service, ServiceRecord? before)
    {
        HashSet<ProxyPatch> dropped =
            [.. AddedBy(service, before).Where(static each => each.NeedsMeshWrite && each.Extension?.Required != true)];
        if (dropped.Count == 0)
            return null;
        string? Kept(string? configJson, string place)
        {
            ILookup<string?, Setting> keys = SettingsOf(configJson).ToLookup(static each => each.RawKey);
            HashSet<string?> gone = [.. keys.Where(key => dropped.Contains(new(place, ObjectOf(key)))).Select(static key => key.Key)];
            Setting[] kept = [.. SettingsOf(configJson).Where(each => !gone.Contains(each.RawKey))];
            return gone.Count == 0 ? configJson : kept.Length == 0 ? null : ObjectOf(kept);
        }

        ServiceProxy proxy = service.Proxy!;
        return service with
        {
            Proxy = proxy with
            {
                ConfigJson = Kept(proxy.ConfigJson, ""),
                Upstreams = proxy.Upstreams?.Select(each => each with { ConfigJson = Kept(each.ConfigJson, PlaceOf(each.DestinationName)) })
                    .ToArray(),
                EnvoyExtensions = proxy.EnvoyExtensions?.Where((each, index) => !dropped.Contains(new("", null, each, index))).ToArray(),
            },
        };
    }

    private static List<ProxyPatch> In(ServiceProxy proxy)
    {
        List<ProxyPatch> patches = In(proxy.ConfigJson, proxy.EnvoyExtensions);
        foreach (ServiceUpstream upstream in proxy.Upstreams ?? [])
        {
            if (MayHaveRawKey(upstream.ConfigJson))
                patches.AddRange(In(upstream.ConfigJson, place: PlaceOf(upstream.DestinationName)));
        }

        return patches;
    }

    /// <summary>Most settings need not be parsed. An escape can hide any letter.</summary>
    private static bool MayHaveRawKey(string? configJson) =>
        configJson is not null && (configJson.Contains("_json", StringComparison.OrdinalIgnoreCase) || configJson.Contains('\\'));

    /// <summary>Returns the members of free-form settings, or none if no key is raw for certain.</summary>
    private static List<Setting> SettingsOf(string? configJson)
    {
        List<Setting> settings = [];
        if (!MayHaveRawKey(configJson))
            return settings;
        try
        {
            using JsonDocument config = JsonDocument.Parse(configJson!, new JsonDocumentOptions { MaxDepth = int.MaxValue });
            foreach (JsonProperty member in config.RootElement.EnumerateObject())
            {
                bool isRaw = IsRawKey(member.Name) && member.Value.GetRawText() is not ("null" or "\"\"");
                settings.Add(new Setting(isRaw ? member.Name.ToUpperInvariant() : null, member.ToString()));
            }

            return settings;
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            // What cannot be read is not known to be harmless.
            return [new Setting("", configJson!)];
        }
    }

    private static string ObjectOf(IEnumerable<Setting> settings) => $"{{{string.Join(',', settings.Select(static each => each.Text))}}}";

    /// <param name="RawKey">The key in capitals; null unless the member is raw configuration.</param>
    /// <param name="Text">Key and value as they were written.</param>
    private sealed record Setting(string? RawKey, string Text);
}
