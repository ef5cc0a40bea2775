using System.Runtime.CompilerServices;
using Praetor.Api.Config.Schema;
using Praetor.Core;
using Praetor.Core.Json;
using Praetor.Runtime.Agent;
using Praetor.Storage;

namespace Praetor.Api.Move;

/// <summary>A check of the Consul agent beside this one.</summary>
internal sealed record ConsulCheck(string Id, string Name, string ServiceId, string Status, string Type, string Notes, string Token = "");

/// <summary>
/// Lets checks keep their status when an abort starts Consul again. Consul starts all but TTL checks as critical, but a reload keeps
/// statuses. So it starts with a TTL check in the place of each healthy one, and is then reloaded without these. All calls block.
/// </summary>
/// <param name="data">Consul's data directory.</param>
/// <param name="own">Praetor's.</param>
internal sealed class CheckStandIns(string data, string own)
{
    public const string Notes = "Keeps the last status until the check runs again after an aborted switch";

    private string Settings => Path.Join(own, "stand-ins.json");

    private string Registered => Path.Join(data, "checks");

    private string Copies => Path.Join(own, "checks-of-consul");

    /// <summary>Returns the arguments with which Consul loads the stand-ins; empty if no check needs one.</summary>
    /// <param name="checks">The checks, with the tokens of their registrations.</param>
    /// <param name="services">The blocks of the services in Consul's files.</param>
    public string[] Write(ConsulCheck[] checks, params IReadOnlyList<ConfigValue> services)
    {
        checks = Array.FindAll(checks, static each => each.Status != "critical" && (each.Type != "ttl" || each.Notes == Notes));
        if (checks.Length == 0)
            return [];
        // Consul deletes the file of a registered check whose id stands in its configuration.
        foreach (string path in FilesIn(Registered))
            DurableFile.Replace(Path.Join(Copies, Path.GetFileName(path)), File.ReadAllBytes(path));
        var settings = ConfigValue.NewObject();
        settings.Set("checks", ConfigValue.OfList(checks.Select(StandIn)));
        settings.Set("services", ConfigValue.OfList(services.Select(
            each => WithStandIns(each, Texts.FirstOf(each.Text("id"), each.Text("name")), checks))));
        DurableFile.Replace(Settings, CompactJson.BytesOf(json => json.Any(ConfigBlockValues.ToJson(settings))), isSynced: false);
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

    /// <summary>A check by itself inherits the status of one in a service's block. Only a repetition of that block replaces it.</summary>
    private static ConfigValue WithStandIns(ConfigValue service, string id, ConsulCheck[] checks)
    {
        var repeated = ConfigValue.OfMembers(service.Members);
        if (Array.FindAll(checks, each => each.ServiceId == id) is [_, ..] own)
        {
            repeated.Remove("check");
            repeated.Set("checks", ConfigValue.OfList(own.Select(StandIn)));
        }

        if (service.FindPath("connect.sidecar_service") is { } sidecar)
            repeated.Set("connect", ConfigValue.OfMembers([new("sidecar_service", WithStandIns(sidecar, id + Sidecar.Suffix, checks))]));
        return repeated;
    }

    private static ConfigValue StandIn(ConsulCheck check) => ConfigValue.OfMembers(
    [
        new("id", ConfigValue.Of(check.Id)), new("name", ConfigValue.Of(check.Name)), new("service_id", ConfigValue.Of(check.ServiceId)),
        new("status", ConfigValue.Of(check.Status)), new("token", ConfigValue.Of(check.Token)), new("notes", ConfigValue.Of(Notes)),
        new("ttl", ConfigValue.Of("2m")),
    ]);
}
