using System.Buffers.Binary;
using System.Net;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Identities;
using Praetor.Core.Mvcc;
using Praetor.Core.State.Peering;

namespace Praetor.Core.State.Catalog;

/// <summary>The virtual addresses of a service. Clients in the mesh reach all its instances through them (mesh, virtual IPs).</summary>
/// <param name="Service">Name of the service.</param>
/// <param name="Number">The place of its addresses in the ranges: by default 1 is 240.0.0.1.</param>
/// <param name="Uses">Number of its instances in the mesh, and of config entries that need the address.</param>
/// <param name="Manual">Addresses that an operator gave to it, in order.</param>
public sealed record VirtualIp(string Service, uint Number, int Uses, IReadOnlyList<string> Manual)
{
    /// <summary>Those of the table. Snapshots have them once.</summary>
    public VirtualRanges Ranges { get; init; } = VirtualRanges.Default;

    /// <summary>The IPv4 address as text.</summary>
    public string Address => Ranges.IPv4.AddressOf(Number);

    /// <summary>The IPv6 address as text.</summary>
    public string Address6 => Ranges.IPv6.AddressOf(Number);

    internal void Write(FieldWriter writer)
    {
        writer.Text(Service);
        writer.UInt(Number);
        writer.Int(Uses);
        writer.TextList(Manual);
    }

    internal static VirtualIp Read(ref FieldReader reader) => new(reader.Text(), (uint)reader.UInt(), (int)reader.Int(), reader.TextList() ?? []);
}

/// <summary>The virtual addresses of all services. Immutable.</summary>
public sealed class VirtualIps
{
    /// <summary>Name of the tagged address that contains the virtual address.</summary>
    public const string Tag = "consul-virtual";

    /// <summary>Maximum number of addresses that an operator may give to a service.</summary>
    public const int MaxManual = 8;

    /// <summary>Name of the <see cref="WatchKind.Upstream"/> topic for the addresses of all imported services.</summary>
    internal const string ImportsTopic = "\0";

    /// <summary>No addresses.</summary>
    public static readonly VirtualIps Empty = new();

    internal OrderedIndex<VirtualIp> ByService { get; init; } = OrderedIndex<VirtualIp>.Empty;

    /// <summary>Released numbers, big-endian.</summary>
    internal OrderedIndex<byte> Free { get; init; } = OrderedIndex<byte>.Empty;

    /// <summary>Maps a manual address to its service.</summary>
    internal OrderedIndex<string> ByManual { get; init; } = OrderedIndex<string>.Empty;

    /// <summary>The services that the entry of each terminating gateway names. Snapshots have them in the entries.</summary>
    internal OrderedIndex<IReadOnlyList<string>> Links { get; init; } = OrderedIndex<IReadOnlyList<string>>.Empty;

    /// <summary>Highest number assigned so far.</summary>
    public uint Last { get; internal init; }

    /// <summary>The networks of the addresses.</summary>
    public VirtualRanges Ranges { get; internal init; } = VirtualRanges.Default;

    /// <summary>Log index of the last change of an address. After a restart it is that of the last entry.</summary>
    public long Index { get; internal init; }

    /// <summary>Name of the tagged address by which a terminating gateway is reached for a service.</summary>
    public static string TagOf(string service) => $"{Tag}:{service}";

    /// <summary>Returns the addresses of a service, or null.</summary>
    public VirtualIp? Find(string service) => ByService.TryGet(CatalogKey.Of(service), out VirtualIp? found) ? found : null;

    /// <summary>True for config entries that say how a service is called, which then needs an address also without instances (mesh 6).</summary>
    public static bool IsNeededBy(string entryKind, string entryName) => entryName != ServiceIntentions.Wildcard
        && entryKind is ("service-defaults" or "service-router" or "service-splitter" or "service-resolver" or "service-intentions");

    /// <summary>Returns the addresses of all local services, sorted by lower-case name.</summary>
    public IEnumerable<VirtualIp> All() => ByService.Scan([]).Values().Where(static ip => !PeeringTable.IsQualified(ip.Service));

