namespace Praetor.Api.Config.Schema;

/// <summary>What a warning says of a setting.</summary>
public enum WarningKind
{
    /// <summary>It works, but is unwise or has a newer name.</summary>
    Advice,

    /// <summary>It is accepted, and has no effect. The doctor reports it.</summary>
    NoEffect,

    /// <summary>The same for one of its items. The others work.</summary>
    ItemIgnored,
}

/// <summary>A warning of the configuration. Immutable.</summary>
/// <param name="Text">For people.</param>
/// <param name="Kind">For code.</param>
/// <param name="Key">Path of the setting, for <see cref="WarningKind.NoEffect"/>.</param>
public sealed record ConfigWarning(string Text, WarningKind Kind, string Key = "")
{
    /// <summary>True if it says that a key, or the block around it, has no effect.</summary>
    public bool Voids(string key) => Kind == WarningKind.NoEffect && $"{key}.".StartsWith($"{Key}.", StringComparison.Ordinal);
}

/// <summary>Collects the warnings of one configuration. Not thread-safe.</summary>
public sealed class ConfigWarnings : List<ConfigWarning>
{
    /// <summary>The texts, in order.</summary>
    public List<string> Texts => ConvertAll(static warning => warning.Text);

    /// <summary>Adds a warning about a setting that works.</summary>
    public void Advise(string text) => Add(new(text, WarningKind.Advice));

    /// <summary>Adds a warning about a key without effect.</summary>
    public void NoEffect(string key, string text) => Add(new(text, WarningKind.NoEffect, key));

    /// <summary>Adds a warning about an item without effect.</summary>
    public void Ignore(string text) => Add(new(text, WarningKind.ItemIgnored));
}
