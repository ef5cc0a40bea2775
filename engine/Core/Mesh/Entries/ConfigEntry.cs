using System.Globalization;
using System.Runtime.CompilerServices;
using Praetor.Core.Filtering;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.Mesh.Entries;

/// <summary>
/// A config entry (mesh 4). Each kind is a subclass in a file of its own, with the description of its fields. Only <see cref="EntryKind"/> and
/// <see cref="Normalize"/> change an entry, before it is shared; after that it is immutable and shared.
/// </summary>
public abstract class ConfigEntry(EntryKind kind)
{
    /// <summary>
    /// The kind of the entry, such as <c>service-defaults</c>. It is required, and decides which other fields the entry has.
    /// </summary>
    public EntryKind Kind => kind;

    /// <summary>
    /// The name of the entry, unique within its kind; for most kinds it is the name of the service or gateway that the entry configures. It
    /// is required, except that <c>proxy-defaults</c> is always <c>global</c>, and the <c>mesh</c> entry must have no name.
    /// </summary>
    public string Name { get; internal set; } = "";

    /// <summary>
    /// Your own keys and values, which are stored with the entry and do not affect traffic. There may be 64 pairs, with keys of up to 128
    /// characters and values of up to 512.
    /// </summary>
    /// <remarks>Sorted by key; null if there are none.</remarks>
    public IReadOnlyDictionary<string, string>? Meta { get; internal set; }

    /// <summary>The names of services of this cluster that it refers to, besides its own name. Writing it needs the right to read them (mesh 3.2).</summary>
    public virtual IEnumerable<string> ReferencedServices => [];

    /// <summary>Its overrides and extensions for Envoy.</summary>
    public virtual IEnumerable<ProxyPatch> Patches => [];

    /// <summary>All its changes of headers.</summary>
    internal virtual IEnumerable<HeaderChanges?> ChangedHeaders => [];

    /// <summary>Returns what no proxy can carry out, or null. What the stored entry has already is accepted again.</summary>
    public virtual string? NewlyUnusable(ConfigEntry? stored)
    {
        static IEnumerable<string> In(ConfigEntry? entry) => (entry?.ChangedHeaders ?? []).SelectMany(static each => each?.Unusable ?? []);

        return In(this).Except(In(stored)).FirstOrDefault();
    }

    /// <summary>Returns warnings about ignored fields that make the entry admit more calls, or fewer.</summary>
    public virtual IEnumerable<string> Warnings() => [];

    /// <summary>Brings the entry to the form in which it is stored: defaults, order, upper and lower case.</summary>
    internal virtual void Normalize()
    {
    }

    /// <summary>Reports everything that is wrong with a normalized entry on its own. What depends on other entries is checked by <c>EntryGraph</c>.</summary>
    internal abstract void Validate(EntryProblems problems);
}

/// <summary>
/// What is wrong with an entry, in the order in which clients see it. Also counts what proxies have to work through for each request, so that one entry cannot stop them.
/// Use once.
/// </summary>
/// <param name="compiles">False to accept all expressions, because that is faster.</param>
public sealed class EntryProblems(bool compiles = true)
{
    /// <summary>Maximum number of routes, of conditions in one of them, and so on.</summary>
    internal const int MaxRules = 500;

    /// <summary>Maximum number of regular expressions in an entry.</summary>
    internal const int MaxRegexes = 200;

    /// <summary>Maximum length of all of them together.</summary>
    internal const int MaxRegexLength = 16_384;

    /// <summary>Maximum length of all filters of instances together. Each of them can contain regular expressions.</summary>
    internal const int MaxFilterLength = 8192;

    private readonly List<string> _texts = [];
    private int _filterLength;
    private int _regexCount;
    private int _regexLength;

    /// <summary>All problems.</summary>
    public IReadOnlyList<string> Texts => _texts;

    /// <summary>The values that the first problem is about, the most exact one last. They may be quoted.</summary>
    public List<string> Blamed { get; } = [];

