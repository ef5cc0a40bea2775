using Praetor.Core.Codec;

namespace Praetor.Api.Dns.Lookups;

/// <summary>Why an answer leaves out an instance.</summary>
public enum OmissionReason : byte
{
    /// <summary>It does not.</summary>
    None,

    /// <summary>The question names a tag that the instance lacks.</summary>
    Tag,

    /// <summary>A check is critical.</summary>
    Critical,

    /// <summary>A check is not passing, and <c>only_passing</c> is set.</summary>
    Warning,

    /// <summary>The DNS token may not read the instance.</summary>
    Hidden,

    /// <summary>The question names a port that the instance lacks.</summary>
    Port,
}

/// <summary>An instance that an answer leaves out.</summary>
/// <param name="Node">Name of its node.</param>
/// <param name="Id">Its id.</param>
/// <param name="Reason">Why it is left out.</param>
/// <param name="Check">Name of the check that decides; empty if none does.</param>
public sealed record Omission([Field(1)] string Node, [Field(2)] string Id, [Field(3)] OmissionReason Reason, [Field(4)] string Check);

/// <summary>What a person asks about an answer besides its records (ui 2.2). Immutable.</summary>
/// <param name="Omitted">The instances that were left out, at most <see cref="MaxOmitted"/>.</param>
/// <param name="OmittedCount">Number of all of them.</param>
/// <param name="HasHidden">True if the DNS token or the reader may not read everything that belongs to the answer.</param>
public sealed record AnswerNotes([Field(3)] IReadOnlyList<Omission> Omitted, [Field(2)] int OmittedCount, [Field(1)] bool HasHidden)
{
    /// <summary>Maximum number of instances that are named.</summary>
    public const int MaxOmitted = 100;

    /// <summary>Nothing to tell.</summary>
    public static AnswerNotes None { get; } = new([], 0, HasHidden: false);
}
