using System.Runtime.InteropServices;
using Praetor.Api.Cli.Commands.Kv;
using Praetor.Api.Cli.Flags;
using Praetor.Api.Cli.Locks;
using Praetor.Api.Client;
using Praetor.Api.Watches;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Runtime.Processes;

namespace Praetor.Api.Cli.Commands.Cluster;

/// <summary>lock (cli 10).</summary>
internal sealed class LockCommand : ClientCommand
{
    private static readonly TimeSpan s_grace = TimeSpan.FromSeconds(5);

    private readonly IntFlag _limit;
    private readonly IntFlag _retries;
    private readonly StringFlag _name;
    private readonly BoolFlag _passInput;
    private readonly BoolFlag _shell;
    private readonly DurationFlag _timeout;
    private readonly DurationFlag _try;
    private readonly BoolFlag _childCode;
    private readonly BoolFlag _verbose;

    /// <summary>Declares the flags.</summary>
    public LockCommand() : base(ClientFlagGroups.Server)
    {
        _limit = Declare(new IntFlag("n", "How many may hold it at the same time; more than one makes it a semaphore. The default is 1."));
        _retries = Declare(new IntFlag("monitor-retry", "Number of errors in a row, one second apart, before the lock counts as lost. The default is 3."));
        _name = Declare(new StringFlag("name", "Name of the session."));
        _passInput = Declare(new BoolFlag("pass-stdin", "Gives standard input to the child."));
        _shell = Declare(new BoolFlag("shell", "Runs the child in a shell. The default value is true.", unset: true));
        _timeout = Declare(new DurationFlag("timeout", "How long to try. The default is no limit."));
        _try = Declare(new DurationFlag("try", "Old name of -timeout."));
        _childCode = Declare(new BoolFlag("child-exit-code", "Exits with 2 if the child failed."));
        _verbose = Declare(new BoolFlag("verbose", "Prints each step."));
    }

    /// <inheritdoc/>
    public override string Usage => "lock [options] prefix child...";

    /// <inheritdoc/>
    public override string Description => """
        Waits until it holds a lock, runs a child, and releases the lock when the child exits. A child whose
        lock is lost is stopped. The lock is the key PREFIX/.lock. The child finds the values for -fence and
        -fence-key of kv put in PRAETOR_FENCE and PRAETOR_FENCE_KEY.

            $ consul lock service/web/leader ./run-as-leader
        """;

    /// <inheritdoc/>
    public override async Task<int> RunAsync(CliCall call, CancellationToken cancellation)
    {
        var limit = _limit.IsSet(call.Flags) ? _limit.Get(call.Flags) : 1;
        var retries = _retries.IsSet(call.Flags) ? _retries.Get(call.Flags) : 3;
        var timeout = _timeout.IsSet(call.Flags) ? _timeout.Get(call.Flags) : _try.Get(call.Flags);
        if (limit <= 0)
            return call.Io.Fail("Lock holder limit must be positive");
        if (call.Arguments.Count < 2)
            return call.Io.Fail("Key prefix and child command must be specified");
        if (timeout < TimeSpan.Zero)
            return call.Io.Fail("Timeout must be positive");
        if (retries < 0)
            return call.Io.Fail("Number for 'monitor-retry' must be >= 0");
        call.NoEffect(_timeout.IsSet(call.Flags), " beside -timeout", _try);
        using var client = Connect(call);
        var self = await client.GetAsync(new ApiQuery("/v1/agent/self"), cancellation).ConfigureAwait(false);
        self.Require("Error querying Consul agent");
        var prefix = KvCommands.Join(call.Arguments[0]).TrimEnd('/');
        if (prefix.Length == 0 && limit > 1)
            return call.Io.Fail("Lock setup failed: missing prefix");
        var key = KvCommands.Join(prefix, ".lock");
        Tell(call, limit == 1 ? $"Setting up lock at path: {key}" : $"Setting up semaphore (limit {limit}) at prefix: {prefix}");
        var store = new LockStore(client);
        ILockForm form = limit == 1 ? new LockKey(store, key) : new SemaphoreKey(store, prefix, limit);
        var name = _name.Get(call.Flags) is { Length: > 0 } given ? given : $"Consul lock for '{string.Join(' ', call.Arguments.Skip(1))}' at '{prefix}'";
        return await HoldAsync(call, client, form, name, new LockPatience(timeout, retries), cancellation).ConfigureAwait(false);
    }

