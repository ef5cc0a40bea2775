using System.Text.Json.Nodes;

namespace Praetor.Api.Cli.Commands.Init;

/// <summary>Some hosts need the files of the folder of -out before the change can go on.</summary>
internal sealed class WaitingException(List<ListedMember> members) : Exception("waiting for hosts")
{
    public List<ListedMember> Members => members;
}

/// <summary>What a change prints: lines while it runs, or one object of JSON at its end.</summary>
internal sealed class ChangeReport(CliIo io, bool isJson)
{
    /// <summary>The exit code that says: distribute the files, and run the same command again.</summary>
    public const int WaitingCode = 3;

    private readonly List<string> _steps = [];
    private bool _hasEnded;

    /// <summary>Lines for the end.</summary>
    public List<string> Notes { get; } = [];

    /// <summary>Members whose files were not changed, with the reason.</summary>
    public SortedDictionary<string, string> Missed { get; } = new(StringComparer.Ordinal);

    /// <summary>What to do about them.</summary>
    public string Remedy { get; set; } = "";

    /// <summary>Lines that tell how the missed datacenters catch up.</summary>
    public List<string> Ways { get; } = [];

    /// <summary>Live members with a dead secret that the change could not replace, with the reason.</summary>
    public SortedDictionary<string, string> Broken { get; } = new(StringComparer.Ordinal);

    /// <summary>What the doctor still finds at the end.</summary>
    public List<string> Findings { get; } = [];

    public static string Lines(SortedDictionary<string, string> reasons) =>
        string.Concat(reasons.Keys.Select(name => $"\n  {CliOutput.Plain($"{name}: {reasons[name]}")}"));

    public void Step(string text)
    {
        _steps.Add(text);
        Line($"==> {text}");
    }

    public void Line(string text)
    {
        if (!isJson)
            io.Out.WriteLine(text);
    }

    /// <summary>Each of these returns the exit code.</summary>
    public int End(string status)
    {
        _hasEnded = true;
        Notes.ForEach(Line);
        if (Missed.Count > 0)
            Line($"Not reached:{Lines(Missed)}");
        if (Missed.Count > OtherDatacenters.WholeIn(Missed.Keys).Count)
            Line(Remedy);
        Ways.ForEach(Line);
        if (Broken.Count > 0)
            return Fail($"These members still do not work:{Lines(Broken)}");
        if (Findings.Count > 0)
            return Fail($"The doctor still finds:{string.Concat(Findings.Select(static each => $"\n  {CliOutput.Plain(each)}"))}");
        return Json(status, ExitCode.Success);
    }

    public int Wait(List<ListedMember> members, OutFolder folder, string shown)
    {
        string Place(ListedMember member) => $"{shown}/{OutFolder.Hosts}/{member.Name}";
        Line("Waiting for you. Give these hosts their files, reload their agents, and run the same command again:"
            + string.Concat(members.Select(member => $"\n  {Place(member)}: {string.Join(' ', folder.FilesOf(member.Name))}")));
        JsonNode Host(ListedMember member) => new JsonObject
        {
            ["Node"] = member.Name,
            ["Address"] = member.Address,
            ["Folder"] = Path.GetFullPath(folder.PathOf(OutFolder.Hosts, member.Name)),
            ["Files"] = Texts(folder.FilesOf(member.Name)),
        };
        return Json("waiting", WaitingCode, hosts: [.. members.Select(Host)]);
    }

    public int Fail(string error) => Json("failed", io.Fail(error), error);

    private static JsonArray Texts(IEnumerable<string> texts) => new([.. texts.Select(static text => (JsonNode?)text)]);

    private int Json(string status, int code, string error = "", JsonNode[]? hosts = null)
    {
        JsonNode Miss(string node) => new JsonObject { ["Node"] = node, ["Reason"] = Missed[node] };
        var report = new JsonObject
        {
            ["Status"] = status,
            ["Steps"] = Texts(_steps),
            ["Hosts"] = new JsonArray(hosts ?? []),
            ["NotReached"] = new JsonArray([.. Missed.Keys.Select(Miss)]),
            [nameof(Notes)] = Texts(_hasEnded ? [.. Notes, .. Ways] : []),
            ["Error"] = error,
        };
        if (isJson)
            io.Out.WriteExactLine(IndentedJson.Format(report.ToJsonString(), "  "));
        return code;
    }
}
