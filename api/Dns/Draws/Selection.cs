using System.Runtime.CompilerServices;
using System.Text;
using Praetor.Api.Dns.Answers;
using Praetor.Api.Dns.Lookups;
using Praetor.Api.Dns.Wire;

namespace Praetor.Api.Dns.Draws;

/// <summary>An instance in an answer, with the address that stands for it.</summary>
/// <param name="Instance">The instance.</param>
/// <param name="Address">Its address for this question.</param>
/// <param name="Slot">Where the selection looks for equal records.</param>
/// <param name="Earlier">One more than the position of the last pick with that slot.</param>
internal readonly record struct Pick(InstanceAnswers Instance, AddressChoice Address, int Slot, int Earlier);

/// <summary>
/// The instances of one answer (dns 5). They are offered in their order, and it takes those with a new record, until the encoder is sure to
/// cut the reply. So the reply is the same as if it had taken all. Reused.
/// </summary>
internal sealed class Selection
{
    private const int Slots = 1024;
    private const int KeptPicks = 1024;

    /// <summary>A record without its data, if its owner is a pointer.</summary>
    private const int RecordBytes = 2 + WireReader.RecordFixedBytes;

    private const int SrvNumbersBytes = 6;

    private readonly int[] _lastInSlot = new int[Slots];
    private Pick[] _picks = new Pick[8];
    private Question? _question;
    private DrawRule _rule;
    private int _count;
    private int _recordsLeft;
    private int _bytesLeft;
    private int _addressesLeft;
    private int _hostsLeft;
    private bool _isOfView;
    private bool _seeksHost;

    /// <summary>The instances with a record, in order.</summary>
    public ReadOnlySpan<Pick> Chosen => _picks.AsSpan(0, _count);

    /// <summary>The first with a host name, in a question for addresses. Optional.</summary>
    public InstanceAnswers? FirstHost { get; private set; }

    /// <summary>The name of the port in SRV records; empty for the default one.</summary>
    public string Port { get; private set; } = "";

    /// <summary>True if no further instance can change the reply.</summary>
    public bool IsFull { get; private set; }

    /// <summary>True if recursors would have to resolve the targets of SRV records first.</summary>
    public bool LacksHosts { get; private set; }

    /// <summary>False for a type such as TXT, which only a CNAME can answer.</summary>
    public bool TakesRecords => !_rule.IsOfAddresses || _rule.Type == _question!.Type;

    /// <summary>Begins an answer. Behind a host name, records may become additional ones, of which only the size is limited.</summary>
    public void Begin(LookupScope scope, Question question, DrawRule rule, bool isBehindHost)
    {
        Clear();
        _question = question;
        _rule = rule;
        IsFull = false;
        _seeksHost = false;
        Trimming limits = scope.Trimming;
        (_recordsLeft, _bytesLeft) = isBehindHost || limits.MaxAnswers == int.MaxValue
            ? (int.MaxValue, limits.MaxBytes + Trimming.SearchThresholdBytes)
            : (limits.MaxAnswers, int.MaxValue);
        _addressesLeft = rule.CountsDuplicates ? scope.Settings.Options.ARecordLimit : int.MaxValue;
        _hostsLeft = int.MaxValue;
        _isOfView = scope.IsOfView;
        LacksHosts = rule.Type == RecordType.Srv && scope.Resolved is null && scope.Settings.Options.Recurses;
    }

    /// <summary>
    /// Learns about the instances before the first offer. An SRV target may need a recursor or a server, and then a second draw. Such
    /// targets are all taken: if that depended on the first draw, answers would have them too seldom.
    /// </summary>
    public void Expect(string port, AddressKinds kinds)
    {
        Port = port;
        AddressKinds waiting = LacksHosts || _isOfView ? AddressKinds.InnerHost : AddressKinds.ServiceHost;
        bool hasInner = _rule.Type == RecordType.Srv && (kinds & waiting) != 0;
        bool needsRecursor = LacksHosts && (kinds & AddressKinds.OuterHost) != 0;
        if (hasInner || needsRecursor)
            (_recordsLeft, _bytesLeft) = (DnsLimits.TcpAnswers, int.MaxValue);
        if (needsRecursor && !hasInner)
            _hostsLeft = HostResolver.MaxWanted;
    }

    /// <summary>From now on, the next host name completes the answer.</summary>
    public void SeekHost()
    {
        FirstHost = null;
        _seeksHost = true;
    }

    /// <summary>Considers the next instance.</summary>
    public void Offer(InstanceAnswers instance)
    {
        AddressChoice address = instance.For(_rule.Type);
        // A host name that equals the question would cause a loop.
        if (address.NodeFallback is not null && Ascii.EqualsIgnoreCase(_question!.Name, address.HostName))
            address = address.NodeFallback;
        if (_rule.IsOfAddresses)
            OfferAddress(instance, address);
        else if (_rule.Type == RecordType.Ns)
            Add(instance, address, slot: 0);
        else if (address.Target is { } target && TryAdd(instance, address, instance.SrvHash(Port), SrvNumbersBytes + target.LabelBytes))
            IsFull |= address.Form == AddressForm.Host && --_hostsLeft == 0;
    }

    /// <summary>Lets go of the instances.</summary>
    public void Clear()
    {
        for (; _count > 0; _picks[_count] = default)
            _lastInSlot[_picks[--_count].Slot] = 0;
        FirstHost = null;
        if (_picks.Length > KeptPicks)
            _picks = new Pick[KeptPicks];
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void OfferAddress(InstanceAnswers instance, AddressChoice address)
    {
        if (address.Form == AddressForm.Host)
        {
            FirstHost ??= instance;
            IsFull = _seeksHost;
        }
        else if (address.Form != AddressForm.None && address.Suits(_question!.Type))
        {
            _ = TryAdd(instance, address, address.IpHash, address.Data.Length);
            IsFull |= --_addressesLeft == 0;
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool TryAdd(InstanceAnswers instance, AddressChoice address, int hash, int leastDataBytes)
    {
        int slot = hash & (Slots - 1);
        for (int i = _lastInSlot[slot] - 1; i >= 0; i = _picks[i].Earlier - 1)
        {
            if (_rule.IsOfAddresses ? address.HasSameIp(_picks[i].Address) : instance.HasSameSrv(_picks[i].Instance, Port))
                return false;
        }

        Add(instance, address, slot);
        _bytesLeft -= RecordBytes + leastDataBytes;
        IsFull = --_recordsLeft < 0 || _bytesLeft < 0;
        return true;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void Add(InstanceAnswers instance, AddressChoice address, int slot)
    {
        if (_count == _picks.Length)
            Array.Resize(ref _picks, 2 * _count);
        _picks[_count] = new Pick(instance, address, slot, _lastInSlot[slot]);
        _lastInSlot[slot] = ++_count;
    }
}
