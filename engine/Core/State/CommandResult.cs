using Praetor.Core.State.Txn;

namespace Praetor.Core.State;

/// <summary>Outcome of a command. A refusal is an expected result, not an exception.</summary>
public enum CommandOutcome : byte
{
    /// <summary>Applied (true).</summary>
    Applied,

    /// <summary>Not applied: the condition of a check-and-set or lock did not match (false).</summary>
    NotApplied,

    /// <summary>Refused, with a text for the client.</summary>
    Refused,

    /// <summary>Not applied, because its fence or its condition no longer holds; with a text for the client.</summary>
    FencedOff,
}

/// <summary>Result of one applied command.</summary>
/// <param name="Index">Raft index of the command.</param>
/// <param name="Outcome">Outcome of the command.</param>
/// <param name="Refusal">Text for the client if refused, without a prefix.</param>
/// <param name="Payload">Additional result data. Optional.</param>
public readonly record struct CommandResult(long Index, CommandOutcome Outcome, string? Refusal = null, byte[]? Payload = null)
{
    /// <summary>The kind of the refusal.</summary>
    public FailureKind Kind { get; init; }

    /// <summary>
    /// Stands for the payload of a transaction that has read more than the state keeps of a result. Its encoding is one large array, which
    /// must not be made in apply, and which only the server of the client may need.
    /// </summary>
    public TxnOutcome? LongOutcome { get; init; }

    /// <summary>True when the command was applied.</summary>
    public bool IsApplied => Outcome == CommandOutcome.Applied;
}