    private async Task<int> HoldAsync(CliCall call, ConsulClient client, ILockForm form, string name, LockPatience patience, CancellationToken cancellation)
    {
        using var interrupts = new Interrupts(cancellation);
        LockSession? session;
        HeldLock? held;
        string? refusal;
        Tell(call, "Attempting lock acquisition");
        try
        {
            (session, refusal) = await LockSession.CreateAsync(client, call.Io.Time, name, form.SessionBehavior, interrupts.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (interrupts.Token.IsCancellationRequested)
        {
            return call.Io.Fail("Shutdown triggered or timeout during lock acquisition");
        }

        if (session is null)
            return call.Io.Fail($"Lock acquisition failed: {refusal}");
        await using (session.ConfigureAwait(false))
        {
            (held, refusal) = await HeldLock.AcquireAsync(form, session, call.Io.Time, patience, interrupts.Token).ConfigureAwait(false);
            // An interrupted request may have acquired it. Ending only the session would make the next holder wait for the lock-delay.
            if (held is null && interrupts.Token.IsCancellationRequested && await session.FinishAsync(limit => form.ReleaseAsync(session.Id, limit)).ConfigureAwait(false) is null)
                await session.FinishAsync(limit => CleanUpAsync(call, form, limit)).ConfigureAwait(false);
            if (held is null)
                return call.Io.Fail(refusal is null ? "Shutdown triggered or timeout during lock acquisition" : $"Lock acquisition failed: {refusal}");
            await using (held.ConfigureAwait(false))
            {
                var childFailed = !interrupts.Token.IsCancellationRequested && await RunChildAsync(call, held, interrupts).ConfigureAwait(false);
                if (await held.ReleaseAsync().ConfigureAwait(false) is { } unreleased)
                    return call.Io.Fail($"Lock release failed: {unreleased}");
                if (await session.FinishAsync(limit => CleanUpAsync(call, form, limit)).ConfigureAwait(false) is { } uncleaned)
                    return call.Io.Fail($"Lock cleanup failed: {uncleaned}");
                return childFailed && _childCode.Get(call.Flags) ? ExitCode.Special : ExitCode.Success;
            }
        }
    }

    private async Task<string?> CleanUpAsync(CliCall call, ILockForm form, CancellationToken cancellation)
    {
        var cleanup = await form.CleanUpAsync(cancellation).ConfigureAwait(false);
        if (cleanup.Error is null)
            Tell(call, cleanup.IsDone ? "Cleanup succeeded" : "Cleanup aborted, lock in use");
        return cleanup.Error;
    }

    /// <summary>True if the child failed by itself.</summary>
    private async Task<bool> RunChildAsync(CliCall call, HeldLock held, Interrupts interrupts)
    {
        Tell(call, "Starting handler");
        var words = call.Arguments.Skip(1);
        var command = _shell.Get(call.Flags) ? ChildCommand.InShell(words) : new ChildCommand([.. words]);
        KeyValuePair<string, string>[] fence = held.Acquired is { } entry ? [new("PRAETOR_FENCE", entry.Fence), new("PRAETOR_FENCE_KEY", entry.Key)] : [];
        ChildProcess child;
        try
        {
            child = ChildProcess.Start(command with { InheritsOutput = true, InheritsInput = _passInput.Get(call.Flags), Environment = [KeyValuePair.Create("CONSUL_LOCK_HELD", "true"), .. fence] });
        }
        catch (ChildStartException failure)
        {
            call.Io.Error.WriteLine($"Error running handler: {failure.Message}");
            return true;
        }

        await using (child.ConfigureAwait(false))
        {
            if (_passInput.Get(call.Flags))
                Tell(call, "Stdin passed to handler process");
            using var onInterrupt = ProcessSignals.Take(PosixSignal.SIGINT, Forward);
            using var onTerminate = ProcessSignals.Take(PosixSignal.SIGTERM, Forward);
            using var onHangUp = ProcessSignals.TakeUnlessIgnored(PosixSignal.SIGHUP, Forward);
            var exit = child.WaitForExitAsync(CancellationToken.None);
            var interrupted = Task.Delay(Timeout.Infinite, interrupts.Token);
            var first = await Task.WhenAny(exit, held.Lost, interrupted).ConfigureAwait(false);
            if (first == exit)
            {
                var code = await exit.ConfigureAwait(false);
                if (code != 0)
                    call.Io.Error.WriteLine($"Error running handler: {WatchHandlers.Describe(code)}");
                Tell(call, "Child terminated, releasing lock");
                return code != 0;
            }

            Tell(call, first == interrupted ? "Shutdown triggered, killing child" : "Lock lost, killing child");
            await StopAsync(call, child, exit).ConfigureAwait(false);
            return false;
        }

        // Passes signals on to the child for as long as it runs.
        void Forward(PosixSignalContext context)
        {
            context.Cancel = true;
            child.SignalGroup(ProcessSignals.NumberOf(context.Signal));
        }
    }

    private async Task StopAsync(CliCall call, ChildProcess child, Task<int> exit)
    {
        Tell(call, $"Terminating child pid {child.Id}");
        child.TerminateGroup();
        if (await Task.WhenAny(exit, call.Io.Time.Delay(s_grace)).ConfigureAwait(false) == exit)
        {
            Tell(call, "Child terminated");
            return;
        }

        Tell(call, $"Child did not exit after grace period of {GoDuration.Format(GoDuration.FromTimeSpan(s_grace))}");
        Tell(call, $"Killing child pid {child.Id}");
        child.KillGroup();
        await exit.ConfigureAwait(false);
    }

    private void Tell(CliCall call, string line)
    {
        if (_verbose.Get(call.Flags))
            call.Io.Out.WriteLine(line);
    }
}
