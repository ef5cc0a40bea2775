using Praetor.Core.State;

namespace Praetor.Runtime.Consensus;

/// <summary>Result of one step of the apply loop.</summary>
/// <param name="Root">The new root.</param>
/// <param name="LastTerm">Term of its last entry.</param>
/// <param name="Entries">Number of entries in the batch.</param>
/// <param name="Bytes">Payload bytes in the batch.</param>
/// <param name="EndsWithMarker">True if the servers compare this root.</param>
internal readonly record struct AppliedBatch(StateRoot Root, long LastTerm, int Entries, long Bytes, bool EndsWithMarker = false);
