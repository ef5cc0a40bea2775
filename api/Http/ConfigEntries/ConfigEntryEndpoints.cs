using System.Diagnostics.CodeAnalysis;
using Praetor.Api.Http.Catalog;
using Praetor.Api.Http.Pipeline;
using Praetor.Core;
using Praetor.Core.Filtering;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Exports;
using Praetor.Core.Mesh.Fields;
using Praetor.Core.State;
using Praetor.Runtime.Datacenters.Replication;
using Praetor.Runtime.Mesh;

namespace Praetor.Api.Http.ConfigEntries;

/// <summary>Config entries: <c>/v1/config</c> (mesh 3), and what they export to peers: <c>/v1/exported-services</c> (mesh 10). Stateless.</summary>
public static class ConfigEntryEndpoints
{
    private static readonly SelectorSchema<ServiceDefaults> s_selectors = ServiceDefaults.Description.Fields
        .CreateSelectors<ServiceDefaults>()
        .String("Name", static entry => entry.Name)
        .StringMap("Meta", static entry => entry.Meta);

    /// <summary>Maps the routes.</summary>
    public static void Map(RouteTable routes)
    {
        // The kind of an entry decides whose it is, so the body is read first.
        RouteRules write = RouteRules.State with { HasDatacenter = false, WrittenTable = ReplicatedTable.ConfigEntries };
        // PUT /v1/config: Creates or replaces a config entry.
        routes.Map("PUT", "/v1/config", SetAsync, write);
        // GET /v1/config/: Reads a config entry.
        routes.Map("GET", "/v1/config/", GetAsync, RouteRules.Read);
        // DELETE /v1/config/: Deletes a config entry.
        routes.Map("DELETE", "/v1/config/", DeleteAtOwnerAsync, write);
        // GET /v1/exported-services: Lists the services that peers may use.
        routes.Map("GET", "/v1/exported-services", GetExportedAsync, RouteRules.Read);
    }

    private static async ValueTask SetAsync(ApiRequest request)
    {
        (bool isRead, ConfigEntry entry) = await JsonBody.ReadAsync(request, "Request decoding failed", Read).ConfigureAwait(false);
        if (!isRead)
            return;
        if (!request.Options.IsPrimary)
        {
            await SetInPrimaryAsync(request, entry).ConfigureAwait(false);
            return;
        }

        if (!WriteCondition.TryRead(request.Query, out long? expected, out Refusal refusal))
            await request.RefuseAsync(refusal).ConfigureAwait(false);
        else if (await ApplyAsync(request, ChangeAt).ConfigureAwait(false) is { } result)
            await RespondAsync(result.IsApplied).ConfigureAwait(false);

        ValueTask RespondAsync(bool isApplied)
        {
            if (isApplied && entry.Warnings().FirstOrDefault() is { } warning)
                HttpLog.EntryWarning(request.Services.Log, entry.Kind.Name, entry.Name, warning);
            return request.RespondBoolAsync(isApplied);
        }

        EntryChange ChangeAt(StateRoot root) =>
            EntryChange.Set(entry, CopiedCondition.At(request, VersionOf(root, entry.Kind.Name, entry.Name), expected));
    }

    /// <summary>The primary datacenter owns all entries. Its exports are not copied, so a write of them must name it (mesh 3).</summary>
    private static ValueTask SetInPrimaryAsync(ApiRequest request, ConfigEntry entry)
    {
        string datacenter = CommonParameters.DatacenterOf(request.Query);
        if (entry.Kind.Name != "exported-services" || datacenter == request.Options.PrimaryDatacenter)
            return ForwardAsync(request, request.Options.PrimaryDatacenter, entry.Kind.Name, entry.Name);
        return request.RespondErrorAsync(500, datacenter.Length == 0
            ? "exported-services writes in secondary datacenters must target the primary datacenter explicitly."
            : "exported-services writes must not target secondary datacenters.");
    }

    private static ValueTask GetAsync(ApiRequest request)
    {
        (string kindName, string? name) = TargetOf(request);
        EntryKind? kind = EntryKinds.Find(kindName);
        if (kind is null && (kindName.Length > 0 || name is not null))
            return request.RespondErrorAsync(500, UnknownKind(kindName));
        if (kind is not null && name is not null)
            return new EntryQuery(kind, name).AnswerAsync(request);
        return TryReadFilter(request, kind, out Predicate<ConfigEntry>? filter, out Refusal refusal)
            ? new EntryListQuery(kind, filter, request.Caller.Authorizer).AnswerAsync(request)
            : request.RefuseAsync(refusal);
    }

