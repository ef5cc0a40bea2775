using Praetor.Api.Proxy.Observing;
using Praetor.Core.Mesh.Entries;
using Praetor.Transport.Http1;

namespace Praetor.Api.Proxy.Routing;

/// <summary>Changes of headers, in the order in which they apply (dataplane 12.4). They cannot change the framing of a message. Immutable.</summary>
internal sealed class HeaderRules
{
    private readonly List<Step> _steps = [];

    /// <param name="levels">The innermost first.</param>
    public HeaderRules(params ReadOnlySpan<HeaderChanges?> levels)
    {
        foreach (HeaderChanges? level in levels)
        {
            _steps.AddRange((level?.Remove ?? []).Select(static name => new Step(name, Removes: true, null)));
            Add(level?.Add, removes: false);
            Add(level?.Set, removes: true);
        }
    }

    /// <summary>True if a header is added, set or removed.</summary>
    public bool Changes(string name)
    {
        foreach (Step step in _steps)
        {
            if (step.Name.Equals(name, StringComparison.OrdinalIgnoreCase))
                return true;
        }

        return false;
    }

    /// <summary>True if a header may get a value that depends on the call.</summary>
    public bool Varies(string name) =>
        _steps.Exists(step => step.Name.Equals(name, StringComparison.OrdinalIgnoreCase) && step.Text.Contains('%'));

    /// <summary>Without a record, operators stay as they are written.</summary>
    public void Apply(MessageHead head, CallRecord? record)
    {
        foreach (Step step in _steps)
        {
            string? value = record is null ? HttpSyntax.BytesOf(step.Text) : step.Value?.Render(record, missing: "");
            if (step.Removes)
                head.Headers.Remove(step.Name);
            if (string.IsNullOrEmpty(value) || !HttpSyntax.IsValue(value))
                continue;
            if (HttpSyntax.IsSettable(step.Name))
                head.Headers.Add(step.Name, value);
            else if (step.Name.Equals("host", StringComparison.OrdinalIgnoreCase) && HttpSyntax.IsHost(value))
                head.Host = value;
        }
    }

    private void Add(IReadOnlyDictionary<string, string>? values, bool removes) =>
        _steps.AddRange((values?.Keys ?? []).Select(name => new Step(name, removes, new CallFormat(values![name]), values[name])));

    private sealed record Step(string Name, bool Removes, CallFormat? Value, string Text = "");
}
