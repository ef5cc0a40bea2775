namespace Praetor.Core.Ports;

/// <summary>A heap has lost or damaged a part of the state. The server stops; its log and its snapshots are not affected.</summary>
/// <param name="what">What is wrong with which record.</param>
/// <param name="cause">Optional.</param>
public sealed class UnreadableStateException(string what, Exception? cause = null)
    : IOException($"the server cannot read its state: {what}; a restart rebuilds the state from the snapshot and the log", cause);
