using Praetor.Core.State.Catalog;
using Praetor.Core.State.Kv;

namespace Praetor.Core.State.History;

/// <summary>What a key or a check once was. Immutable.</summary>
/// <param name="Index">Index of the change that is remembered here.</param>
/// <param name="Writer">Who made that change, and when.</param>
public abstract record PastVersion(long Index, Writer Writer)
{
    /// <summary>Bytes of its content. Equal on all servers.</summary>
    internal abstract int ContentBytes { get; }

    /// <summary>How many of them are kept of one key or check.</summary>
    internal abstract int MaxCount { get; }
}

/// <summary>A value of a key that was replaced or deleted at <paramref name="Index"/>.</summary>
/// <param name="Entry">The entry until then.</param>
/// <param name="Index">Index of the write that ended it.</param>
/// <param name="Writer">Who wrote that, and when.</param>
public sealed record PastValue(KvEntry Entry, long Index, Writer Writer) : PastVersion(Index, Writer)
{
    /// <summary>How many former values are kept of one key.</summary>
    internal const int KeptCount = 10;

    internal override int ContentBytes => Entry.ValueLength;

    internal override int MaxCount => KeptCount;

    /// <summary>True if the key was deleted and not replaced.</summary>
    /// <param name="next">What came after; null if the key is missing.</param>
    public bool IsDeletion(KvEntry? next) => next is null || next.CreateIndex != Entry.CreateIndex;
}

/// <summary>A status that a check got at <paramref name="Index"/>.</summary>
/// <param name="Status">The status.</param>
/// <param name="Output">Begin of the output at that time.</param>
/// <param name="Index">Index of the change.</param>
/// <param name="Writer">Who reported it, and when.</param>
public sealed record PastStatus(string Status, string Output, long Index, Writer Writer) : PastVersion(Index, Writer)
{
    private const int MaxOutputChars = 300;

    internal override int ContentBytes => Status.Length + Output.Length;

    internal override int MaxCount => 100;

    internal static PastStatus Of(CheckRecord check, long index, Writer writer) =>
        new(check.Status, check.Output.Length <= MaxOutputChars ? check.Output : check.Output[..MaxOutputChars], index, writer);
}
