using System.Collections.Concurrent;

namespace Praetor.Api.Cli.Commands.Init;

/// <summary>Brings an edit to the members, over ssh or through the folder of -out, and waits until they run with it.</summary>
/// <param name="change">The change.</param>
/// <param name="editOf">Returns the edit of a member.</param>
/// <param name="isInUse">Tells whether a member runs with it. Without it, the edit is for the next start, and nothing waits.</param>
internal sealed class Spreading(Change change, Func<ListedMember, HostEdit> editOf, Func<ListedMember, bool>? isInUse = null)
{
    /// <summary>By default, the sshd of a jump host drops connections beyond the tenth that have not logged in yet.</summary>
    private const int MachinesAtOnce = 8;

    /// <summary>An agent reports its reload within seconds.</summary>
    private static readonly TimeSpan s_afterReload = TimeSpan.FromSeconds(15);

    private readonly ConcurrentDictionary<string, string?> _errors = new(StringComparer.Ordinal);
    private List<ListedMember> _behind = [];
    private List<ListedMember> _all = [];
    private bool _hasTold;

    /// <summary>Sees each list of the members first. Optional.</summary>
    public Func<List<ListedMember>, Task>? Prepare { get; init; }

    /// <summary>True for a secret that the members of other datacenters may share.</summary>
    public bool IsGlobal { get; init; }

    /// <exception cref="WaitingException">The operator must distribute files.</exception>
    public async Task RunAsync()
    {
        if (change.Folder is not OutFolder folder)
        {
            await change.UntilAsync(EditAsync);
            return;
        }

        async Task<string?> WriteAsync(Action? onWritten = null)
        {
            // One that is away finds its files when it returns.
            foreach (ListedMember member in (await LookAsync()).Where(member => !change.IsAway(member) || OutFolder.IsName(member.Name)))
            {
                if (folder.Edit(member, editOf(member)) && _behind.Contains(member))
                    onWritten?.Invoke();
            }

            return _behind.Count > 0 ? "" : null;
        }

        bool isNew = false;
        if (await WriteAsync(() => isNew = true) is null)
            return;
        if (change.Timeout > TimeSpan.Zero)
            change.Report.Line($"    Give the hosts their files from {change.Shown}/{OutFolder.Hosts} now, and reload the agents.");
        if (await change.LastComplaintAsync(() => WriteAsync(), change.Timeout ?? (isNew ? TimeSpan.Zero : s_afterReload)) is not null)
            throw new WaitingException(_behind);
    }

    /// <summary>Returns all members that lack the edit, and notes the live ones among them.</summary>
    private async Task<List<ListedMember>> LookAsync()
    {
        _all = [.. await change.Api.MembersAsync(withLeft: true), .. IsGlobal ? await change.Others.MembersAsync() : []];
        List<ListedMember> members = _all.FindAll(member => member.Name != change.Evicted);
        await (Prepare?.Invoke([.. members]) ?? Task.CompletedTask);
        members.RemoveAll(member => isInUse?.Invoke(member) == true);
        foreach (ListedMember away in members.Where(member => change.IsAway(member) && !change.Also.Contains(member.Name)))
        {
            // One that has left may be stopped or gone for good, so only the rotation that it misses names it.
            if (!away.HasLeft)
                change.Report.Missed[away.Name] = away.IsAlive ? "skipped" : "failed";
            else if (change.IsRotation && isInUse is not null)
                change.Report.Missed[away.Name] = "left";
        }

        _behind = members.FindAll(member => !change.IsAway(member));
        return members;
    }

    private async Task<string?> EditAsync()
    {
        List<ListedMember> wanted = (await LookAsync()).FindAll(member => !change.IsAway(member) || change.Also.Contains(member.Name));
        if (change.Remote is null && wanted.Count > 0 && !_hasTold)
        {
            change.Report.Line(change.Directory.IsAdopted ? $"    Give the hosts' own files the values of {change.Shown} now, and reload."
                : $"    Copy the changed files of {change.Shown} to their machines now, and reload the agents.");
        }

        _hasTold = true;
        List<KnownAgent> servers = change.Directory.Servers;
        var limit = new ParallelOptions { MaxDegreeOfParallelism = MachinesAtOnce, CancellationToken = change.Cancellation };
        await Parallel.ForEachAsync(wanted.Where(member => change.Remote is not null && !_errors.ContainsKey(member.Name)), limit,
            async (each, ended) => _errors[each.Name] = HasAddressOfAnother(each)
                ? "a member of another datacenter has its address. Use -out"
                : await change.Remote!.EditAsync(each, servers.Find(server => server.Node == each.Name), editOf(each), ended));
        SortedDictionary<string, string> failed = isInUse is null ? change.Report.Missed : new(StringComparer.Ordinal);
        foreach (ListedMember member in wanted.Where(member => _errors.GetValueOrDefault(member.Name) is not null))
            failed[member.Name] = _errors[member.Name]!;
        const string Way = "The old secrets still work. Fix these members, or leave them out with -skip.";
        return isInUse is null ? null
            : failed.Count > 0
                ? throw new IOException($"Cannot change the files of these members (see -ssh):{ChangeReport.Lines(failed)}\n{Way}")
            : _behind.Count == 0 ? null
            : $"Not using the new files: {CliOutput.Plain(string.Join(", ", _behind.Select(static member => member.Name)))}. Look for a "
                + $"failed reload in their logs, and for the old secret in another file, in the flags -encrypt and -hcl, "
                + $"or from acl set-agent-token. A changed flag needs a restart.\n{Way}";
    }

    /// <summary>True if ssh could take a member of another datacenter for a different one.</summary>
    private bool HasAddressOfAnother(ListedMember member) =>
        member.IsForeign && _all.Exists(other => other.Address == member.Address && other.Datacenter != member.Datacenter);
}
