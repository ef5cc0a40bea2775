using FASTER.core;

namespace Praetor.Storage.Heap;

/// <summary>Neither heap takes checkpoints.</summary>
internal static class NoCheckpoints
{
    /// <summary>Names a directory that is never used. FASTER otherwise resolves the working directory, which may be gone.</summary>
    public static CheckpointSettings Settings => new() { CheckpointDir = OperatingSystem.IsWindows() ? @"C:\unused" : "/dev/null" };
}
