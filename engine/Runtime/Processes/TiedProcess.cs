using System.Globalization;

namespace Praetor.Runtime.Processes;

/// <summary>
/// A command that the kernel kills when this process ends, even by a crash (Linux). It prints where this process does. Only a child itself
/// can ask for that, so this program runs first, asks, and replaces itself with the command. Thread-safe.
/// </summary>
public sealed class TiedProcess : IAsyncDisposable
{
    /// <summary>The first argument of that program. The id of the parent, the withheld variables and the command follow.</summary>
    public const string Argument = "--tied-to";

    private const int SetParentDeathSignal = 1;

    private readonly LinuxChild _child;

    private TiedProcess(LinuxChild child) => _child = child;

    /// <summary>Its id, which the command keeps.</summary>
    public int Id => _child.Id;

    /// <summary>Starts a command. It blocks until the process exists.</summary>
    /// <param name="args">Path of the program, and arguments.</param>
    /// <param name="withheld">Variables of the environment that the command does not get.</param>
    /// <exception cref="ChildStartException">The program is missing, or may not be run.</exception>
    public static TiedProcess Start(IReadOnlyList<string> args, IEnumerable<string> withheld)
    {
        string path = args[0];
        if (!File.Exists(path) || Native.Access(path, Native.Executable) != 0)
            throw new ChildStartException($"{path}: {(Path.Exists(path) ? "it is no program that this user may run" : "no such file")}");
        string parent = Environment.ProcessId.ToString(CultureInfo.InvariantCulture);
        var command = new ChildCommand(["/proc/self/exe", Argument, parent, string.Join(',', withheld), .. args]) { InheritsOutput = true };
        var started = new TaskCompletionSource<TiedProcess>();
        // The kernel watches the thread that has started the child, so that thread must never end.
        new Thread(() =>
        {
            try
            {
                started.SetResult(new TiedProcess(LinuxChild.Spawn(command)));
                using var never = new ManualResetEventSlim();
                never.Wait();
            }
            catch (ChildStartException failed)
            {
                started.SetException(failed);
            }
        })
        { IsBackground = true, Name = "parent" }.Start();
        return started.Task.GetAwaiter().GetResult();
    }

    /// <summary>Call it on the main thread, with the words behind <see cref="Argument"/>. It returns only with an error.</summary>
    public static string Become(string parent, string withheld, IReadOnlyList<string> args)
    {
        try
        {
            if (Native.SetProcessOption(SetParentDeathSignal, Native.SigKill) != 0
                || Native.ParentId().ToString(CultureInfo.InvariantCulture) != parent)
                return $"process {parent} is not the parent of this one";
            ProcessReplacement.Exec(args, withheld.Split(','));
            return "";
        }
        catch (ChildStartException failed)
        {
            return failed.Message;
        }
    }

    /// <summary>Sends a signal by its number to the command, and not to what that has started.</summary>
    public void Signal(int signal) => _child.Signal(signal);

    /// <inheritdoc cref="ChildProcess.WaitForExitAsync"/>
    public Task<int> WaitForExitAsync() => _child.WaitForExitAsync(CancellationToken.None);

    /// <inheritdoc cref="ChildProcess.DisposeAsync"/>
    public ValueTask DisposeAsync() => _child.DisposeAsync();
}