    private static ValueTask GetExportedAsync(ApiRequest request) =>
        RowFilters.AnswerAsync(request, ExportedServicesQuery.Selectors, static filter => new ExportedServicesQuery(filter));

    /// <summary>Exports are not copied, and a former primary still has its entry. So they are deleted in the datacenter that is asked (datacenters 11.3).</summary>
    private static ValueTask DeleteAtOwnerAsync(ApiRequest request)
    {
        string owner = EntryKinds.Find(TargetOf(request).Kind) == ExportedServices.Description ? CommonParameters.DatacenterOf(request.Query) : request.Options.PrimaryDatacenter;
        if (owner.Length == 0 || owner == request.Options.Datacenter)
            return DeleteAsync(request);
        (string kind, string? name) = TargetOf(request);
        return request.Services.Datacenters is null
            ? request.RespondErrorAsync(500, RequestFailure.NoPath)
            : ForwardAsync(request, owner, kind, name ?? "");
    }

    private static StoredVersion? VersionOf(StateRoot root, string kind, string name) => root.ConfigEntries.Find(kind, name) is { } entry
        ? new StoredVersion(entry.ModifyIndex, () => ReplicatedTable.DigestOfEntry(root, kind, name))
        : null;

    private static async ValueTask ForwardAsync(ApiRequest request, string owner, string kind, string name)
    {
        await CopiedCondition.AddAsync(request, root => VersionOf(root, kind, name)).ConfigureAwait(false);
        await request.Services.Datacenters!.ForwardReadAsync(request, owner).ConfigureAwait(false);
    }

    private static async ValueTask DeleteAsync(ApiRequest request)
    {
        (string kindName, string? name) = TargetOf(request);
        if (string.IsNullOrEmpty(name))
            await request.RespondErrorAsync(404, "Must provide both a kind and name to delete").ConfigureAwait(false);
        else if (EntryKinds.Find(kindName) is not { } kind)
            await request.RespondErrorAsync(400, UnknownKind(kindName)).ConfigureAwait(false);
        else if (!WriteCondition.TryRead(request.Query, out long? expected, out Refusal refusal))
            await request.RefuseAsync(refusal).ConfigureAwait(false);
        else if (await ApplyAsync(request, root =>
                EntryChange.Delete(kind, name, CopiedCondition.At(request, VersionOf(root, kind.Name, name), expected)))
            .ConfigureAwait(false) is not { } result)
            return;
        else if (expected is not null)
            await request.RespondBoolAsync(result.IsApplied).ConfigureAwait(false);
        else
            await request.RespondObjectAsync(static _ => { }).ConfigureAwait(false);
    }

    /// <summary>Writes a change. If it is refused, answers 500 with the reason and returns null.</summary>
    private static async ValueTask<CommandResult?> ApplyAsync(ApiRequest request, Func<StateRoot, EntryChange> change)
    {
        CommandResult result = await request.Services.Entries.ApplyAsync(change, request.Caller).ConfigureAwait(false);
        if (result.Outcome != CommandOutcome.Refused)
            return result;
        await request.RespondErrorAsync(500, result.Refusal!).ConfigureAwait(false);
        return null;
    }

    private static ConfigEntry Read(ref GoJsonReader json) => EntryKinds.Read(json.ReadAny(), DocumentSource.Client, out string refusal) ?? throw new GoJsonException(refusal);

    /// <summary>Splits the path after <c>/v1/config/</c>. The name is null if there is none.</summary>
    private static (string Kind, string? Name) TargetOf(ApiRequest request)
    {
        string[] parts = request.Tail.Split('/', 2);
        return (parts[0], parts.Length > 1 ? parts[1] : null);
    }

    private static string UnknownKind(string name) => $"invalid config entry kind: {name}";

    private static bool TryReadFilter(ApiRequest request, EntryKind? kind, [NotNullWhen(true)] out Predicate<ConfigEntry>? filter, out Refusal refusal)
    {
        filter = static _ => true;
        refusal = default;
        if (request.Query.Get("filter").Length == 0)
            return true;
        if (kind != ServiceDefaults.Description)
            refusal = new Refusal(500, $"filtering not supported for config entry kind={kind?.Name}");
        else if (RowFilters.TryRead(request.Query, s_selectors, out Filter<ServiceDefaults>? expression, out refusal))
            filter = entry => expression.Matches((ServiceDefaults)entry);
        return refusal.Text is null;
    }
}
