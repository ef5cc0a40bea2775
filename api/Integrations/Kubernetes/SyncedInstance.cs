using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.Integrations.Kubernetes;

/// <summary>An instance with its check of readiness. Id and status of that are empty if it has none.</summary>
internal sealed record SyncedInstance(ServiceRecord Service, string CheckId = "", string Status = "")
{
    /// <summary>With <see cref="Source"/>, it marks what a sync has written, ours or HashiCorp's.</summary>
    public const string SourceKey = "external-source";

    public const string Source = "kubernetes";
    public const string OwnerKey = "external-k8s-owner";
    public const string CheckType = "kubernetes-readiness";

    /// <summary>Returns the metadata by which a sync knows its node and its instances.</summary>
    public static Dictionary<string, string> MetaOf(string owner) => new() { [SourceKey] = Source, [OwnerKey] = owner };

    /// <summary>The ids are those of HashiCorp's sync, so its instances stay when this one takes over.</summary>
    public static string IdOf(string name, string address) => $"{name}-{Hash($"{name}-{address}") >> 16:x12}";

    /// <summary>Returns it with ids that only this Service has.</summary>
    public SyncedInstance Apart(string service)
    {
        string id = IdOf(Service.Name, $"{service} {Service.Id}");
        return new(Service with { Id = id }, CheckId.Replace(Service.Id, id, StringComparison.Ordinal), Status);
    }

    /// <summary>Returns what the sync remembers in place of the instance.</summary>
    public InstanceMark Mark()
    {
        IEnumerable<string> meta = Service.Meta!.Keys.Order(StringComparer.Ordinal).Select(key => $"{key}={Service.Meta[key]}");
        string text = $"{Service.Name}\0{Service.Address}\0{Service.Port}\0{Service.Weights.Passing}\0{Service.Weights.Warning}"
            + $"\0{Service.Ports?.Length}\0{Service.TaggedAddresses?.Count ?? 0}\0{Service.EnableTagOverride}"
            + $"\0{string.Join('\0', Service.Tags ?? [])}\0\0{string.Join('\0', meta)}";
        return new(Hash(text), Hash(CheckId), Status);
    }

#pragma warning disable CA5350 // It names and compares, and protects nothing.
    private static ulong Hash(string text) => BinaryPrimitives.ReadUInt64BigEndian(SHA1.HashData(Encoding.UTF8.GetBytes(text)));
#pragma warning restore CA5350
}

/// <summary>Hashes of an instance and of the id of its check, and the status of that check.</summary>
internal sealed record InstanceMark(ulong Service, ulong CheckId, string Status);

/// <summary>What a write does to an instance, in the order in which the writes of a service are made.</summary>
internal enum SyncStep
{
    /// <summary>Sets only its check.</summary>
    Check,

    Delete,

    /// <summary>Deletes and sets it at once, which removes a check with another id.</summary>
    Replace,

    Set,
}

/// <summary>One difference between Kubernetes and the catalog. For a deletion, the instance has only id and name.</summary>
internal sealed record SyncChange(SyncStep Step, SyncedInstance Instance)
{
    public string Name => Instance.Service.Name;
}
