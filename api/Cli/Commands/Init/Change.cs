using Praetor.Api.Hosting.Gossip;
using Praetor.Core.Background;
using static Praetor.Api.Cli.Commands.Init.ClusterFiles;

namespace Praetor.Api.Cli.Commands.Init;

internal sealed record ChangeStep(string Text, Func<Task> Run);

/// <summary>The steps of one command. After an interruption all run again, so each must be safe to repeat after the later ones.</summary>
internal sealed class Change(CliIo io, string shown, WorkFolder folder, ClusterApi api, CancellationToken cancellation)
{
    private static readonly TimeSpan s_poll = TimeSpan.FromMilliseconds(500);

    private readonly List<ChangeStep> _steps = [];
    private bool _isConnected;
    private bool _isNumbered;

    public CliIo Io => io;

    /// <summary>The folder as the operator calls it.</summary>
    public string Shown => shown;

    public WorkFolder Folder => folder;

    /// <summary>The folder, for the commands that have no -out.</summary>
    public ClusterDirectory Directory => (ClusterDirectory)folder;

    public ClusterApi Api => api;

    public CancellationToken Cancellation => cancellation;

    public Journal Journal { get; } = new(folder, api);

    public KeptRights Rights { get; } = new(folder, api, io.Time);

    public TokenFates Fates { get; } = new(folder);

    public OtherDatacenters Others => field ??= new(this);

    public LeftOut LeftOut { get; } = new(folder);

    public Keyrings Keyrings => field ??= new(this);

    /// <summary>The topics of the doctor that judge the result.</summary>
    public HashSet<string> Judged { get; } = [];

    /// <summary>The words that continue it.</summary>
    public required string Command { get; init; }

    public required ChangeReport Report { get; init; }

    /// <summary>Null if the operator copies the files.</summary>
    public required RemoteFiles? Remote { get; init; }

    public required HashSet<string> Skipped { get; init; }

    /// <summary>Members that are not alive, and datacenters that were left out, which get their secrets all the same.</summary>
    public HashSet<string> Also { get; init; } = [];

    /// <summary>The node that gets no files at all; empty for none.</summary>
    public string Evicted { get; set; } = "";

    /// <summary>Null if the operator has given none.</summary>
    public required TimeSpan? Timeout { get; init; }

    /// <summary>True if the folder remembers the end of this command, so that a repeat replaces nothing.</summary>
    public required bool IsRemembered { get; init; }

    /// <summary>True if it only checks and mends what an earlier run has ended.</summary>
    public bool IsRepeat { get; set; }

    /// <summary>True if it replaces secrets, and does not only hand out the present ones.</summary>
    public bool IsRotation => !IsRepeat && !Command.StartsWith("init ", StringComparison.Ordinal);

    public bool WasDone => IsRemembered && Journal.Command.Length == 0 && folder.Lines(Done).Contains(Command);

    public List<string> Notes => Report.Notes;

    /// <summary>The flag that names the folder.</summary>
    public string Place => folder is OutFolder ? $"-out={shown}" : $"-dir={shown}";

    public void Add(string text, Func<Task> run) => _steps.Add(new(text, run));

    public void Add(string text, Action run) => Add(text, () =>
    {
        run();
        return Task.CompletedTask;
    });

    /// <summary>Finds a server, and a management token: after a restore, a retired one may be the only one.</summary>
    public async Task<List<ListedMember>> ConnectAsync(string avoided = "", bool takesRetired = false)
    {
        await api.ConnectAsync(avoided);
        bool mayFollowRestore = takesRetired || WasDone || Journal.Command.Length > 0;
        string[] tokens = [api.Token, folder.Read(ManagementToken), .. mayFollowRestore ? folder.Retired : []];
        foreach (string token in tokens.Where((token, at) => at == 0 || token.Length > 0).Distinct())
        {
            if (await api.FindAsync("/v1/operator/autopilot/configuration", token) is null)
                continue;
            (api.Token, _isConnected) = (token, true);
            await Journal.ForgetAbandonedAsync();
            if (Journal.Command is { Length: > 0 } begun && begun != Command)
            {
                throw new IOException($"Another change has begun. Finish it first: {io.ProgramName} {begun} {Place}\n"
                    + $"If that cannot wait, run: {io.ProgramName} rotate abandon {Place}");
            }

            await Journal.CheckAsync(io.ProgramName);
            await Fates.ReviewAsync(api, Rights, Journal);
            return await api.MembersAsync();
        }

        throw new IOException(folder is OutFolder ? "The cluster refuses the token. Pass a management token in -token or CONSUL_HTTP_TOKEN."
            : $"The cluster refuses {shown}/{ManagementToken}. Use the newest copy of the directory, or put a management token into that "
                + $"file. After a restore, run {io.ProgramName} init -sync. "
                + $"An outdated copy is refreshed by {io.ProgramName} init -adopt.");
    }