    /// <summary>Returns the addresses of all imported services, which have qualified names.</summary>
    internal IEnumerable<VirtualIp> Imported() => ByService.Scan([0]).Values();

    /// <summary>Checksum of the manual addresses. Unlike <see cref="Index"/>, it is equal on all servers.</summary>
    public uint ManualSum()
    {
        uint sum = 0;
        foreach ((ReadOnlyMemory<byte> address, string service) in ByManual.Scan([]))
            sum = Kv.KvBatch.SumOf([.. address.Span, .. CatalogKey.Of(service)], sum);
        return sum;
    }

    /// <summary>Returns the error in addresses from an operator, or null (mesh, virtual IPs).</summary>
    public static string? CheckManual(IReadOnlyList<string> addresses)
    {
        if (addresses.Count > MaxManual)
            return $"cannot associate more than {MaxManual} manual virtual IPs with the same service";
        foreach (string address in addresses)
        {
            if (!GoAddress.TryParse(address, out IPAddress? parsed) || parsed.AddressFamily != System.Net.Sockets.AddressFamily.InterNetwork
                || parsed.ToString() != address)
                return $"{GoQuote.Quote(address)} is not a valid IPv4 address";
        }

        return null;
    }
}

/// <summary>
/// The changes of one apply batch to the virtual addresses. A service gets the first free address with its first instance in the mesh or its first config entry, and
/// releases it with the last.
/// </summary>
internal sealed class VirtualIpBatch(VirtualIps table, ChangeSet changes)
{
    /// <summary>240.0.0.0/4 without its first and last address.</summary>
    public const uint MaxNumber = 0x0FFF_FFFE;

    private readonly OrderedIndexBatch<VirtualIp> _byService = table.ByService.Begin();
    private readonly OrderedIndexBatch<byte> _free = table.Free.Begin();
    private readonly OrderedIndexBatch<string> _byManual = table.ByManual.Begin();
    private readonly OrderedIndexBatch<IReadOnlyList<string>> _links = table.Links.Begin();
    private uint _last = table.Last;
    private long _index = table.Index;
    private VirtualRanges _ranges = table.Ranges;

    public bool HasChanged { get; private set; }

    public VirtualIps Commit() => !HasChanged ? table : new VirtualIps
    {
        ByService = _byService.Commit(),
        Free = _free.Commit(),
        ByManual = _byManual.Commit(),
        Links = _links.Commit(),
        Last = _last,
        Ranges = _ranges,
        Index = _index,
    };

    /// <summary>
    /// Returns the service as it must be stored, with its virtual address if it is a mesh endpoint, or with those of its linked services if it is a terminating gateway.
    /// Updates the number of instances.
    /// </summary>
    public ServiceRecord Take(long index, ServiceRecord given, ServiceRecord? replaced)
    {
        if (given.PeerName.Length > 0)
            return given;
        string? before = replaced is null ? null : CountedFor(replaced);
        string? destination = given.MeshDestination;
        bool isSame = before is not null && destination is not null && CatalogKey.Lower(before) == CatalogKey.Lower(destination);
        if (before is not null && !isSame)
            Release(index, before);
        VirtualIp? ip = destination is null ? null : isSame ? Find(destination) : Hold(index, destination);
        return WithTags(given, ip);
    }

    /// <summary>Updates the counts after a service was removed.</summary>
    public void Leave(long index, ServiceRecord service)
    {
        if (CountedFor(service) is { } destination)
            Release(index, destination);
    }

    /// <summary>Counts an imported instance, and returns it with its address. Peers have no range of their own; <see cref="Release"/> is the reverse.</summary>
    public ServiceRecord Lend(long index, string qualifiedName, ServiceRecord imported) => WithTags(imported, Hold(index, qualifiedName));

    /// <summary>Returns a service without any virtual address.</summary>
    public static ServiceRecord WithoutAny(ServiceRecord service) => service.TaggedAddresses is not { } all ? service
        : WithAddresses(service, all.Where(static tagged => tagged.Key != VirtualIps.Tag && !IsLink(tagged.Key)));

