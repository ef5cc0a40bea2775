using System.Runtime.CompilerServices;
using Praetor.Core.Json;
using Praetor.Storage;

namespace Praetor.Api.Move;

/// <summary>A check of the Consul agent beside this one.</summary>
internal sealed record ConsulCheck(string Id, string Name, string ServiceId, string Status, string Type, string Notes);

/// <summary>
/// Lets checks keep their status when an abort starts Consul again. Consul starts all but TTL checks as critical, but a reload keeps
/// statuses. So it starts with a TTL check in the place of each healthy one, and is then reloaded without these. All calls block.
/// </summary>
/// <param name="data">Consul's data directory.</param>
/// <param name="own">Praetor's.</param>
internal sealed class CheckStandIns(string data, string own)
{
    private const string Notes = "Keeps the last status until the check runs again after an aborted switch";

    private string Settings => Path.Join(own, "stand-ins.json");

    private string Registered => Path.Join(data, "checks");

    private string Copies => Path.Join(own, "checks-of-consul");

    /// <summary>Returns the arguments with which Consul loads the stand-ins; empty if no check needs one.</summary>
    public string[] Write(ConsulCheck[] checks)
    {
        checks = Array.FindAll(checks, static each => each.Status != "critical" && (each.Type != "ttl" || each.Notes == Notes));
        if (checks.Length == 0)
            return [];
        // Consul deletes the file of a registered check whose id stands in its configuration.
        foreach (string path in FilesIn(Registered))
            DurableFile.Replace(Path.Join(Copies, Path.GetFileName(path)), File.ReadAllBytes(path));
        DurableFile.Replace(Settings, CompactJson.BytesOf(json =>
        {
            json.BeginObject();
            json.Name("checks"u8);
            json.ObjectList(checks, check => Write(json, check));
            json.EndObject();
        }), isSynced: false);
        return ["-config-file", Settings];
    }

    /// <summary>Puts Consul's files back, so that its next reload or start finds the real checks. Also call it after a crash.</summary>
    [MethodImpl(MethodImplOptions.Synchronized)]
    public void Withdraw()
    {
        foreach (string copy in FilesIn(Copies))
        {
            string original = Path.Join(Registered, Path.GetFileName(copy));
            if (File.Exists(original) || Path.GetExtension(copy) == ".tmp")
                DurableFile.Delete(copy);
            else
                DurableFile.Rename(copy, original);
        }

        if (File.Exists(Settings))
            File.WriteAllText(Settings, "{}");
    }

    private static string[] FilesIn(string folder) => Directory.Exists(folder) ? Directory.GetFiles(folder) : [];

    private static void Write(GoJsonWriter json, ConsulCheck check)
    {
        json.Member("id"u8, check.Id);
        json.Member("name"u8, check.Name);
        json.Member("service_id"u8, check.ServiceId);
        json.Member("status"u8, check.Status);
        json.Member("notes"u8, Notes);
        json.Member("ttl"u8, "2m");
    }
}
