using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Praetor.Runtime.Processes;

/// <summary>Lets a command take the place of this process, with its id, its standard streams and its environment (Linux).</summary>
public static class ProcessReplacement
{
    /// <summary>Puts bytes into a pipe that the command inherits. They can be read once, and are never in a file.</summary>
    /// <returns>The path at which the command opens the pipe.</returns>
    /// <exception cref="ChildStartException">No pipe holds that much.</exception>
    public static unsafe string WriteToInheritedPipe(ReadOnlySpan<byte> content)
    {
        int* ends = stackalloc int[2];
        if (Native.Pipe2(ends, 0) != 0)
            throw Failure("pipe");
        using var reading = new SafeFileHandle(ends[0], ownsHandle: true);
        using var writing = new FileStream(new SafeFileHandle(ends[1], ownsHandle: true), FileAccess.Write, bufferSize: 0);
        // There is no reader yet, so the write would block forever if the pipe were too small.
        if (Native.Control(ends[1], Native.SetPipeSize, content.Length) < 0)
            throw Failure(FormattableString.Invariant($"pipe for {content.Length} bytes"));
        writing.Write(content);
        reading.SetHandleAsInvalid();
        return FormattableString.Invariant($"/dev/fd/{ends[0]}");
    }

    /// <summary>Replaces this process with the command. Does not return.</summary>
    /// <param name="args">Program and arguments.</param>
    /// <param name="withheld">Variables of the environment that the command does not get.</param>
    /// <exception cref="ChildStartException">The command cannot be started.</exception>
    public static unsafe void Exec(IReadOnlyList<string> args, IEnumerable<string> withheld)
    {
        string path = ChildPath.Find(args[0]);
        using var argv = new ChildSpawn.NativeStrings(args);
        foreach (string name in withheld)
            _ = Native.UnsetVariable(name);
        _ = Native.Exec(path, argv.Pointer);
        throw Failure($"exec {path}");
    }

    private static ChildStartException Failure(string step) => new($"{step}: {ChildPath.Reason(Marshal.GetLastPInvokeError())}");
}