    /// <summary>Replaces the services that a terminating gateway leads to.</summary>
    public void Link(long index, string gateway, IReadOnlyList<string> services)
    {
        byte[] key = CatalogKey.Of(gateway);
        IReadOnlyList<string> former = _links.TryGet(key, out IReadOnlyList<string>? found) ? found : [];
        foreach (string service in services.Except(former, StringComparer.OrdinalIgnoreCase))
            Hold(index, service);
        foreach (string service in former.Except(services, StringComparer.OrdinalIgnoreCase))
            Release(index, service);
        if (services.Count > 0)
            _links.Set(key, services);
        else
            _links.Remove(key);
        HasChanged = true;
    }

    /// <summary>Returns a terminating gateway without the addresses of linked services.</summary>
    public static ServiceRecord WithoutLinks(ServiceRecord gateway) => WithAddresses(gateway, gateway.TaggedAddresses?.Where(static tagged => !IsLink(tagged.Key)) ?? []);

    /// <summary>Replaces the addresses that an operator gave to a service, and takes them from all other services.</summary>
    /// <param name="unassignedFrom">The services that lost an address, in order.</param>
    /// <returns>False if the service has no virtual address.</returns>
    public bool SetManual(long index, string service, IReadOnlyList<string> addresses, out IReadOnlyList<string> unassignedFrom)
    {
        unassignedFrom = [];
        if (Find(service) is not { } ip)
            return false;
        var losers = new SortedSet<string>(StringComparer.Ordinal);
        foreach (string address in addresses)
        {
            if (_byManual.TryGet(CatalogKey.Of(address), out string? owner) && CatalogKey.Lower(owner) != CatalogKey.Lower(service) && Find(owner) is { } loser)
            {
                losers.Add(loser.Service);
                Put(loser with { Manual = [.. loser.Manual.Where(each => each != address)] });
                Changed(index, loser.Service);
            }
        }

        foreach (string address in ip.Manual)
            _byManual.Remove(CatalogKey.Of(address));
        string[] distinct = [.. addresses.Distinct(StringComparer.Ordinal)];
        foreach (string address in distinct)
            _byManual.Set(CatalogKey.Of(address), ip.Service);
        if (!ip.Manual.SequenceEqual(distinct))
        {
            Put(ip with { Manual = distinct });
            Changed(index, service);
        }

        unassignedFrom = [.. losers];
        return true;
    }

    /// <summary>Moves all addresses to other networks. The instances that show them must be written again.</summary>
    public void Move(long index, VirtualRanges ranges)
    {
        (_ranges, HasChanged) = (ranges, true);
        foreach (VirtualIp ip in _byService.Scan([]).CopyValues())
            Changed(index, Put(ip).Service);
    }

    /// <summary>True if an instance shows a virtual address.</summary>
    public static bool HasAny(ServiceRecord service) =>
        service.TaggedAddresses?.Keys.Any(static tag => tag == VirtualIps.Tag || IsLink(tag)) == true;

    /// <summary>Restores the addresses of a service from a snapshot.</summary>
    public void Restore(VirtualIp ip)
    {
        Put(ip);
        foreach (string address in ip.Manual)
            _byManual.Set(CatalogKey.Of(address), ip.Service);
    }

    /// <summary>Restores the services that a terminating gateway leads to, whose addresses are counted already.</summary>
    public void RestoreLinks(string gateway, IReadOnlyList<string> services)
    {
        _links.Set(CatalogKey.Of(gateway), services);
        HasChanged = true;
    }

    /// <summary>Restores the free numbers from a snapshot, with the index of its last entry.</summary>
    public void RestoreFree(uint last, IReadOnlyList<uint> free, long index)
    {
        (_last, _index) = (last, index);
        foreach (uint number in free)
            _free.Set(KeyOf(number), 0);
        HasChanged = true;
    }

    /// <summary>
    /// Returns the name under which an instance was counted. Instances without the tagged address are older than virtual addresses and were
    /// not counted.
    /// </summary>
    private static string? CountedFor(ServiceRecord service) =>
        service.TaggedAddresses?.ContainsKey(VirtualIps.Tag) == true && service.MeshDestination is { } destination ? destination : null;

