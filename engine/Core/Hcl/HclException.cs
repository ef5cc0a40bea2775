using System.Globalization;
using Praetor.Core.Codec;

namespace Praetor.Core.Hcl;

/// <summary>Where a token begins: both counted from 1, the column in characters.</summary>
public readonly record struct HclPosition(int Line, int Column)
{
    /// <inheritdoc/>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Line}:{Column}");
}

/// <summary>A text is not HCL. The message says where and what was expected: <c>At 2:1: ...</c> (config 2.3).</summary>
public sealed class HclException : Exception
{
    /// <summary>A problem at a place.</summary>
    public HclException(HclPosition position, string problem) : this($"At {position}: {problem}", position) => Problem = problem;

    private HclException(string message, HclPosition position) : base(message) => Position = position;

    /// <summary>Where.</summary>
    public HclPosition Position { get; }

    /// <summary>The message without its place; null if the place is a part of the sentence.</summary>
    public string? Problem { get; }

    internal static HclException SetTwice(HclString key) =>
        new($"The argument {GoQuote.Quote(key.Value)} at {key.Position} was already set. Each argument can only be defined once", key.Position);
}