    /// <summary>Returns the members of all datacenters, also those that have left, without the evicted one.</summary>
    public async Task<List<ListedMember>> EverywhereAsync() =>
        [.. (await api.MembersAsync(withLeft: true)).Where(member => member.Name != Evicted), .. await Others.MembersAsync()];

    /// <summary>Refuses to begin with a member that would never be seen with a new secret, or that a reload would break.</summary>
    public void NeedReports(IEnumerable<ListedMember> members, bool writesTokens = false, bool writesCertificates = false)
    {
        Refuse(static used => !used.IsReported, "do not report which secrets they use", "Upgrade them.");
        if (Journal.Command.Length > 0)
            return;
        Refuse(used => !writesCertificates && used.Has(UsedSecrets.RefusesFiles), "refuse their files of TLS, and so each reload",
            folder is OutFolder ? "Correct those files." : $"Run {io.ProgramName} init -sync.");
        Refuse(used => !writesTokens && used.Has(UsedSecrets.HasUnsavedToken), "would lose a token that was set through the API",
            "Rotate the tokens first, which puts them into files.");

        void Refuse(Func<UsedSecrets, bool> isUnfit, string fault, string remedy)
        {
            string names = string.Join(", ",
                members.Where(each => !IsAway(each) && isUnfit(each.Secrets)).Select(static each => each.Name));
            if (names.Length > 0)
                throw new IOException($"These members {fault}: {CliOutput.Plain(names)}. {remedy} Or leave them out with -skip.");
        }
    }

    /// <summary>Returns the exit code.</summary>
    public async Task<int> RunAsync(bool isDryRun)
    {
        var catchUp = new CatchUp(this);
        _steps.InsertRange(0, await catchUp.PlanAsync());
        if (isDryRun)
        {
            _steps.ForEach(step => Report.Step(step.Text));
            Notes.Clear();
            Notes.Add("Dry run: nothing was changed.");
            return Report.End("dry-run");
        }

        _isNumbered = _isConnected && !IsRepeat;
        if (_isNumbered)
            await Journal.BeginAsync(Command, io.ProgramName, io.Time.GetUtcNow());
        foreach (ChangeStep step in _steps)
        {
            await catchUp.NoteAsync();
            Report.Step(step.Text);
            await step.Run();
            if (_isNumbered)
                await Journal.NeedOwnAsync();
        }

        await catchUp.NoteAsync();
        if (_isNumbered && IsRemembered)
            folder.AddLines(Done, [Command]);
        if (_isNumbered)
            await Journal.EndAsync();
        _isNumbered = false;
        catchUp.End();
        if (Judged.Count > 0 && Report.Broken.Count == 0)
            await Verdict.JudgeAsync(this, Judged);
        return Report.End(IsRepeat ? "unchanged" : "done");
    }

    /// <summary>Repeats an attempt until it returns no complaint. The time counts from the end of the first.</summary>
    public async Task UntilAsync(Func<Task<string?>> attempt)
    {
        if (await LastComplaintAsync(attempt, Timeout ?? TimeSpan.FromMinutes(2)) is { } complaint)
            throw new IOException(complaint);
    }

    /// <summary>The same, but it returns the complaint that is left.</summary>
    public async Task<string?> LastComplaintAsync(Func<Task<string?>> attempt, TimeSpan patience)
    {
        long? begun = null;
        while (await attempt() is { } complaint)
        {
            if (io.Time.GetElapsedTime(begun ??= io.Time.GetTimestamp()) >= patience)
                return complaint;
            await io.Time.Delay(s_poll, cancellation);
            if (_isNumbered)
                await Journal.NeedOwnAsync();
        }

        return null;
    }

    public bool IsAway(ListedMember member) => !member.IsAlive || Skipped.Contains(member.Name) || member.Name == Evicted;
}
