using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Praetor.Api.Shapes;
using Praetor.Core.Json;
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

    /// <summary>Returns an instance with a check.</summary>
    public static SyncedInstance Checked(ServiceRecord service, string @namespace, bool isReady) =>
        new(service, $"{@namespace}/{service.Id}", isReady ? CheckStatus.Passing : CheckStatus.Critical);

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
        IEnumerable<string> ports = (Service.Ports ?? []).Select(static port => $"{port.Name}={port.Port}");
        // The servers add the virtual address of the mesh.
        IEnumerable<string> tagged = Service.TaggedAddresses?.Where(static each => each.Key != "consul-virtual")
            .Select(static each => $"{each.Key}={each.Value.Address}:{each.Value.Port}") ?? [];
        string proxy = Service.Kind.Length == 0 ? "" : CompactJson.Of(json => CatalogJson.Proxy(json, Service.Proxy));
        string text = $"{Service.Name}\0{Service.Address}\0{Service.Port}\0{Service.Weights.Passing}\0{Service.Weights.Warning}"
            + $"\0{string.Join(',', ports)}\0{string.Join(',', tagged)}\0{Service.EnableTagOverride}\0{proxy}"
            + $"\0{string.Join('\0', Service.Tags ?? [])}\0\0{string.Join('\0', meta)}";
        return new(Hash(text), Hash(CheckId), Status);
    }

#pragma warning disable CA5350 // It names and compares, and protects nothing.
    private static ulong Hash(string text) => BinaryPrimitives.ReadUInt64BigEndian(SHA1.HashData(Encoding.UTF8.GetBytes(text)));
#pragma warning restore CA5350
}

/// <summary>Hashes of an instance and of the id of its check, and the status of that check.</summary>
internal sealed record InstanceMark(ulong Service, ulong CheckId, string Status);

/// <summary>What a write does to an instance.</summary>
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

    /// <summary>True if it takes an instance out of use.</summary>
    public bool Withdraws => Step == SyncStep.Delete || Instance.Status == CheckStatus.Critical;
}
