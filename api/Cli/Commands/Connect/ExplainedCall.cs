using System.Text.Json;
using Praetor.Api.Cli.Commands.Connect.Probe;
using Praetor.Api.Client;
using Praetor.Api.Http.Mesh.Troubles;
using Praetor.Api.Proxy.Observing;
using Praetor.Core.Json;

namespace Praetor.Api.Cli.Commands.Connect;

/// <summary>The servers' explanation of a call, with the members that the command may revise (mesh 14).</summary>
internal sealed class ExplainedCall(JsonElement answer)
{
    /// <summary>As the servers have sent it.</summary>
    public JsonElement Answer => answer;

    public bool Arrives { get; set; } = answer.IsSet("Arrives");

    public string Verdict { get; private set; } = answer.Text("Verdict");

    public string Summary { get; private set; } = answer.Text("Summary");

    public List<string> Doubts { get; } = [.. answer.Strings("Doubts")];

    public List<string> Obstacles { get; } = [.. answer.Strings("Obstacles")];

    public List<JsonElement> Parts { get; } = [.. answer.Field("Parts").Elements()];

    public IEnumerable<JsonElement> Instances => Parts.SelectMany(static part => part.Field("Instances").Elements());

    /// <summary>True if calls may arrive although the state forbids them.</summary>
    public bool IsOutdated => Doubts.Contains(CallSummary.Outdated);

    /// <summary>A real call outweighs what the servers assume.</summary>
    public void Revise(ProbeResult probed)
    {
        // The real requests may have the header or token that the probe lacks.
        if (Verdict == "failing" || (probed.Hop == TroubleCause.Intention && Doubts.Contains(CallSummary.Allow)))
            return;
        // Another instance may have older intentions, and only a real call takes the caller's old ways.
        if (probed.HasFailed && IsOutdated && (probed.Hop == TroubleCause.Intention ? Instances.Count() > 1 : !probed.IsReal))
            return;
        if (probed.Hop == ProbeResult.Listener && Doubts.Contains(CallSummary.Gateway))
        {
            Doubts.Add(CallSummary.Allow);
            Judge(Harm.None);
        }
        else if (probed.HasFailed)
        {
            Doubts.Clear();
            Judge(probed.IsLimited || (Verdict == "degraded" && answer.IsSet("GoodCalls")) ? Harm.Partial : Harm.Outage);
        }
        else if (Parts.Count == 1 && Doubts.Count > 0)
        {
            Doubts.RemoveAll(static each => each is CallSummary.End or CallSummary.Allow or CallSummary.Deny or CallSummary.Datacenter);
            if (Doubts.Remove(CallSummary.Unconfirmed))
                Doubts.Remove(CallSummary.Pending);
            if (probed.IsReal && !IsOutdated)
                Doubts.Remove(CallSummary.Incomplete);
            if (probed.IsReal && Doubts.Remove(CallSummary.Caller))
                Doubts.Add(CallSummary.Callers);
            // The worst is the first.
            Judge(answer.Field("Troubles").Elements().FirstOrDefault().Text("Harm") switch
            {
                "" => Harm.None,
                "risk" => Harm.Risk,
                _ => Harm.Partial,
            });
        }
    }

    /// <summary>The answer as JSON, with the revised members in their places.</summary>
    public string ToJson() => Replaced(answer, name => name switch
    {
        "Arrives" => Arrives ? "true" : "false",
        "Verdict" => CompactJson.Of(json => json.String(Verdict)),
        "Summary" => CompactJson.Of(json => json.String(Summary)),
        "Doubts" => CompactJson.Of(json => json.StringList([.. Doubts.Distinct()])),
        "Obstacles" => CompactJson.Of(json => json.StringList([.. Obstacles.Distinct()])),
        _ => null,
    });

    private static string Replaced(JsonElement item, Func<string, string?> valueOf) =>
        $"{{{string.Join(',', item.Members().Select(each => $"\"{each.Name}\":{valueOf(each.Name) ?? each.Value.GetRawText()}"))}}}";

    private void Judge(Harm harm)
    {
        (Arrives, Verdict) = (harm != Harm.Outage, CallSummary.VerdictOf(harm, Doubts));
        Summary = CallSummary.Of(answer.Text("Source"), answer.Text("Destination"), harm, Doubts);
    }
}
