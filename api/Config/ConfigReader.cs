using System.Globalization;
using System.Net;
using Praetor.Api.Config.Schema;
using Praetor.Api.Config.Sources;
using Praetor.Api.Config.Templates;
using Praetor.Core.Codec;

namespace Praetor.Api.Config;

/// <summary>Reads typed values from the merged configuration. Bad values are collected and reported together (config 7).</summary>
/// <param name="root">The merged keys.</param>
/// <param name="devMode">The agent runs with -dev.</param>
/// <param name="host">The machine, for address templates and defaults.</param>
/// <param name="warnings">Receives what is unwise and yet allowed.</param>
public sealed class ConfigReader(ConfigValue root, bool devMode, HostFacts host, ConfigWarnings warnings)
{
    /// <summary>Begins the path of a unix socket where an address may stand.</summary>
    public const string UnixPrefix = "unix://";

    private static readonly string[] s_units = ["KB", "MB", "GB"];

    private readonly List<string> _errors = [];

    /// <summary>The merged keys.</summary>
    public ConfigValue Root => root;

    /// <summary>The agent runs with -dev.</summary>
    public bool DevMode => devMode;

    /// <summary>The machine that the configuration is loaded on.</summary>
    public HostFacts Host => host;

    /// <summary>Bad values found so far.</summary>
    public IReadOnlyList<string> Errors => _errors;

    /// <summary>True if the key has a value.</summary>
    public bool IsSet(string path) => root.FindPath(path) is not null;

    /// <summary>The items of a list; empty if unset.</summary>
    public IReadOnlyList<ConfigValue> Items(string path) => root.FindPath(path)?.Items ?? [];

    /// <summary>Text.</summary>
    public string Text(string path, string unset = "") => root.FindPath(path)?.AsString ?? unset;

    /// <summary>true or false.</summary>
    public bool Flag(string path, bool unset = false) => root.FindPath(path)?.AsBool ?? unset;

    /// <summary>An integer, limited to 32 bits.</summary>
    public int Integer(string path, int unset = 0) =>
        root.FindPath(path) is { } value ? (int)Math.Clamp(value.AsNumber, int.MinValue, int.MaxValue) : unset;

    /// <summary>An integer.</summary>
    public long Long(string path, long unset = 0) => root.FindPath(path) is { } value ? (long)value.AsNumber : unset;

    /// <summary>A number.</summary>
    public double Number(string path, double unset) => root.FindPath(path)?.AsNumber ?? unset;

    /// <summary>A size: a number of bytes, or one with the unit KB, MB or GB (1024 of the unit before).</summary>
    public long Size(string path, long unset)
    {
        if (root.FindPath(path) is not { } value)
            return unset;
        var text = value.AsString;
        var unit = Array.FindIndex(s_units, unit => text.EndsWith(unit, StringComparison.OrdinalIgnoreCase));
        if (long.TryParse(unit < 0 ? text : text[..^2], NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number <= long.MaxValue >> 30)
            return number << (10 * (unit + 1));
        Report($"{path}: invalid size: {GoQuote.Quote(text)}: a number of bytes is expected, or one with KB, MB or GB, such as 64MB");
        return unset;
    }

    /// <summary>A duration; nanoseconds are cut to ticks.</summary>
    public TimeSpan Duration(string path, TimeSpan unset = default) => root.FindPath(path) is { } value ? ParseDuration(path, value.AsString) : unset;

    /// <summary>Parses a duration. A bad one is reported under the path.</summary>
    public TimeSpan ParseDuration(string path, string text)
    {
        if (GoDuration.TryParse(text, out var nanoseconds, out var error))
            return GoDuration.ToTimeSpan(nanoseconds);
        Report($"{path}: invalid duration: {GoQuote.Quote(text)}: {error}");
        return TimeSpan.Zero;
    }

    /// <summary>A duration for which a negative value means the same as zero.</summary>
    public TimeSpan DurationFromZero(string path, TimeSpan unset) => TimeSpan.FromTicks(Math.Max(0, Duration(path, unset).Ticks));

    /// <summary>A duration with a lower limit.</summary>
    public TimeSpan DurationAtLeast(string path, TimeSpan unset, TimeSpan least)
    {
        var value = Duration(path, unset);
        if (value < least)
            Report($"{path}: duration '{Text(path)}' cannot be less than: {GoDuration.Format(GoDuration.FromTimeSpan(least))}");
        return value;
    }

    /// <summary>A list of texts.</summary>
    public IReadOnlyList<string> List(string path) => [.. Items(path).Select(item => item.AsString)];

    /// <summary>A map of texts, sorted by key.</summary>
    public SortedList<string, string> Map(string path)
    {
        var map = new SortedList<string, string>(StringComparer.Ordinal);
        foreach (var (key, value) in root.FindPath(path)?.Members ?? [])
            map[key] = value.AsString;
        return map;
    }

    /// <summary>A port. Zero or less means off (-1).</summary>
    public int Port(string path, int unset)
    {
        var port = Long(path, unset);
        if (port > ushort.MaxValue)
            Report($"{path}: invalid port: {port}");
        return port is <= 0 or > ushort.MaxValue ? -1 : (int)port;
    }

    /// <summary>The address of a key; null if it is unset or bad.</summary>
    public IPAddress? Address(string path)
    {
        var parts = Expand(path, Text(path));
        if (parts.Length == 0)
            return null;
        if (parts.Length > 1)
            Report($"{path}: multiple addresses found: {string.Join(' ', parts)}");
        else if (parts[0].StartsWith(UnixPrefix, StringComparison.Ordinal))
            Report($"{path} cannot be a unix socket");
        else if (ParseAddress(parts[0]) is { } address)
            return address;
        else
            Report($"{path}: invalid ip address: {GoAddress.Explained(parts[0])}");
        return null;
    }

    /// <summary>Evaluates the address templates in a text, and splits it at white space (config 3.1).</summary>
    public string[] Expand(string path, string text)
    {
        if (AddressTemplate.Expand(text, host, warning => warnings.Ignore($"{path}: {warning}"), out var parts) is { } error)
            Report($"{path}: {error}");
        return parts;
    }

    /// <summary>The networks of a list in CIDR notation. <see cref="BadNetwork"/> finds those that are left out.</summary>
    public IReadOnlyList<IPNetwork> Networks(string path) => [.. List(path).Select(ParseNetwork).OfType<IPNetwork>()];

    /// <summary>The first item of a list that is not in CIDR notation.</summary>
    public string? BadNetwork(string path) => List(path).FirstOrDefault(static text => ParseNetwork(text) is null);

    /// <summary>Adds a bad value to the report.</summary>
    public void Report(string error) => _errors.Add(error);

    /// <summary>All warnings of this configuration.</summary>
    public ConfigWarnings Warnings => warnings;

    /// <summary>Warns of a setting that works. For one that does not, see <see cref="Warnings"/>.</summary>
    public void Advise(string warning) => warnings.Advise(warning);

    /// <summary>Parses an address, with or without brackets.</summary>
    public static IPAddress? ParseAddress(string text) => GoAddress.TryParse(text.Trim('[', ']'), out var address) ? address : null;

    private static IPNetwork? ParseNetwork(string text) => GoAddress.TryParseNetwork(text, out var network) ? network : null;
}
