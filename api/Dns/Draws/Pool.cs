using System.Runtime.CompilerServices;
using Praetor.Api.Dns.Answers;
using Praetor.Api.Dns.Wire;

namespace Praetor.Api.Dns.Draws;

/// <summary>The instances for one <see cref="Wish"/> at one roster, in urns. Immutable.</summary>
/// <param name="Source">Makes the next one.</param>
/// <param name="Count">Number of instances, also of those without a record of this type.</param>
/// <param name="Hosts">The kinds of host names among them.</param>
/// <param name="Urns">Those with a record, and those with a host name. Each urn is followed by one for the weight 0.</param>
internal sealed record Pool(PoolBuilder Source, int Count, AddressKinds Hosts, Shelf[][] Urns)
{
    public const int OfRecords = 0;
    public const int OfHosts = 2;

    public static Pool Empty { get; } = new PoolBuilder(default, "", "").Publish();

    /// <summary>Draws the instances of one answer.</summary>
    public void Fill(Selection selection, UrnDraw draw)
    {
        selection.Expect(Source.Port, Hosts);
        if (selection.TakesRecords)
        {
            draw.Fill(selection, Urns[OfRecords]);
            draw.Fill(selection, Urns[OfRecords + 1]);
        }

        if (!selection.Chosen.IsEmpty)
            return;
        selection.SeekHost();
        draw.Fill(selection, Urns[OfHosts]);
        draw.Fill(selection, Urns[OfHosts + 1]);
    }
}

/// <summary>Keeps a <see cref="Pool"/> up to date. Only <see cref="Serves"/> is thread-safe.</summary>
internal sealed class PoolBuilder(DrawRule rule, string tag, string port) : IEqualityComparer<InstanceAnswers>
{
    private const int EmptyBytes = 300;

    private readonly UrnBuilder?[] _urns = new UrnBuilder?[4];
    private Pool? _published;
    private int _count;
    private int _innerHosts;
    private int _outerHosts;
    private int _serviceHosts;

    public string Port => port;

    /// <summary>True for the pool of a tag or a named port.</summary>
    public bool IsPart => tag.Length + port.Length > 0;

    /// <summary>How many changes it has followed since it was asked for. Readers reset it without a lock, so it is an estimate.</summary>
    public int IdleChanges { get; set; }

    /// <summary>Estimated memory, as last published.</summary>
    public long Bytes { get; private set; }

    /// <summary>True if this is the pool for a wish. That counts as a use.</summary>
    public bool Serves(in Wish wish)
    {
        if (wish.Rule != rule || !wish.Tag.SequenceEqual(tag) || !wish.Port.SequenceEqual(port))
            return false;
        if (IdleChanges != 0)
            IdleChanges = 0;
        return true;
    }

    /// <summary>Adds an instance if it belongs here, or with a <paramref name="sign"/> of -1 removes it.</summary>
    public void Count(InstanceAnswers? instance, int sign)
    {
        if (instance is null || !new Wish(rule, tag, port).Matches(instance))
            return;
        _published = null;
        _count += sign;
        _innerHosts += (instance.Kinds & AddressKinds.InnerHost) != 0 ? sign : 0;
        _outerHosts += (instance.Kinds & AddressKinds.OuterHost) != 0 ? sign : 0;
        _serviceHosts += (instance.Kinds & AddressKinds.ServiceHost) != 0 ? sign : 0;
        AddressChoice address = instance.For(rule.Type);
        if (HasRecord(instance, address))
            Put(Pool.OfRecords, instance, sign);
        if (rule.IsOfAddresses && address.Form == AddressForm.Host)
            Put(Pool.OfHosts, instance, sign);
    }

    public Pool Publish()
    {
        if (_published is not null)
            return _published;
        Bytes = EmptyBytes + (sizeof(char) * (tag.Length + port.Length));
        var urns = new Shelf[_urns.Length][];
        for (int i = 0; i < urns.Length; i++)
        {
            urns[i] = _urns[i]?.Publish() ?? [];
            Bytes += _urns[i]?.Bytes ?? 0;
        }

        AddressKinds hosts = (_innerHosts > 0 ? AddressKinds.InnerHost : 0) | (_outerHosts > 0 ? AddressKinds.OuterHost : 0)
            | (_serviceHosts > 0 ? AddressKinds.ServiceHost : 0);
        return _published = new Pool(this, _count, hosts, urns);
    }

    /// <summary>Instances with the same records share a lot: the first of them comes as early as one with all their weight.</summary>
    bool IEqualityComparer<InstanceAnswers>.Equals(InstanceAnswers? x, InstanceAnswers? y)
    {
        if (x is null || y is null || IsAlone(x) || IsAlone(y))
            return x == y;
        return rule.IsOfAddresses
            ? x.For(rule.Type).HasSameIp(y.For(rule.Type))
            : x.Node == y.Node && x.Weight == y.Weight && x.HasSameSrv(y, port);
    }

    int IEqualityComparer<InstanceAnswers>.GetHashCode(InstanceAnswers obj) => IsAlone(obj) ? RuntimeHelpers.GetHashCode(obj)
        : rule.IsOfAddresses ? obj.For(rule.Type).IpHash
        : obj.SrvHash(port) ^ RuntimeHelpers.GetHashCode(obj.Node);

    private bool IsAlone(InstanceAnswers instance) =>
        rule.CountsDuplicates || rule.Type == RecordType.Ns || instance.For(rule.Type).Form == AddressForm.Host;

    private bool HasRecord(InstanceAnswers instance, AddressChoice address) => rule.Type switch
    {
        RecordType.Ns => true,
        RecordType.Srv => address.Target is not null,
        _ when address.Form == AddressForm.Host =>
            (instance.Kinds & AddressKinds.ServiceHost) != 0 && address.NodeFallback?.Suits(rule.Type) == true,
        _ => address.Form != AddressForm.None && address.Suits(rule.Type),
    };

    private void Put(int urn, InstanceAnswers instance, int sign)
    {
        int weight = rule.IsOfAddresses ? instance.Weight : 1;
        (_urns[weight > 0 ? urn : urn + 1] ??= new(this)).Add(instance, sign * Math.Max(weight, 1));
    }
}
