using System.ComponentModel;
using System.IO.Pipes;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using Praetor.Core.Background;

namespace Praetor.Runtime.Processes;

/// <summary>
/// A command running in a process group of its own, its stdout and stderr merged in one pipe unless they are this process's own.
/// System.Diagnostics.Process offers neither the group nor the one pipe. No thread waits for it or its output.
/// </summary>
internal sealed class LinuxChild : ChildProcess
{
    private readonly int _pid;
    private readonly Lock _gate = new();
    private readonly TaskCompletionSource _exited = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly SafePipeHandle? _outputHandle;
    private readonly PosixSignalRegistration _childSignal;
    private bool _reaped;

    private LinuxChild(int pid, SafePipeHandle? output)
    {
        _pid = pid;
        _outputHandle = output;
        Output = output is null ? Stream.Null : new AnonymousPipeClientStream(PipeDirection.In, output);
#pragma warning disable CA1416 // Nothing is started where there is no such signal: see ChildProcess.Start.
#pragma warning disable RS0030 // The kernel sends this signal, not a user.
        _childSignal = PosixSignalRegistration.Create(PosixSignal.SIGCHLD, _ => LookWhetherItExited());
#pragma warning restore RS0030
#pragma warning restore CA1416
        // It may have ended before the registration.
        LookWhetherItExited();
    }

    public override Stream Output { get; }

    public override int Id => _pid;

    /// <summary>Starts a command.</summary>
    /// <exception cref="ChildStartException">It cannot be started.</exception>
    public static LinuxChild Spawn(ChildCommand command)
    {
        var path = ChildPath.Find(command.Args[0]);
        (SafePipeHandle Read, SafePipeHandle Write)? output = command.InheritsOutput ? null : OpenPipe();
        (SafePipeHandle Read, SafePipeHandle Write)? input = command.Input is null ? null : OpenPipe();
        var ends = new ChildEnds(
            command.InheritsInput ? ChildEnds.Own : input is { } given ? (int)given.Read.DangerousGetHandle() : ChildEnds.Nothing,
            output is { } printed ? (int)printed.Write.DangerousGetHandle() : ChildEnds.Own);
        var error = ChildSpawn.Start(path, command, ends, out var pid);
        output?.Write.Dispose();
        input?.Read.Dispose();
        if (error != 0)
        {
            output?.Read.Dispose();
            input?.Write.Dispose();
            throw new ChildStartException($"fork/exec {path}: {ChildPath.Reason(error)}");
        }

        if (input is { } wanted)
            Duties.OfProcess.Track("input of a child process", FeedAsync(wanted.Write, command.Input!.Value));
        return new LinuxChild(pid, output?.Read);
    }

    public override async Task<int> WaitForExitAsync(CancellationToken cancellation)
    {
        await _exited.Task.WaitAsync(cancellation).ConfigureAwait(false);
        return Reap();
    }

    public override void SignalGroup(int signal) => Signal(signal, isForGroup: true);

    public void Signal(int signal, bool isForGroup = false)
    {
        lock (_gate)
        {
            // The command is reaped last of all: until then its id, and so the group's, cannot belong to anybody else.
            if (!_reaped)
                Native.Kill(isForGroup ? -_pid : _pid, signal);
        }
    }

    public override unsafe int ReadAvailable(Span<byte> buffer)
    {
        if (_outputHandle is null)
            return 0;
        var poll = new Native.PollDescriptor { Fd = (int)_outputHandle.DangerousGetHandle(), Events = Native.PollIn };
        return Native.Poll(&poll, 1, 0) > 0 ? Output.Read(buffer) : 0;
    }

    public override async ValueTask DisposeAsync()
    {
        KillGroup();
        await _exited.Task.ConfigureAwait(false);
        Reap();
        _childSignal.Dispose();
        await Output.DisposeAsync().ConfigureAwait(false);
    }

    private unsafe void LookWhetherItExited()
    {
        lock (_gate)
        {
            if (_reaped)
                return;
            var info = stackalloc int[Native.SignalInfoBytes / sizeof(int)];
            new Span<int>(info, Native.SignalInfoBytes / sizeof(int)).Clear();
            var failed = Native.WaitId(Native.WaitForPid, _pid, info,
                Native.WaitExited | Native.WaitNoHang | Native.WaitLeaveWaitable) != 0;
            if (failed && Marshal.GetLastPInvokeError() == Native.Interrupted)
                return;
            // A failure means that the child is not ours to wait for; then, too, there is nothing more to come. Its first word,
            // si_signo, stays 0 while the child runs.
            if (failed || info[0] != 0)
                _exited.TrySetResult();
        }
    }

    private int Reap()
    {
        lock (_gate)
        {
            if (_reaped)
                return -1;
            _reaped = true;
            var isReaped = Native.WaitPid(_pid, out var status, Native.WaitNoHang) == _pid;
            var exitedByItself = isReaped && (status & 0x7f) == 0;
            return exitedByItself ? (status >> 8) & 0xff : -1;
        }
    }

    private static async Task FeedAsync(SafePipeHandle handle, ReadOnlyMemory<byte> input)
    {
        var pipe = new AnonymousPipeClientStream(PipeDirection.Out, handle);
        await using (pipe.ConfigureAwait(false))
        {
            try
            {
                await pipe.WriteAsync(input).ConfigureAwait(false);
            }
            catch (IOException)
            {
                // The command did not want it.
            }
        }
    }

    private static unsafe (SafePipeHandle Read, SafePipeHandle Write) OpenPipe()
    {
        var ends = stackalloc int[2];
        if (Native.Pipe2(ends, Native.CloseOnExec) != 0)
            throw new ChildStartException(new Win32Exception(Marshal.GetLastPInvokeError()).Message);
        return (new SafePipeHandle(ends[0], ownsHandle: true), new SafePipeHandle(ends[1], ownsHandle: true));
    }
}
