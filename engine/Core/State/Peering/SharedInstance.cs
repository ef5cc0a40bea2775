using Praetor.Core.Codec;
using Praetor.Core.State.Catalog;

namespace Praetor.Core.State.Peering;

/// <summary>All checks of an instance and its node in one value, from best to worst. Stored on disk: existing values never change.</summary>
public enum SharedHealth : byte
{
    /// <summary>It has no checks.</summary>
    Unchecked,

    /// <summary>All pass.</summary>
    Passing,

    /// <summary>One warns.</summary>
    Warning,

    /// <summary>One is critical.</summary>
    Critical,

    /// <summary>The instance or its node is in maintenance.</summary>
    Maintenance,
}

/// <summary>
/// What a peer gets of an instance (datacenters 6.4, 6.5). The original and its imported copy give the same bytes, so both sides can compare digests. Immutable.
/// </summary>
public sealed class SharedInstance
{
    /// <summary>Id of the check that all nodes of a peer have while the stream is lost.</summary>
    public const string ContactCheck = "peerHealth";

    private const string OverallCheck = "overall-check";
    private const string InMaintenance = "in maintenance";

    /// <summary>About what a record costs in the indexes of a catalog.</summary>
    internal const int RecordBytes = 256;

    /// <summary>A text in a list takes two bytes in a message, and this much memory.</summary>
    private const int TextBytes = 32;

    // RecordBytes stands for a record up to these sizes.
    private const int UsualTexts = 32;
    private const int UsualNodeBytes = 1024;

    /// <summary>Keeps only the fields that are shared, also of records that a peer has sent.</summary>
    public SharedInstance(NodeRecord node, ServiceRecord service, SharedHealth health)
    {
        ServiceProxy? proxy = service.Proxy is { PeerMeta: not null } given ? new() { DestinationServiceName = given.DestinationServiceName, PeerMeta = given.PeerMeta } : null;
        (Node, Health) = (node, health);
        Service = VirtualIpBatch.WithoutAny(service) with { Node = "", Kind = proxy is null ? ServiceKinds.Typical : ServiceKinds.ConnectProxy, Proxy = proxy, ConnectNative = false };
    }

    /// <summary>Its node.</summary>
    public NodeRecord Node { get; }

    /// <summary>A typical instance, or a proxy that stands for a mesh gateway of the exporter.</summary>
    public ServiceRecord Service { get; }

    /// <summary>Its health.</summary>
    public SharedHealth Health { get; }

    /// <summary>Identifies the instance within a catalog.</summary>
    public string Key => KeyOf(Node.Name, Service.Id);

    internal int SizeBytes => SizeOf(Node) + SizeOf(Service);

    /// <summary>Maintenance counts as critical, so that DNS and proxies avoid the instance (datacenters 6.5).</summary>
    internal CheckRecord? Check => Health == SharedHealth.Unchecked ? null : new CheckRecord
    {
        CheckId = CheckIdOf(Service.Id),
        Name = OverallCheck,
        ServiceId = Service.Id,
        Status = Health switch { SharedHealth.Passing => CheckStatus.Passing, SharedHealth.Warning => CheckStatus.Warning, _ => CheckStatus.Critical },
        Output = Health == SharedHealth.Maintenance ? InMaintenance : "",
    };

    /// <summary>The shared form of a local or an imported instance.</summary>
    public static SharedInstance Of(ServiceInstance instance)
    {
        SharedHealth worst = SharedHealth.Unchecked;
        foreach (CheckRecord check in instance.Checks)
            worst = (SharedHealth)Math.Max((byte)worst, (byte)HealthOf(check));
        return new SharedInstance(instance.Node, instance.Service, worst);
    }

    internal static string KeyOf(string node, string serviceId) => CatalogKey.Lower($"{node}\0{serviceId}");

    internal static string CheckIdOf(string serviceId) => $"{serviceId}:{OverallCheck}";

