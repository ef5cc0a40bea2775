using System.Globalization;
using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Core.Codec;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.Integrations.Kubernetes;

/// <summary>Reads HashiCorp's annotations of a Service or a pod. A bad value counts as absent. Not thread-safe.</summary>
/// <param name="values">The result of <see cref="In"/>.</param>
/// <param name="report">Gets a sentence for each bad value.</param>
internal sealed class Annotations(SortedList<string, string> values, Action<string> report)
{
    public const string Prefix = "consul.hashicorp.com/";

    private const string MetaPrefix = "service-meta-";
    private const int MaxTagsLength = 4096;

    /// <summary>The keys that an instance adds to the metadata.</summary>
    private const int KeysOfInstance = 4;

    private readonly HashSet<string> _read = [];

    /// <summary>The keys that nobody has asked for.</summary>
    public IEnumerable<string> Unread => values.Keys.Where(key => !_read.Contains(key));

    /// <summary>Returns those that begin with <see cref="Prefix"/>, without it.</summary>
    public static SortedList<string, string> In(JsonElement metadata)
    {
        SortedList<string, string> found = new(StringComparer.Ordinal);
        foreach ((string name, JsonElement value) in metadata.Field("annotations").Members())
        {
            if (name.StartsWith(Prefix, StringComparison.Ordinal))
                found[name[Prefix.Length..]] = value.AsText();
        }

        return found;
    }

    /// <summary>Returns 0 for a text that is no port.</summary>
    public static int PortOf(string text) => ushort.TryParse(text, CultureInfo.InvariantCulture, out ushort number) ? number : 0;

    /// <summary>True if metadata can take this pair, and still those of an instance.</summary>
    public static bool Fits(Dictionary<string, string> meta, string key, string value) =>
        !meta.ContainsKey(key) && meta.Count < MetadataRules.MaxPairs - KeysOfInstance
        && MetadataRules.ServiceError("", new Dictionary<string, string> { [key] = value }) is null;

    public string? Get(string key, string fault, Func<string, bool> isValid)
    {
        _read.Add(key);
        if (!values.TryGetValue(key, out string? text) || isValid(text))
            return text;
        report($"the annotation {Prefix}{key} {fault}");
        return null;
    }

    public bool? Flag(string key)
    {
        bool isSet = false;
        return Get(key, "is neither true nor false", text => GoStrconv.TryParseBool(text, out isSet, out _)) is null ? null : isSet;
    }

    public ServiceWeights Weights() => Get("service-weight", "is no number from 1 to 65535", static text => PortOf(text) > 0) is { } weight
        ? ServiceWeights.Default with { Passing = PortOf(weight) }
        : ServiceWeights.Default;

    /// <summary>Commas separate them. A backslash before a comma makes it part of a tag.</summary>
    public IEnumerable<string> Tags() => (Get("service-tags", "is too long", static text => text.Length <= MaxTagsLength) ?? "")
        .Replace(@"\,", "\0", StringComparison.Ordinal)
        .Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries).Select(static tag => tag.Replace('\0', ','));

    /// <summary>Returns the metadata of its instances. Annotations cannot replace the keys that mark an instance as ours.</summary>
    public Dictionary<string, string> Meta(string owner, string @namespace)
    {
        Dictionary<string, string> meta = SyncedInstance.MetaOf(owner);
        meta["external-k8s-ns"] = @namespace;
        foreach (string annotation in values.Keys.Where(static key => key.StartsWith(MetaPrefix, StringComparison.Ordinal)))
        {
            string key = annotation[MetaPrefix.Length..];
            if (Get(annotation, "is no valid metadata", value => Fits(meta, key, value)) is { } value)
                meta[key] = value;
        }

        return meta;
    }
}
