using System.Globalization;
using System.Text;
using Praetor.Core.Json;

namespace Praetor.Api.Grpc.Xds;

/// <summary>The free-form settings of a proxy or an upstream (dataplane 9). Keys match in any case, and values may be texts.</summary>
internal sealed class EnvoySettings
{
    private readonly Dictionary<string, object?> _values = new(StringComparer.OrdinalIgnoreCase);
    private readonly Action<string> _report;

    public EnvoySettings(string json, Action<string> report)
    {
        _report = report;
        if (new GoJsonReader(Encoding.UTF8.GetBytes(json)).ReadAny() is not IEnumerable<KeyValuePair<string, object?>> members)
            return;
        foreach ((string key, object? value) in members)
            _values[key] = value;
    }

    /// <summary>True if a key has one of the values that switch it on. Others are reported, except those that switch it off.</summary>
    public bool Is(string key, string[] on, params string[] off)
    {
        string text = TextOf(key);
        if (on.Contains(text, StringComparer.OrdinalIgnoreCase))
            return true;
        if (text.Length > 0 && !off.Contains(text, StringComparer.OrdinalIgnoreCase))
            _report($"{key} is ignored: it must be {string.Join(" or ", off.Take(1).Prepend(on[0]))}");
        return false;
    }

    public long? Number(string key, long max = int.MaxValue)
    {
        string text = TextOf(key);
        if (long.TryParse(text, CultureInfo.InvariantCulture, out long number) && number >= 0 && number <= max)
            return number;
        if (text.Length > 0)
            _report($"{key} is ignored: it must be a whole number from 0 to {max}");
        return null;
    }

    public string TextOf(string key) => Convert.ToString(_values.GetValueOrDefault(key), CultureInfo.InvariantCulture) ?? "";
}
