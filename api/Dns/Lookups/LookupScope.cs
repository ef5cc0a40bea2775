using System.Net;
using Praetor.Api.Dns.Answers;
using Praetor.Api.Dns.Names;
using Praetor.Api.Dns.Wire;
using Praetor.Core.Acl;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Gateways;
using Praetor.Core.State.PreparedQueries;
using Praetor.Runtime.Acl;

namespace Praetor.Api.Dns.Lookups;

/// <summary>Result of a lookup. The responder converts it to a response code and an authority section (dns 3).</summary>
public enum LookupOutcome : byte
{
    /// <summary>NOERROR; without records it includes the SOA.</summary>
    Answered,

    /// <summary>The same for a name that only has names below it.</summary>
    Parent,

    /// <summary>NXDOMAIN, because the name is invalid, whatever the catalog contains.</summary>
    Invalid,

    /// <summary>NXDOMAIN, because the catalog does not contain the name. Without a leader this is uncertain, so SERVFAIL.</summary>
    NotFound,

    /// <summary>SERVFAIL, because the DNS token lacks the right that the name needs (acl 8).</summary>
    Denied,

    /// <summary>SERVFAIL, because a datacenter that may have the name did not answer in time (datacenters 11.2).</summary>
    Uncertain,
}

/// <summary>The state and the options of one query. Reused for each query.</summary>
public sealed class LookupScope
{
    private readonly byte[] _address = new byte[16];

    /// <summary>The last visible root. It is held weakly, or an idle loop would keep a whole state in memory.</summary>
    private readonly WeakReference<ViewedState?> _lastSeen = new(null);
    private int _addressLength;
    private StateRoot _complete = StateRoot.Empty;
    private AwaitedToken? _tokens;

    /// <summary>The root for this query, as the DNS token may read it.</summary>
    public StateRoot Root { get; private set; } = StateRoot.Empty;

    /// <summary>Rights of the DNS token, as far as <see cref="Reader"/> has them, too.</summary>
    public Authorizer Rights { get; private set; } = Authorizer.Everything;

    /// <summary>Rights of the person who reads the answer; null for a DNS client.</summary>
    public Authorizer? Reader { get; set; }

    /// <summary>Catalog of the root.</summary>
    public CatalogTables Tables => Root.Catalog;

    /// <summary>The current options.</summary>
    public required AnswerSettings Settings { get; set; }

    /// <summary>Served domains.</summary>
    public required DnsZone Zone { get; init; }

    /// <summary>True if the request has EDNS.</summary>
    public bool HasEdns { get; set; }

    /// <summary>The limits of the reply.</summary>
    public Trimming Trimming { get; set; }

    /// <summary>True on a loop, which must not prepare a large service.</summary>
    public bool IsInHurry { get; private set; }

    /// <summary>Set by a lookup that gave up for that reason. Its outcome means nothing.</summary>
    public bool NeedsBuild { get; set; }

    /// <summary>True if that service is too large to keep, so that each question about it is long work.</summary>
    public bool IsTooLarge { get; set; }

    /// <summary>Hosts outside the served domains, resolved by recursors; null if none were queried.</summary>
    public ResolvedHosts? Resolved { get; set; }

    /// <summary>Hosts that must be resolved before answering: names in wire format and lower case.</summary>
    public List<byte[]> Wanted { get; } = [];

    /// <summary>True if the root has only the rows of the service or node in the question.</summary>
    public bool IsOfView { get; set; }

    /// <summary>Set by a lookup that needs more than these rows.</summary>
    public bool LacksRows { get; set; }

    /// <summary>A prepared query that found nothing here, and can be run in other datacenters.</summary>
    public PreparedQuery? FailedQuery { get; set; }

    /// <summary>What other datacenters found for it; null if they were not asked.</summary>
    public QueryResult? FoundElsewhere { get; set; }

    /// <summary>A token that the answer must wait for; null if there is none. Secret.</summary>
    public string? WantedToken { get; set; }

    /// <summary>Node name of the agent that received the request.</summary>
    public string Agent { get; set; } = "";

    /// <summary>
    /// Client address that the answer is sorted for; null if unknown. Created on each access, because few queries need it.
    /// </summary>
    public IPAddress? Address => _addressLength is 4 or 16 ? new IPAddress(_address.AsSpan(0, _addressLength)) : null;

    /// <summary>Takes the inputs of the next query. The subnet of its EDNS record counts before the client's address.</summary>
    public void Begin(AnswerSettings settings, in EdnsRequest edns, ReadOnlySpan<byte> client, in ResolvedInputs gathered)
    {
        Settings = settings;
        Resolved = gathered.Hosts;
        FoundElsewhere = gathered.Elsewhere;
        _tokens = gathered.Tokens;
        Wanted.Clear();
        IsOfView = gathered.View is not null;
        LacksRows = false;
        IsInHurry = gathered.IsInHurry;
        IsTooLarge = false;
        HasEdns = edns.Present;
        if (edns.HasSubnet)
            SetAddress(edns.SubnetAddress, edns.SubnetFamily switch { 1 => 4, 2 => 16, _ => 0 });
        else
            SetAddress(client, client.Length);
    }

    /// <summary>Lets go of the state.</summary>
    public void End()
    {
        _complete = Root = StateRoot.Empty;
        Resolved = null;
        FoundElsewhere = null;
        _tokens = null;
    }

