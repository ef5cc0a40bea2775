using Praetor.Core.Json;

namespace Praetor.Core.Mesh.Plans.Sets;

/// <summary>Writes what a proxy lacks of its plan (mesh 14). <see cref="PlanCopy"/> reads it.</summary>
public static class PlanChanges
{
    /// <summary>Writes the changes as an object.</summary>
    /// <param name="json">Receives them.</param>
    /// <param name="current">The plan.</param>
    /// <param name="since">The version that the proxy has; empty for none.</param>
    /// <param name="before">The plan of that version. If it is null, all endpoints are sent.</param>
    public static void Write(GoJsonWriter json, PlannedProxy current, string since, PlannedProxy? before)
    {
        json.BeginObject();
        json.Member("Version"u8, current.ContentHash!);
        if (before is not null)
            json.Member("Base"u8, since);
        if (!current.HasLayoutOf(since))
        {
            json.Name("Plan"u8);
            PlanJson.Write(json, current.Layout!);
        }

        json.Name("EndpointSets"u8);
        json.BeginArray();
        for (int i = 0; i < current.ClusterNames.Length; i++)
        {
            string name = current.ClusterNames[i];
            EndpointSet set = current.SetAt(i), old = before?.SetOf(name, likelyAt: i) ?? EndpointSet.Empty;
            if (set.Hash == old.Hash)
                continue;
            json.BeginObject();
            json.Member("Name"u8, name);
            json.Member("Hash"u8, set.Hash);
            json.Name("Edits"u8);
            json.Raw(set.EditsSince(old));
            json.EndObject();
        }

        json.EndArray();
        json.EndObject();
    }
}
