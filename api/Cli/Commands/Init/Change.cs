using System.Collections.Concurrent;
using static Praetor.Api.Cli.Commands.Init.ClusterFiles;

namespace Praetor.Api.Cli.Commands.Init;

/// <summary>The steps of one command. After an interruption all run again, so each must be safe to repeat after the later ones.</summary>
internal sealed class Change(CliIo io, string shown, ClusterDirectory directory, ClusterApi api, CancellationToken cancellation)
{
    private const int MachinesAtOnce = 16;

    private static readonly TimeSpan s_poll = TimeSpan.FromMilliseconds(500);

    private readonly List<Step> _steps = [];
    private bool _isConnected;

    public CliIo Io => io;

    /// <summary>The directory as the operator calls it.</summary>
    public string Shown => shown;

    public ClusterDirectory Directory => directory;

    public ClusterApi Api => api;

    public CancellationToken Cancellation => cancellation;

    public Journal Journal { get; } = new(directory, api);

    /// <summary>The words that continue it.</summary>
    public required string Command { get; init; }

    /// <summary>Null if the operator copies the files.</summary>
    public required RemoteFiles? Remote { get; init; }

    public required HashSet<string> Skipped { get; init; }

    public required TimeSpan Timeout { get; init; }

    /// <summary>Members whose files were not changed, with the reason.</summary>
    public SortedDictionary<string, string> Missed { get; } = new(StringComparer.Ordinal);

    /// <summary>What to do about them.</summary>
    public string Remedy { get; set; } =
        $"Copy their folders from the directory {shown} to {Installed} again, for the user consul.";

    /// <summary>Lines for the end.</summary>
    public List<string> Notes { get; } = [];

    public void Add(string text, Func<Task> run) => _steps.Add(new(text, run));

    public void Add(string text, Action run) => Add(text, () =>
    {
        run();
        return Task.CompletedTask;
    });

    /// <summary>Finds a server, and a management token: after a restore, a retired one may be the only one.</summary>
    public async Task<List<ListedMember>> ConnectAsync(string avoided = "", bool takesRetired = false)
    {
        if (Journal.Command is { Length: > 0 } begun && begun != Command)
            throw new IOException($"Another change has begun. Finish it first: {io.ProgramName} {begun} -dir={shown}");
        await api.ConnectAsync(avoided);
        foreach (string token in (string[])[api.Token, .. takesRetired || Journal.Command.Length > 0 ? directory.Retired : []])
        {
            if (await api.FindAsync("/v1/operator/autopilot/configuration", token) is null)
                continue;
            (api.Token, _isConnected) = (token, true);
            return await api.MembersAsync();
        }

        throw new IOException($"The cluster refuses {shown}/{ManagementToken}. Use the newest copy of the directory, or put a management "
            + $"token into that file. After a restore, run {io.ProgramName} init -sync.");
    }

    public async Task RunAsync(bool isDryRun)
    {
        if (isDryRun)
        {
            _steps.ForEach(step => io.Out.WriteLine($"==> {step.Text}"));
            io.Out.WriteLine("Dry run: nothing was changed.");
            return;
        }

        if (_isConnected)
            await Journal.BeginAsync(Command);
        foreach (Step step in _steps)
        {
            io.Out.WriteLine($"==> {step.Text}");
            await step.Run();
        }

        if (_isConnected)
            await Journal.EndAsync();
        Notes.ForEach(note => io.Out.WriteLine(note));
        if (Missed.Count > 0)
            io.Out.WriteLine($"Not reached:{Lines(Missed)}\n{Remedy}");
    }

    /// <summary>Edits the directory, and the files of the live members.</summary>
    /// <param name="edit">The edit.</param>
    /// <param name="isInUse">Tells whether a member runs with it. Without it, the edit is for the next start, and nothing waits.</param>
    public async Task SpreadAsync(FileEdit edit, Func<ListedMember, bool>? isInUse = null)
    {
        directory.Edit(edit);
        if (Remote is null)
            io.Out.WriteLine($"    Copy the changed files of {shown} to their machines now, and reload the agents.");
        ILookup<string, KnownAgent> agents = directory.Agents.ToLookup(static agent => agent.Node);
        ConcurrentDictionary<string, string?> errors = new(StringComparer.Ordinal);
        var limit = new ParallelOptions { MaxDegreeOfParallelism = MachinesAtOnce, CancellationToken = cancellation };
        await UntilAsync(async () =>
        {
            List<ListedMember> behind = (await api.MembersAsync()).FindAll(member => isInUse?.Invoke(member) != true);
            foreach (ListedMember away in behind.Where(IsAway))
                Missed[away.Name] = away.IsAlive ? "skipped" : "failed";
            behind.RemoveAll(IsAway);
            await Parallel.ForEachAsync(behind.Where(member => Remote is not null && !errors.ContainsKey(member.Name)), limit,
                async (each, ended) => errors[each.Name] = await Remote!.EditAsync(each, agents[each.Name].FirstOrDefault(), edit, ended));
            SortedDictionary<string, string> failed = isInUse is null ? Missed : new(StringComparer.Ordinal);
            foreach (ListedMember member in behind.Where(member => errors.GetValueOrDefault(member.Name) is not null))
                failed[member.Name] = errors[member.Name]!;
            const string Way = "The old secrets still work. Fix these members, or leave them out with -skip.";
            return isInUse is null || behind.Count == 0 ? null
                : failed.Count > 0 ? throw new IOException($"Cannot change the files of these members (see -ssh):{Lines(failed)}\n{Way}")
                : $"Not using the new files: {CliOutput.Plain(string.Join(", ", behind.Select(static member => member.Name)))}. Look for a "
                    + $"failed reload in their logs, and for the old secret in another file or from acl set-agent-token.\n{Way}";
        });
    }

    /// <summary>Repeats an attempt until it returns no complaint. The time counts from the end of the first.</summary>
    public async Task UntilAsync(Func<Task<string?>> attempt)
    {
        long? begun = null;
        while (await attempt() is { } complaint)
        {
            if (io.Time.GetElapsedTime(begun ??= io.Time.GetTimestamp()) >= Timeout)
                throw new IOException(complaint);
            await Task.Delay(s_poll, io.Time, cancellation);
        }
    }

    public bool IsAway(ListedMember member) => !member.IsAlive || Skipped.Contains(member.Name);

    private static string Lines(SortedDictionary<string, string> reasons) =>
        string.Concat(reasons.Keys.Select(name => $"\n  {CliOutput.Plain(name)}: {reasons[name]}"));

    private sealed record Step(string Text, Func<Task> Run);
}
