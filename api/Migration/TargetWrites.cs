using System.Text;
using System.Text.Json.Nodes;
using Praetor.Core.Acl;
using Praetor.Core.State.Kv;

namespace Praetor.Api.Migration;

/// <summary>Tells the differences that clients of the target have caused from those of the source and of the target's servers (cli 12.1). Pure.</summary>
/// <param name="target">The state that is written.</param>
/// <param name="last">What the earlier runs have carried; null before the first.</param>
/// <param name="differences">All differences from the target to the source.</param>
internal sealed class TargetWrites(LoadedState target, MigrationMark? last, List<Difference> differences)
{
    /// <summary>An object that the source has renamed is removed and added with one index of creation.</summary>
    private readonly HashSet<string> _formerObjects = [.. differences.Where(static each => each.Before is { Kind: not ObjectKind.Key }).Select(static each => Origin(each.Before!))];

    private readonly bool _hasOwnAddresses = last?.Digests.Contains(MigrationMark.AddressDigest(target.Root)) != true;

    /// <summary>True if a client has created or changed the object since the last run.</summary>
    public bool IsWritten(Difference change) => change.Before switch
    {
        null => false,
        { Kind: ObjectKind.VirtualIp } old => _hasOwnAddresses && (old.Fields().ContainsKey("ManualIPs") || change.Fields.Contains("ManualIPs")),
        var old => old.ModifyIndex > (last?.TargetIndex ?? 0) && !IsByServers(old),
    };

    /// <summary>True if the target had the object after the last run, and no session or lease explains its end.</summary>
    public bool IsDeleted(Difference change)
    {
        if (last is null || change is not { Before: null, After: { } missing } || missing.CreateIndex() is var created && (created == 0 || created > last.SourceIndex))
            return false;
        if (missing.Kind == ObjectKind.Key)
            return !last.Digests.Contains(MigrationMark.DigestOf(missing.Name));
        JsonObject fields = missing.Fields();
        return missing.Kind is not (ObjectKind.Session or ObjectKind.Autopilot) && (target.HasAccessControl || !ObjectKind.IsAcl(missing.Kind))
            && !fields.ContainsKey("Session") && !fields.ContainsKey("Lease") && !_formerObjects.Contains(Origin(missing));
    }

    private static string Origin(StateObject stored) => $"{stored.Kind} {stored.CreateIndex()}";

    /// <summary>Servers create their defaults, and release the locks of sessions that are not renewed.</summary>
    private bool IsByServers(StateObject old) => old.Kind switch
    {
        ObjectKind.Authority or ObjectKind.Autopilot => last is null,
        ObjectKind.Token => last is null && old.Id == AclBuiltIn.AnonymousAccessor,
        ObjectKind.Key => last is not null && target.Root.Kv.TryGet(Encoding.UTF8.GetBytes(old.Name), out KvEntry? entry)
            && entry.Session is null && last.Digests.Contains(MigrationMark.DigestOf(old.Name, entry)),
        _ => false,
    };
}
