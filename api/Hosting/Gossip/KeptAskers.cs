using System.Text;
using Microsoft.Extensions.Logging;
using Praetor.Core.Background;
using Praetor.Storage;

namespace Praetor.Api.Hosting.Gossip;

/// <summary>An asker that the tag has listed.</summary>
/// <param name="Asker">Its name is empty if several have the token.</param>
/// <param name="IsOfAgents">True if agents use its token, or have done so.</param>
internal sealed record KeptAsker(Asker Asker, bool IsOfAgents);

/// <summary>
/// Keeps the listed askers in the data directory, because they connect again only some time after a restart. The file has no secret. One
/// call at a time.
/// </summary>
/// <param name="dataDirectory">Empty for none.</param>
/// <param name="log">Gets failures.</param>
internal sealed class KeptAskers(string dataDirectory, ILogger log)
{
    public const string FileName = "proxy-holders";

    private const string OfAgents = "agents", Own = "own";

    private readonly DutyState _keeping = new("proxy files");
    private readonly string _file = Path.Join(dataDirectory, FileName);
    private string _written = "";

    /// <summary>Returns those of the last process. Damaged lines are left out.</summary>
    public List<KeptAsker> Read()
    {
        Try(() => _written = File.Exists(_file) ? File.ReadAllText(_file) : "");
        return [.. _written.Split('\n').Select(Parse).OfType<KeptAsker>().Take(HoldingsReport.MaxEntries)];
    }

    /// <summary>Writes only after a change.</summary>
    public void Write(IEnumerable<KeptAsker> askers)
    {
        string text = string.Concat(askers.Select(LineOf));
        if (text == _written)
            return;
        Try(() =>
        {
            if (text.Length > 0)
                DurableFile.Replace(_file, Encoding.UTF8.GetBytes(text), isSynced: false);
            else
                File.Delete(_file);
            _written = text;
        });
    }

    private static string LineOf(KeptAsker kept) => $"{kept.Asker.Holding.Entry} {kept.Asker.Name} {(kept.IsOfAgents ? OfAgents : Own)}\n";

    private static KeptAsker? Parse(string line)
    {
        if (line.Split(' ') is not [[char letter, .. string mark], string name, string kind and (OfAgents or Own)])
            return null;
        var holding = new Holding((Holder)letter, mark);
        return holding.IsAsker && UsedSecrets.IsMark(mark) ? new(new(holding, name), kind == OfAgents) : null;
    }

    private void Try(Action action)
    {
        if (dataDirectory.Length == 0)
            return;
        try
        {
            action();
            _keeping.Set(null);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            if (!_keeping.IsFailing)
                ProxyConfig.FeedLog.HoldersNotKept(log, _file, failure.Message);
            _keeping.Set(failure.Message);
        }
    }
}
