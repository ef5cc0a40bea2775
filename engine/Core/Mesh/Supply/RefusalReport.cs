using Praetor.Core.Codec;
using Praetor.Core.Json;

namespace Praetor.Core.Mesh.Supply;

/// <summary>What the leader is told about a proxy whose token is refused (mesh 14). Immutable.</summary>
/// <param name="Since">When its agent has first seen the refusal, by the agent's clock.</param>
/// <param name="Protection">What happens at a deny.</param>
public sealed record RefusalReport(DateTimeOffset Since, Protection Protection)
{
    /// <summary>Its name in a report.</summary>
    public const string Member = "TokenRefused";

    /// <summary>What the refusal means, as a clause about the proxy.</summary>
    public string Effect => Protection switch
    {
        Protection.Callees => "it serves on with its old routes",
        Protection.Followed => "it follows its intentions, but other changes may not reach it",
        Protection.Watched => "it serves on, learns of no change, and closes at a deny",
        Protection.Closed => "its intentions have changed, so it admits no caller",
        _ => "it serves on, and no deny can arrive",
    };

    /// <summary>Returns that of a proxy; null if it is not refused.</summary>
    public static RefusalReport? Of(ProxyRefusal refusal) => refusal.Since is { } since ? new(since, refusal.Protection) : null;

    /// <summary>Finds it in a report; null if there is none. A protection of a later release counts as none.</summary>
    public static RefusalReport? In(SortedList<string, object?> report)
    {
        if (report.GetValueOrDefault(Member) is not SortedList<string, object?> members
            || !GoTime.TryParse(members.GetValueOrDefault(nameof(Since)) as string ?? "", out DateTimeOffset since))
        {
            return null;
        }

        bool isKnown = Enum.TryParse(members.GetValueOrDefault(nameof(Protection)) as string, out Protection protection);
        return new(since, isKnown && Enum.IsDefined(protection) ? protection : Protection.None);
    }

    /// <summary>Returns the value of its <see cref="Member"/>.</summary>
    public object ToJson() => JsonValues.Object((nameof(Since), GoTime.Format(Since)), (nameof(Protection), Protection.ToString()));
}