    /// <summary>Counts an instance or a config entry that needs the address. Returns null if none is free.</summary>
    public VirtualIp? Hold(long index, string destination)
    {
        if (Find(destination) is { } known)
            return Put(known with { Uses = known.Uses + 1 });
        if (TakeNumber() is not { } number)
            return null;
        Changed(index, destination);
        return Put(new VirtualIp(destination, number, 1, []));
    }

    /// <summary>Counts one use less, and frees the address with the last.</summary>
    public void Release(long index, string destination)
    {
        if (Find(destination) is not { } ip)
            return;
        if (ip.Uses > 1)
        {
            Put(ip with { Uses = ip.Uses - 1 });
            return;
        }

        _byService.Remove(CatalogKey.Of(destination));
        foreach (string address in ip.Manual)
            _byManual.Remove(CatalogKey.Of(address));
        _free.Set(KeyOf(ip.Number), 0);
        Changed(index, destination);
    }

    /// <summary>Clients can see the change.</summary>
    private void Changed(long index, string service)
    {
        _index = index;
        HasChanged = true;
        changes.TableChanged(WatchTable.VirtualIps);
        changes.NameChanged(WatchKind.Upstream, PeeringTable.IsQualified(service) ? VirtualIps.ImportsTopic : CatalogKey.Lower(service));
    }

    private uint? TakeNumber()
    {
        foreach (KeyValuePair<ReadOnlyMemory<byte>, byte> free in _free.Scan([]))
        {
            _free.Remove(free.Key.Span);
            return BinaryPrimitives.ReadUInt32BigEndian(free.Key.Span);
        }

        return _last < MaxNumber ? ++_last : null;
    }

    public VirtualIp? Find(string service) => _byService.TryGet(CatalogKey.Of(service), out VirtualIp? found) ? found : null;

    private VirtualIp Put(VirtualIp ip)
    {
        ip = ip.Ranges == _ranges ? ip : ip with { Ranges = _ranges };
        _byService.Set(CatalogKey.Of(ip.Service), ip);
        HasChanged = true;
        return ip;
    }

    /// <summary>Sets the tagged addresses that servers make, whatever the client gave.</summary>
    private ServiceRecord WithTags(ServiceRecord service, VirtualIp? ip)
    {
        IReadOnlyList<string> links = service.Kind == ServiceKinds.TerminatingGateway && _links.TryGet(CatalogKey.Of(service.Name), out IReadOnlyList<string>? found) ? found : [];
        if (ip is null && links.Count == 0 && service.TaggedAddresses?.ContainsKey(VirtualIps.Tag) != true)
            return service;
        IEnumerable<KeyValuePair<string, ServiceAddress>> made = links.Select(Find).OfType<VirtualIp>().Select(linked => Tagged(VirtualIps.TagOf(linked.Service), linked));
        if (ip is not null)
            made = made.Append(Tagged(VirtualIps.Tag, ip));
        return WithAddresses(service, (service.TaggedAddresses ?? new SortedList<string, ServiceAddress>())
            .Where(tagged => tagged.Key != VirtualIps.Tag && (links.Count == 0 || !IsLink(tagged.Key))).Concat(made));

        KeyValuePair<string, ServiceAddress> Tagged(string tag, VirtualIp address) => new(tag, new ServiceAddress(address.Address, service.Port));
    }

    private static bool IsLink(string tag) => tag.StartsWith(VirtualIps.TagOf(""), StringComparison.Ordinal);

    private static ServiceRecord WithAddresses(ServiceRecord service, IEnumerable<KeyValuePair<string, ServiceAddress>> tagged)
    {
        var addresses = new SortedList<string, ServiceAddress>(StringComparer.Ordinal);
        foreach ((string tag, ServiceAddress address) in tagged)
            addresses[tag] = address;
        return service with { TaggedAddresses = addresses.Count == 0 ? null : addresses };
    }

    private static byte[] KeyOf(uint number)
    {
        byte[] key = new byte[4];
        BinaryPrimitives.WriteUInt32BigEndian(key, number);
        return key;
    }
}
