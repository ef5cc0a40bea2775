using System.Collections.ObjectModel;
using System.Runtime.InteropServices;
using Praetor.Api.Dns.Names;
using Praetor.Api.Dns.Wire;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.Dns.Answers;

/// <summary>
/// DNS data of a set of instances, usually of one <see cref="ServiceView"/>. Prepared once and used until the view is replaced. Equal
/// addresses and equal SRV records have equal numbers, so that a query removes duplicates without comparing bytes. Thread-safe.
/// </summary>
public sealed class ServiceAnswers
{
    private const string DerivedKey = "dns";

    private readonly int[] _ipv4Ids;
    private readonly int[] _ipv6Ids;
    private readonly int[] _anyIds;

    private ServiceAnswers[] _ofPorts = [];

    /// <summary>Prepares the instances, for their default port or for one that all of them have by name.</summary>
    public ServiceAnswers(IReadOnlyList<ServiceInstance> instances, DnsZone zone, string port = "")
    {
        (Zone, PortName) = (zone, port);
        if (instances is [{ Node.PeerName: { Length: > 0 } peer }, ..])
            (zone, IsImported) = (zone.OfPeer(peer), true);
        Instances = new InstanceAnswers[instances.Count];
        _ipv4Ids = new int[instances.Count];
        _ipv6Ids = new int[instances.Count];
        _anyIds = new int[instances.Count];
        SrvIds = new int[instances.Count];

        Dictionary<NodeRecord, NodeAnswers> nodes = new(ReferenceEqualityComparer.Instance);
        Dictionary<string, AddressChoice> targets = new(StringComparer.Ordinal);
        Dictionary<string, int> addresses = new(StringComparer.Ordinal);
        Dictionary<(string Node, string Address, int Port), int> srvs = [];
        for (int i = 0; i < instances.Count; i++)
        {
            ref NodeAnswers? node = ref CollectionsMarshal.GetValueRefOrAddDefault(nodes, instances[i].Node, out _);
            node ??= new NodeAnswers(instances[i].Node, zone);
            InstanceAnswers instance = new(instances[i], node, targets, zone, ServicePort.Find(instances[i].Service.Ports, port));
            Instances[i] = instance;
            Bytes += node.Bytes + BytesOf(instances[i]);
            _ipv4Ids[i] = Number(addresses, TextOf(instance.Ipv4));
            _ipv6Ids[i] = Number(addresses, TextOf(instance.Ipv6));
            _anyIds[i] = Number(addresses, TextOf(instance.Any));
            SrvIds[i] = Number(srvs, (instance.Node.Record.Name, instance.AnyText, instance.Port));
        }
        IdCount = Math.Max(addresses.Count, srvs.Count);
        InstanceAnswers[] usable = Array.FindAll(Instances, static each => each.Instance.NotCritical);
        HasUnequalWeights = Array.Exists(usable, each => each.Weight != usable[0].Weight);
    }

    /// <summary>Estimated memory of this data and the records that it keeps alive.</summary>
    public long Bytes { get; }

    /// <summary>The instances.</summary>
    public InstanceAnswers[] Instances { get; }

    /// <summary>The number of each instance's SRV record (node, service address, port).</summary>
    public int[] SrvIds { get; }

    /// <summary>Upper limit of all numbers.</summary>
    public int IdCount { get; }

    /// <summary>True if the instances that are not critical differ in weight.</summary>
    public bool HasUnequalWeights { get; }

    /// <summary>True for the instances of a peer.</summary>
    public bool IsImported { get; }

    private DnsZone Zone { get; }

    private string PortName { get; }

    /// <summary>Returns the data of the instances that have a named port; null if none has it.</summary>
    public ServiceAnswers? OfPort(ReadOnlySpan<char> lowerName)
    {
        ServiceAnswers[] known = Volatile.Read(ref _ofPorts);
        foreach (ServiceAnswers each in known)
        {
            if (lowerName.SequenceEqual(each.PortName))
                return each;
        }

        List<ServiceInstance>? having = null;
        foreach (InstanceAnswers each in Instances)
        {
            if (ServicePort.Find(each.Instance.Service.Ports, lowerName) is not null)
                (having ??= []).Add(each.Instance);
        }

        if (having is null)
            return null;
        // Only registered names are kept. If two loops add at once, one result is made again later.
        var made = new ServiceAnswers(having, Zone, lowerName.ToString());
        Volatile.Write(ref _ofPorts, [.. known, made]);
        return made;
    }

    /// <summary>Returns the number of each instance's address for a query type.</summary>
    public int[] AddressIds(RecordType type) => type switch
    {
        RecordType.A => _ipv4Ids,
        RecordType.Aaaa => _ipv6Ids,
        _ => _anyIds,
    };

    /// <summary>Returns the data of a view, prepared on first use and shared by all loops.</summary>
    public static ServiceAnswers Of(ServiceView view, DnsZone zone)
    {
        if (view.Derived.Find<ServiceAnswers>(DerivedKey) is { } kept && ReferenceEquals(kept.Zone, zone))
            return kept;
        ServiceAnswers fresh = new([.. view.Instances], zone);
        ServiceAnswers shared = view.Derived.Keep(DerivedKey, fresh);
        return ReferenceEquals(shared.Zone, zone) ? shared : fresh;
    }

    private static long BytesOf(ServiceInstance instance)
    {
        long length = 0;
        foreach (string tag in instance.Service.Tags ?? [])
            length += tag.Length;
        foreach (KeyValuePair<string, string> pair in instance.Service.Meta ?? ReadOnlyDictionary<string, string>.Empty)
            length += pair.Key.Length + pair.Value.Length;
        foreach (CheckRecord check in instance.Checks)
            length += check.Output.Length + check.Notes.Length;
        return 1024 + (sizeof(char) * length);
    }

    /// <summary>Compares a host name by the address that may replace it.</summary>
    private static string TextOf(AddressChoice address) => Convert.ToHexString((address.NodeFallback ?? address).Data);

    private static int Number<T>(Dictionary<T, int> numbers, T key) where T : notnull
    {
        if (!numbers.TryGetValue(key, out int number))
            numbers.Add(key, number = numbers.Count);
        return number;
    }
}
