using System.Text.Json;
using Praetor.Core.State.Catalog;

namespace Praetor.Runtime.Agent.Store;

/// <summary>
/// The critical check that stands for an unreadable file (http-agent 2.11). Without it, a service would pass although nothing checks it.
/// </summary>
internal static class DamagedCheck
{
    /// <summary>The type of such a check. The check is not stored; each start creates it again from the damaged file.</summary>
    public const string Type = "damaged";

    /// <summary>Checks without an id of their own are numbered within their service. Higher numbers are not tried.</summary>
    private const int MaxNumber = 16;

    /// <summary>Returns the check for a file; null if no check has such a name.</summary>
    /// <param name="file">The file.</param>
    /// <param name="services">The stored services.</param>
    public static StoredCheck? For(StoredDocument file, List<StoredService> services)
    {
        if (!FileAgentStore.IsOfAnId(file.Place))
            return null;
        string name = Path.GetFileName(file.Place);
        (string storedId, string storedService) = ReadIds(file.Json);
        foreach (StoredService service in services)
        {
            string serviceId = service.Record.Id;
            List<string> ids = [$"service:{serviceId}", $"_service_maintenance:{serviceId}", serviceId == storedService ? storedId : ""];
            for (int number = 1; number <= MaxNumber; number++)
                ids.Add($"service:{serviceId}:{number}");
            if (ids.Find(id => FileAgentStore.NameOf(id) == name) is { Length: > 0 } found)
                return Of(found, serviceId, service.Token, "Register this check again, or deregister it");
        }

        // It may have guarded any service, so it counts for the whole node.
        return Of($"damaged:{name}", "", "", "Delete the file, register the lost check again, and deregister this one");

        StoredCheck Of(string id, string serviceId, string token, string remedy) => new(
            new CheckRecord
            {
                CheckId = id,
                Name = "Damaged check",
                ServiceId = serviceId,
                Type = Type,
                Status = CheckStatus.Critical,
                Output = $"The definition of a check in {file.Place} is unreadable. {remedy}",
            },
            Spec: null, token);
    }

    /// <summary>Reads the ids that stand before the damage. One that is missing is empty.</summary>
    private static (string Check, string Service) ReadIds(byte[] document)
    {
        string check = "";
        var json = new Utf8JsonReader(document);
        try
        {
            while (json.Read())
            {
                string? member = json.TokenType == JsonTokenType.PropertyName ? json.GetString() : null;
                if (member == "CheckID" && json.Read())
                    check = json.GetString() ?? "";
                else if (member == "ServiceID" && json.Read())
                    return (check, json.GetString() ?? "");
            }
        }
        catch (Exception damage) when (AgentFiles.IsMalformed(damage))
        {
            // The name of the file may still tell.
        }

        return (check, "");
    }
}