    /// <summary>Sets state and rights. The visible root is used again until one of them changes.</summary>
    public void See(StateRoot root, Authorizer rights)
    {
        rights = ForReader(rights);
        if (!_lastSeen.TryGetTarget(out ViewedState? seen) || !ReferenceEquals(root, seen.Root) || !ReferenceEquals(rights, seen.Rights))
            _lastSeen.SetTarget(seen = new ViewedState(root, rights, LastKnownAge: null));
        See(seen);
    }

    /// <summary>Sets the state and rights of a view. Views never answer a <see cref="Reader"/>.</summary>
    public void See(ViewedState view)
    {
        _complete = view.Root;
        Root = view.Visible;
        Rights = view.Rights;
    }

    /// <summary>True if this thread may find the roster of a service. Otherwise <see cref="NeedsBuild"/> is set.</summary>
    public bool MayRead(ServiceView view)
    {
        NeedsBuild |= IsInHurry && !view.IsQuick;
        // It is built also if this answer does without, or each question would leave the loop.
        if (!NeedsBuild)
            _ = view.Roster;
        return !NeedsBuild;
    }

    /// <summary>The same for the rosters that decide which endpoints or gateways lead to a service.</summary>
    public bool MayReadMesh(StateRoot root, NameKind kind, string service) => kind switch
    {
        // A preview runs on no loop, and must not report hidden rows that its answer does not need.
        _ when Reader is not null => true,
        NameKind.Connect => MayRead(root.Catalog.EndpointsOf(service))
            && (!MeshView.HasTerminatingGateways(root) || MayRead(root.Catalog.Service(service))),
        NameKind.Ingress => MayRead(root.Catalog.EndpointsOf(service)),
        _ => true,
    };

    /// <summary>The caller with a token; null if the token is unknown, or has become <see cref="WantedToken"/>.</summary>
    public Caller? CallerOf(string secret, ICallerResolver callers)
    {
        if (_tokens?.Find(secret) is { } awaited)
            return awaited.Caller;
        // An attempt must not wait, so its wait is cancelled from the start.
        ValueTask<Caller> resolving = callers.ResolveAsync(secret, new CancellationToken(canceled: true));
        if (resolving.IsCompletedSuccessfully)
            return resolving.Result;
        if (resolving.AsTask().Exception?.InnerException is not UnknownTokenException)
            WantedToken = secret;
        return null;
    }

    /// <summary>The root as a caller other than the DNS token may read it.</summary>
    public StateRoot VisibleTo(Authorizer rights) => _complete.VisibleTo(ForReader(rights));

    /// <summary>Sets the client address. It has 4 or 16 bytes, of which the last may be missing; other lengths mean unknown.</summary>
    public void SetAddress(ReadOnlySpan<byte> address, int length)
    {
        _addressLength = length;
        _address.AsSpan(0, 16).Clear();
        address[..Math.Min(address.Length, _address.Length)].CopyTo(_address);
    }

    private Authorizer ForReader(Authorizer rights) => Reader is null ? rights : rights.And(Reader);
}

/// <summary>A question to look up: that of the client, or a host name from an answer. Reused.</summary>
public sealed class Question
{
    private readonly byte[] _name = new byte[DnsLimits.NameBytes];
    private readonly byte[] _lowerName = new byte[DnsLimits.NameBytes];
    private int _length;
    private QueryName _parts;

    /// <summary>The name as written, in wire format.</summary>
    public ReadOnlySpan<byte> Name => _name.AsSpan(0, _length);

    /// <summary>The name in lower case, in wire format.</summary>
    public ReadOnlySpan<byte> LowerName => _lowerName.AsSpan(0, _length);

    /// <summary>The parsed name.</summary>
    public ref readonly QueryName Parts => ref _parts;

    /// <summary>Type of the question.</summary>
    public RecordType Type { get; private set; }

    /// <summary>Owner of the answers; null for the client's question.</summary>
    public WireName? Owner { get; private set; }

    /// <summary>Owner for answers with the left part in lower case and the domain as sent.</summary>
    public WireName? LowerOwner
    {
        get
        {
            ReadOnlySpan<byte> lowerLeft = LowerName[..Parts.DomainOffset];
            return Owner is not null || Name[..Parts.DomainOffset].SequenceEqual(lowerLeft) ? Owner : WireName.UnderAskedDomain(lowerLeft);
        }
    }

    /// <summary>Sets the question.</summary>
    public void Set(ReadOnlySpan<byte> name, RecordType type, WireName? owner, DnsZone zone)
    {
        name.CopyTo(_name);
        _length = name.Length;
        NameText.ToLower(name, _lowerName);
        Type = type;
        Owner = owner;
        _parts = QueryNameParser.Parse(LowerName, type, zone);
    }

    /// <summary>Returns labels as lower-case text; see <see cref="NameText.Write"/>.</summary>
    public ReadOnlySpan<char> Text(LabelRun run, Span<char> buffer) => run.IsEmpty ? [] : buffer[..NameText.Write(LowerName, run, buffer)];

    /// <summary>The peer in the name; empty if there is none.</summary>
    public string PeerName() => Text(Parts.Peer, stackalloc char[DnsLimits.NameChars]).ToString();

    /// <summary>True unless the name contains another datacenter.</summary>
    public bool IsLocal(DnsZone zone) => Parts.Datacenter.IsEmpty || NamesDatacenter(zone.Datacenter);

    private bool NamesDatacenter(string name) => Text(Parts.Datacenter, stackalloc char[DnsLimits.NameChars]).SequenceEqual(name);
}
