using System.Globalization;
using System.Text;
using Praetor.Api.Jwt;
using Praetor.Core.Codec;
using Praetor.Core.Json;

namespace Praetor.Api.AuthMethods;

/// <summary>
/// Reads the settings of an auth method (acl 5.5). Ignores the case of names, and converts values of other types where possible. Read all known settings, then call
/// <see cref="ThrowIfWrong"/>.
/// </summary>
internal sealed class MethodSettings
{
    private readonly SortedList<string, object?> _unread;
    private readonly List<string> _errors = [];

    /// <summary>Parses a JSON object, or <c>null</c> for no settings.</summary>
    public MethodSettings(string json)
    {
        try
        {
            _unread = new GoJsonReader(Encoding.UTF8.GetBytes(json)).ReadAny() as SortedList<string, object?> ?? [];
        }
        catch (GoJsonException malformed)
        {
            throw new AuthRefusedException($"error decoding config: {malformed.Message}");
        }
    }

    /// <summary>Returns a text; empty if it is not set.</summary>
    public string Text(string name) => ToText(name, Take(name));

    /// <summary>Returns a list of texts. A single text gives a list with one item.</summary>
    public string[] Texts(string name) => Take(name) switch
    {
        null => [],
        List<object?> list => [.. list.Select((item, at) => ToText(string.Create(CultureInfo.InvariantCulture, $"{name}[{at}]"), item))],
        SortedList<string, object?> { Count: 0 } => [],
        { } single => [ToText($"{name}[0]", single)],
    };

    /// <summary>Returns texts by name.</summary>
    public SortedList<string, string> Map(string name)
    {
        var map = new SortedList<string, string>(StringComparer.Ordinal);
        object? value = Take(name);
        if (value is SortedList<string, object?> members)
        {
            foreach ((string key, object? member) in members)
                map[key] = ToText($"{name}[{key}]", member);
        }
        else if (value is not (null or List<object?> { Count: 0 }))
        {
            _errors.Add($"'{name}' expected a map, got '{GoKind(value)}'");
        }

        return map;
    }

    /// <summary>Returns a whole number; 0 if it is not set.</summary>
    public long Number(string name)
    {
        switch (Take(name))
        {
            case null or "":
                return 0;
            case double number:
                return (long)number;
            case bool flag:
                return flag ? 1 : 0;
            case string text:
                if (!GoStrconv.TryParseIntLiteral(text, out long parsed, out string? error))
                    _errors.Add($"cannot parse '{name}' as int: {error}");
                return parsed;
            case { } other:
                return WrongType(name, "int", other, 0L);
        }
    }

    /// <summary>Returns a boolean; false if it is not set.</summary>
    public bool Flag(string name)
    {
        switch (Take(name))
        {
            case null or "":
                return false;
            case double number:
                return number != 0;
            case bool flag:
                return flag;
            case string text:
                if (!GoStrconv.TryParseBool(text, out bool parsed, out string? error))
                    _errors.Add($"cannot parse '{name}' as bool: {error}");
                return parsed;
            case { } other:
                return WrongType(name, "bool", other, false);
        }
    }

    /// <summary>Refuses unknown settings and invalid values.</summary>
    public void ThrowIfWrong()
    {
        if (_unread.Count > 0)
            _errors.Add($"'' has invalid keys: {string.Join(", ", _unread.Keys)}");
        if (_errors.Count == 0)
            return;
        _errors.Sort(StringComparer.Ordinal);
        throw new AuthRefusedException(string.Create(CultureInfo.InvariantCulture,
            $"error decoding config: {_errors.Count} error(s) decoding:\n\n* {string.Join("\n* ", _errors)}"));
    }

    private object? Take(string name)
    {
        string? key = _unread.ContainsKey(name) ? name : _unread.Keys.FirstOrDefault(key => key.Equals(name, StringComparison.OrdinalIgnoreCase));
        if (key is null)
            return null;
        object? value = _unread[key];
        _unread.Remove(key);
        return value;
    }

    private string ToText(string name, object? value) => value switch
    {
        null or List<object?> { Count: 0 } => "",
        string text => text,
        bool flag => flag ? "1" : "0",
        double number => number.ToString(CultureInfo.InvariantCulture),
        _ => WrongType(name, "string", value, ""),
    };

    /// <summary>The error does not contain the value, because it may be a secret.</summary>
    private T WrongType<T>(string name, string wanted, object value, T none)
    {
        _errors.Add($"'{name}' expected type '{wanted}', got unconvertible type '{GoKind(value)}'");
        return none;
    }

    private static string GoKind(object value) => value switch
    {
        string => "string",
        bool => "bool",
        double => "float64",
        List<object?> => "[]interface {}",
        _ => "map[string]interface {}",
    };
}
