using Praetor.Core.Codec;
using Praetor.Core.Doctor;
using Praetor.Runtime.Agent.Sync;

namespace Praetor.Runtime.Agent;

/// <summary>A reason why the catalog does not say what was registered on this agent, for the doctor.</summary>
/// <param name="Kind">The fault.</param>
/// <param name="Id">The service or check that it is about; may be empty.</param>
/// <param name="ServiceName">The service whose readers may know the text. If it is empty, that takes the right to read all.</param>
/// <param name="Text">A sentence without its full stop.</param>
public sealed record LocalTrouble(SymptomKind Kind, string Id, string ServiceName, string Text)
{
    /// <summary>A check as the texts name it.</summary>
    public static string NameOfCheck(string id, string serviceId) =>
        $"check {GoQuote.Quote(id)}{(serviceId.Length > 0 ? $" of service {GoQuote.Quote(serviceId)}" : "")}";

    /// <summary>Lists all troubles, the worst first. Reads every service.</summary>
    internal static List<LocalTrouble> Of(LocalSnapshot local, IEnumerable<SyncRefusal> refusals, IEnumerable<string> ofFiles)
    {
        List<LocalTrouble> refused =
            [.. refusals.Select(refusal => Of(refusal, local)).OrderBy(static each => each.Text, StringComparer.Ordinal)];
        IEnumerable<LocalTrouble> repeated = Repeated(local).Concat(ofFiles.Select(static text => Repeated("", text)));
        return
        [
            .. refused.Where(static each => each.Kind == SymptomKind.LeftHealthy),
            .. refused.Where(static each => each.Kind != SymptomKind.LeftHealthy),
            .. repeated.DistinctBy(static each => each.Text),
        ];
    }

    private static LocalTrouble Of(SyncRefusal refusal, LocalSnapshot local)
    {
        (string kind, string id) = refusal.Subject;
        string serviceId = kind == SyncSubject.Service ? id : local.Checks.GetValueOrDefault(id)?.Record.ServiceId ?? "";
        string subject = kind == SyncSubject.Check ? NameOfCheck(id, serviceId) : $"{kind} {GoQuote.Quote(id)}";
        return new(refusal.IsLeftHealthy ? SymptomKind.LeftHealthy : SymptomKind.RefusedRegistration, id,
            local.Services.GetValueOrDefault(serviceId)?.Record.Name ?? "",
            $"the catalog refuses the {refusal.Action} of {subject} ({GoQuote.Printable(refusal.Text)})");
    }

    private static LocalTrouble Repeated(string id, string text) => new(SymptomKind.RepeatedId, id, "", text);

    private static IEnumerable<LocalTrouble> Repeated(LocalSnapshot local)
    {
        foreach (LocalService service in local.Services.Values)
        {
            string id = service.Record.Id;
            foreach (string lost in service.LostChecks)
                yield return Repeated(id, RepeatedIds.Taken(lost, id, local.Checks.GetValueOrDefault(lost)?.Record.ServiceId));
            if (!local.IsShown(service))
                yield return Repeated(id, RepeatedIds.Twins("service", id, local.ShownService(id)!.Record.Id));
        }

        // The checks of a hidden service need no word of their own.
        foreach (LocalCheck check in local.Checks.Values.Where(check => !local.IsShown(check)))
        {
            string id = check.Record.CheckId;
            if (!local.Services.TryGetValue(check.Record.ServiceId, out LocalService? service) || local.IsShown(service))
                yield return Repeated(id, RepeatedIds.Twins("check", id, local.ShownCheck(id)!.Record.CheckId));
        }
    }
}