    /// <summary>True if the first problem is a feature that only Consul Enterprise has.</summary>
    public bool NeedsEnterprise { get; private set; }

    /// <summary>True if a regular expression was checked. Their limit is that of the whole entry.</summary>
    internal bool HasRegexes => _regexCount > 0;

    /// <summary>Adds a problem.</summary>
    public void Add(string text) => _texts.Add(text);

    /// <summary>Adds a problem if a condition holds.</summary>
    public void AddIf(bool isWrong, string text)
    {
        if (isWrong)
            _texts.Add(text);
    }

    /// <summary>As above. The text is only built if the condition holds, because an entry can have thousands of parts.</summary>
    public void AddIf(bool isWrong, [InterpolatedStringHandlerArgument("", nameof(isWrong))] ref ProblemText text)
    {
        if (isWrong)
            _texts.Add(text.Finish());
    }

    /// <summary>Adds a problem if a feature of Consul Enterprise is used.</summary>
    internal void AddIfEnterprise(bool isUsed, string prefix, string text)
    {
        NeedsEnterprise |= isUsed && _texts.Count == 0;
        AddIf(isUsed, $"{prefix}{text}");
    }

    /// <summary>Reports a list of rules that is too long.</summary>
    public void CheckCount<T>(string list, IReadOnlyCollection<T>? rules) =>
        AddIf(rules?.Count > MaxRules, $"{list} has {rules?.Count} elements, more than {MaxRules} are not supported");

    /// <summary>Reports a regular expression that is wrong or too large. An empty one is no condition.</summary>
    public void CheckRegex(string field, string expression)
    {
        if (expression.Length == 0)
            return;
        _regexCount++;
        _regexLength += expression.Length;
        // Later ones are not compiled: that takes time.
        if (_regexCount > MaxRegexes || _regexLength > MaxRegexLength)
            Add($"{field}: more than {MaxRegexes} regular expressions, or {MaxRegexLength} characters in them, are not supported in one entry");
        else if (compiles && !GoRegex.TryCompile(expression, out _, out string? error))
            Add($"{field} is not a valid regular expression: {error}");
    }

    /// <summary>Checks a filter of instances. All filters of the entry together have a maximum length.</summary>
    public void CheckFilter(string field, string expression)
    {
        if (expression.Length == 0)
            return;
        _filterLength += expression.Length;
        if (_filterLength > MaxFilterLength)
            AddIf(_filterLength - expression.Length <= MaxFilterLength, $"{field}: more than {MaxFilterLength} characters in filters are not supported in one entry");
        else if (compiles && !Filter.TryCompile(expression, CatalogSelectors.CheckServiceNode, out _, out FilterRefusal? wrong))
            Add($"{field} is not a valid expression: {wrong.Text}");
    }
}

/// <summary>The interpolated text of a problem. The compiler leaves out its parts unless there is a problem.</summary>
[InterpolatedStringHandler]
public ref struct ProblemText
{
    private readonly List<string>? _blamed;
    private DefaultInterpolatedStringHandler _text;

    /// <summary>Called by the compiler.</summary>
    public ProblemText(int literalLength, int formattedCount, EntryProblems problems, bool isWrong, out bool isNeeded)
    {
        (isNeeded, _blamed) = (isWrong, problems.Texts.Count == 0 ? problems.Blamed : null);
        _text = isWrong ? new(literalLength, formattedCount, CultureInfo.InvariantCulture) : default;
    }

    /// <summary>Called by the compiler.</summary>
    public void AppendLiteral(string value) => _text.AppendLiteral(value);

    /// <summary>Called by the compiler.</summary>
    public void AppendFormatted<T>(T value, string? format = null)
    {
        _text.AppendFormatted(value, format);
        if (value is string named)
            _blamed?.Add(named);
    }

    internal string Finish() => _text.ToStringAndClear();
}
