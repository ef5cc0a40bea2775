using Praetor.Core.Codec;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Agent.Checks;

namespace Praetor.Runtime.Agent;

/// <summary>Warnings about an id that two definitions use, so that one of them has no effect (http-agent 2.11). Pure.</summary>
public static class RepeatedIds
{
    /// <summary>A sentence for each such id in configuration files.</summary>
    public static List<string> In(AgentDefinitions definitions)
    {
        List<string> warnings = [];
        var services = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        var checks = new Dictionary<string, CheckRecord>(StringComparer.OrdinalIgnoreCase);
        foreach (ServiceDefinition definition in definitions.Services.SelectMany(static each => new[] { each, Sidecar.Of(each) })
            .OfType<ServiceDefinition>())
        {
            ServiceRecord service = Registration.Service(definition.Service, "");
            if (services.TryGetValue(service.Id, out string? first))
                warnings.Add(first == service.Id ? Twice(first) : Twins("service", first, service.Id));
            services[service.Id] = service.Id;
            foreach (CheckSpec spec in definition.Checks.Where(static spec => spec.CheckId.Length > 0))
                Add(Registration.Check(spec with { ServiceId = service.Id }, ""));
            // Those of a repeated service are repeated as well.
            foreach ((CheckRecord check, CheckSpec spec) in Registration.ServiceChecks(service, definition.Checks))
            {
                if (first is null && spec.CheckId.Length == 0)
                    Add(check);
            }
        }

        foreach (CheckSpec spec in definitions.Checks)
            Add(Registration.Check(spec, ""));
        return [.. warnings.Distinct()];

        void Add(CheckRecord check)
        {
            string id = check.CheckId;
            if (checks.TryGetValue(id, out CheckRecord? first))
                warnings.Add(first.CheckId == id ? Taken(id, first.ServiceId, check.ServiceId) : Twins("check", first.CheckId, id));
            checks[id] = check;
        }
    }

    /// <summary>The warning for a check that replaces another. An empty owner is the node; a null one is not known.</summary>
    internal static string Taken(string checkId, string from, string? to) => from == to
        ? $"check ID {GoQuote.Quote(checkId)} is defined twice for {OwnerOf(from)}: only the last one runs"
        : $"check ID {GoQuote.Quote(checkId)} is used again by {OwnerOf(to)}: {OwnerOf(from)} loses that check";

    /// <summary>The warning for two ids of a kind that differ only in case.</summary>
    internal static string Twins(string kind, string one, string other) => string.CompareOrdinal(one, other) > 0
        ? Twins(kind, other, one)
        : $"{kind} IDs {GoQuote.Quote(one)} and {GoQuote.Quote(other)} differ only in case: the catalog holds one of them";

    private static string Twice(string serviceId) => $"service ID {GoQuote.Quote(serviceId)} is defined twice: the last one counts";

    private static string OwnerOf(string? serviceId) =>
        serviceId is null ? "another registration" : serviceId.Length == 0 ? "the node" : $"service {GoQuote.Quote(serviceId)}";
}
