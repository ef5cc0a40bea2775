using Praetor.Core.State.Kv;

namespace Praetor.Core.State.History;

/// <summary>What is known about a key at a former index.</summary>
public enum KeyPast
{
    /// <summary>It did not exist.</summary>
    Missing,

    /// <summary>Nothing tells of it. So it did not exist, if the history reaches back that far.</summary>
    Unheard,

    /// <summary>It existed, and its value is kept.</summary>
    Kept,

    /// <summary>It existed, and its value of that time may be lost.</summary>
    NameOnly,

    /// <summary>It has changed so often since that it may have existed.</summary>
    Unknown,
}

/// <summary>A key at a former index.</summary>
/// <param name="Past">What is known.</param>
/// <param name="Entry">The entry, if it is <see cref="KeyPast.Kept"/>.</param>
public readonly record struct KeyThen(KeyPast Past, KvEntry? Entry = null)
{
    /// <summary>Finds what a key was at an index.</summary>
    /// <param name="index">An index up to the current one.</param>
    /// <param name="now">The current entry; null if there is none.</param>
    /// <param name="versions">The former values, the oldest first.</param>
    internal static KeyThen At(long index, KvEntry? now, PastVersion[] versions)
    {
        int ended = 0;
        while (ended < versions.Length && versions[ended].Index <= index)
            ended++;
        KvEntry? next = ended < versions.Length ? ((PastValue)versions[ended]).Entry : now;
        bool existed = next is not null && next.CreateIndex <= index;
        // Behind a kept version there is no gap, so a later ModifyIndex is that of a lock.
        if (ended > 0)
            return existed ? new KeyThen(KeyPast.Kept, next) : new KeyThen(KeyPast.Missing);
        if (existed)
            return next!.ModifyIndex <= index ? new KeyThen(KeyPast.Kept, next) : new KeyThen(KeyPast.NameOnly);
        return new KeyThen(versions.Length < PastValue.KeptCount ? KeyPast.Unheard : KeyPast.Unknown);
    }
}