    internal static int SizeOf(NodeRecord? node) => node is null ? 0
        : SizeOf(to => CatalogCodec.Write(to, node, withIndexes: false), 2 * ((node.Meta?.Count ?? 0) + (node.TaggedAddresses?.Count ?? 0)));

    internal static int SizeOf(ServiceRecord? service) => service is null ? 0 : SizeOf(to => Write(to, service, withIndexes: false),
        (service.Tags?.Length ?? 0) + (2 * (service.Meta?.Count ?? 0)) + (3 * (service.TaggedAddresses?.Count ?? 0)) + (service.Proxy?.PeerMeta?.SpiffeIds.Count ?? 0));

    /// <summary>The part of a node's size that counts again for each of its instances, because answers and digests repeat the node.</summary>
    internal static long RepeatedOf(int nodeBytes) => Math.Max(0, nodeBytes - UsualNodeBytes);

    internal void Write(FieldWriter to)
    {
        CatalogCodec.Write(to, Node, withIndexes: false);
        Write(to, Service, withIndexes: false);
        to.Byte((byte)Health);
    }

    internal static SharedInstance Read(ref FieldReader from) =>
        new(CatalogCodec.ReadNode(ref from, withIndexes: false), ReadService(ref from, withIndexes: false), (SharedHealth)from.Byte());

    /// <summary>The catalog's encoding has no <see cref="PeerMeta"/>, so that no client can register one.</summary>
    internal static void Write(FieldWriter to, ServiceRecord service, bool withIndexes)
    {
        CatalogCodec.Write(to, service, withIndexes);
        if (service.Proxy?.PeerMeta is not { } meta)
            return;
        to.Text(meta.Sni);
        to.TextList(meta.SpiffeIds);
        to.Text(meta.Protocol);
    }

    internal static ServiceRecord ReadService(ref FieldReader from, bool withIndexes)
    {
        ServiceRecord service = CatalogCodec.ReadService(ref from, withIndexes);
        return service.Proxy is null ? service : service with { Proxy = service.Proxy with { PeerMeta = new PeerMeta(from.Text(), from.TextList() ?? [], from.Text()) } };
    }

    private static int SizeOf(Action<FieldWriter> write, int texts) => RecordBytes + FieldWriter.ToBytes(write).Length + (TextBytes * Math.Max(0, texts - UsualTexts));

    private static SharedHealth HealthOf(CheckRecord check) => check switch
    {
        { PeerName.Length: > 0, CheckId: ContactCheck } => SharedHealth.Unchecked,
        { PeerName.Length: > 0, Output: InMaintenance } or { PeerName: "", IsMaintenance: true } => SharedHealth.Maintenance,
        { Status: CheckStatus.Passing } => SharedHealth.Passing,
        { Status: CheckStatus.Warning } => SharedHealth.Warning,
        _ => SharedHealth.Critical,
    };
}

/// <summary>A change of one shared service. Immutable.</summary>
/// <param name="Name">Name of the service.</param>
/// <param name="Changed">Instances to add or replace.</param>
/// <param name="Kept">The <see cref="SharedInstance.Key"/> of all instances that remain; null if none is removed.</param>
public sealed record ServiceUpdate(string Name, IReadOnlyList<SharedInstance> Changed, IReadOnlyList<string>? Kept)
{
    /// <summary>Writes a list of changes.</summary>
    public static void WriteAll(FieldWriter to, IReadOnlyList<ServiceUpdate> updates) => to.List(updates, static (to, update) =>
    {
        to.Text(update.Name);
        to.List(update.Changed, static (to, instance) => instance.Write(to));
        to.TextList(update.Kept);
    });

    /// <summary>Reads what <see cref="WriteAll"/> wrote.</summary>
    /// <exception cref="InvalidDataException">Malformed.</exception>
    public static ServiceUpdate[] ReadAll(ref FieldReader from) =>
        from.List(3, static (ref from) => new ServiceUpdate(from.Text(), from.List(24, SharedInstance.Read) ?? [], from.TextList())) ?? [];
}
