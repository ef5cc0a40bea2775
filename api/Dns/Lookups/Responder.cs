using Microsoft.Extensions.Logging;
using Praetor.Api.Dns.Answers;
using Praetor.Api.Dns.Draws;
using Praetor.Api.Dns.Names;
using Praetor.Api.Dns.Wire;
using Praetor.Core;
using Praetor.Core.Acl;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.PreparedQueries;
using Praetor.Core.Views;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Consensus;

namespace Praetor.Api.Dns.Lookups;

/// <summary>
/// Answers one request. Requests and replies are bytes. It owns the buffers, and keeps no state between two requests. One per answering
/// loop; not thread-safe.
/// </summary>
public sealed class Responder
{
    /// <summary>Result of <see cref="Answer"/>: forward the request to a recursor.</summary>
    public const int Recurse = -1;

    /// <summary>Result of <see cref="Answer"/>: resolve <see cref="WantedHosts"/> first.</summary>
    public const int NeedsHosts = -2;

    /// <summary>Result of <see cref="Answer"/>: get a state from the leader first.</summary>
    public const int NeedsFresh = -3;

    /// <summary>Result of <see cref="Answer"/>: ask <see cref="WantedDatacenter"/>.</summary>
    public const int AskDatacenter = -4;

    /// <summary>Result of <see cref="Answer"/>: run <see cref="WantedQuery"/> in other datacenters first.</summary>
    public const int NeedsFailover = -5;

    /// <summary>Result of <see cref="Answer"/>: the answer needs more than <see cref="ResolvedInputs.View"/>.</summary>
    public const int NeedsServer = -6;

    /// <summary>Result of <see cref="Answer"/>: resolve <see cref="WantedToken"/> first.</summary>
    public const int NeedsToken = -7;

    /// <summary>Result of <see cref="Answer"/>: ask again off the loop, without <see cref="ResolvedInputs.IsInHurry"/>.</summary>
    public const int NeedsBuild = -8;

    /// <summary>The same for a service that is too large to keep, whose roster each question walks.</summary>
    public const int NeedsWalk = -9;

    /// <summary>Result of <see cref="Answer"/>: ask <see cref="DnsState.StandIn"/>.</summary>
    public const int AskStandIn = -10;

    /// <summary>Answers from an older state count as stale in the metrics (dns 10).</summary>
    private static readonly TimeSpan s_staleAge = TimeSpan.FromSeconds(5);

    private static readonly Authorizer s_noRights = new([], allowsByDefault: false);

    private readonly DnsBackend _backend;
    private readonly ReplyEncoder _encoder = new();
    private readonly Reply _reply = new();
    private readonly Question _question = new();
    private readonly CatalogLookup _catalog;
    private readonly AuthorityLookup _authority;
    private readonly ReverseLookup _reverse;
    private LookupScope? _scope;
    private int _missing;
    private bool _isLastKnown;

    /// <summary>Creates a responder.</summary>
    /// <param name="backend">State and options.</param>
    /// <param name="seed">Seed for the order of answers.</param>
    public Responder(DnsBackend backend, ulong seed)
    {
        _backend = backend;
        var chooser = new Chooser(new Shuffler(seed));
        _catalog = new CatalogLookup(backend, chooser);
        _authority = new AuthorityLookup(_catalog.Hosts, chooser, backend.Time, backend.Logger);
        _reverse = new ReverseLookup(backend.Zone);
    }

    /// <summary>Hosts that the last answer needed: wire format, lower case.</summary>
    public IReadOnlyList<byte[]> WantedHosts => _scope?.Wanted ?? [];

    /// <summary>What a person learns about the last answer; null for a DNS client.</summary>
    public AnswerNotes? Notes { get; private set; }

    /// <summary>The other datacenter that the last question named.</summary>
    public string WantedDatacenter
    {
        get
        {
            Span<char> buffer = stackalloc char[DnsLimits.NameChars];
            return _question.Text(_question.Parts.Datacenter, buffer).ToString();
        }
    }

    /// <summary>The prepared query that found nothing here.</summary>
    public PreparedQuery? WantedQuery => _scope?.FailedQuery;

    /// <summary>The token that the last answer would have had to wait for. Secret.</summary>
    internal string? WantedToken => _scope?.WantedToken;

    /// <summary>Zone and type of the last question.</summary>
    internal (ZoneKind Zone, RecordType Type) Asked => (_question.Parts.Zone, _question.Type);

    /// <summary>The service or node that the last question asks for, in any datacenter; null if it asks for anything else.</summary>
    internal ViewTopic? AskedTopic =>
        _question is { Parts: { Zone: ZoneKind.Catalog, Kind: NameKind.Service or NameKind.Node, Peer.IsEmpty: true } }
        && _question.Type != RecordType.Axfr && !IsAboutDomain
        && ParentName.Parse(_question.LowerName, _question.Parts) is null && AskedName is { Length: > 0 } name
            ? ViewTopic.Named(_question.Parts.Kind == NameKind.Node ? ViewKind.Node : ViewKind.Service, name)
            : null;

    /// <summary>The other datacenter that the last question names; empty for this one.</summary>
    internal string AskedDatacenter => _question.IsLocal(_backend.Zone) ? "" : WantedDatacenter;

    private string AskedName => _question.Text(_question.Parts.Subject, stackalloc char[DnsLimits.NameChars]).ToString();

    /// <summary>Answers a packet. An exception is logged and becomes SERVFAIL.</summary>
    /// <param name="packet">The request; any bytes.</param>
    /// <param name="asker">The client; its transport determines the size rules.</param>
    /// <param name="reply">Receives the reply. At least <see cref="DnsLimits.MessageBytes"/> long; must not overlap the packet.</param>
    /// <param name="gathered">Inputs that an earlier attempt needed.</param>
    /// <returns>Length of the reply; 0 to send none; or a negative constant of this class, which names what is missing.</returns>
    public int Answer(ReadOnlySpan<byte> packet, in DnsClientInfo asker, Span<byte> reply, ResolvedInputs gathered = default)
    {
        AnswerSettings settings = _backend.Settings;
        if (TryAnswerWithoutState(packet, asker.Transport, settings, reply, out DnsRequest request, out int early))
            return early;

        // A client agent counts its queries itself, since one may take several attempts.
        long begun = gathered.View is null ? _backend.Meters?.Begin() ?? 0 : 0;
        _missing = 0;
        _isLastKnown = false;
        _scope?.FailedQuery = null;
        _scope?.WantedToken = null;
        _scope?.NeedsBuild = false;
        try
        {
            using NoStateWait noWait = NoStateWait.Begin();
            Fill(request, asker, settings, gathered);
        }
#pragma warning disable CA1031 // A packet must never stop the loop. The exception is logged and reported to the client.
        catch (Exception fault)
#pragma warning restore CA1031
        {
            if (fault is not Runtime.NoLeaderException)
                DnsLog.AnswerFailed(_backend.Logger, fault);
            _reply.Fail(ResponseCode.ServerFailure);
        }
        _scope?.End();
        if (WantedToken is not null)
            return NeedsToken;
        if (_scope is { NeedsBuild: true })
            return _scope.IsTooLarge ? NeedsWalk : NeedsBuild;
        if (_missing != 0)
            return _missing;
        if (_scope?.FailedQuery is not null)
            return NeedsFailover;
        if (gathered.Hosts is null && _scope is { Wanted.Count: > 0 })
            return NeedsHosts;
        int length = _encoder.Encode(_reply, request, _question.Parts, _backend.Zone, settings.Options, asker.Transport, reply);
        if (_isLastKnown && _reply.Code == ResponseCode.NoError)
            _backend.MarkLastKnown(reply[..length], request.Question.Length, "leader", _backend.State.SinceLeader());
        if (gathered.View?.LastKnownAge is { } age && _reply.Code == ResponseCode.NoError)
            _backend.MarkLastKnown(reply[..length], request.Question.Length, "server", age);
        if (_encoder.Kept < _reply.Answers.Count && _backend.Logger.IsEnabled(LogLevel.Debug))
            DnsLog.Truncated(_backend.Logger, asker.Transport.ToString(), NameText.ToText(request.Name), _encoder.Kept, _reply.Answers.Count, length);
        _backend.Meters?.Answered(begun, _question.Parts.Zone, request.Type);
        return length;
    }

    /// <summary>Answers packets that need no state: those without a valid question, and names outside the served domains.</summary>
    /// <param name="packet">The request; any bytes.</param>
    /// <param name="transport">Transport of the request.</param>
    /// <param name="reply">Receives the reply. At least <see cref="DnsLimits.MessageBytes"/> long.</param>
    /// <param name="length">The result, as in <see cref="Answer"/>.</param>
    /// <returns>False if the answer needs state.</returns>
    public bool TryAnswerWithoutState(ReadOnlySpan<byte> packet, DnsTransport transport, Span<byte> reply, out int length) =>
        TryAnswerWithoutState(packet, transport, _backend.Settings, reply, out _, out length);

    /// <summary>Writes SERVFAIL, because no server could be reached.</summary>
    /// <param name="packet">The request.</param>
    /// <param name="transport">Transport of the request.</param>
    /// <param name="reply">Receives the reply. At least <see cref="DnsLimits.MessageBytes"/> long.</param>
    /// <returns>Length of the reply, or <see cref="Recurse"/> for a reverse lookup. An error there counts as "not found", so recursors are
    /// tried (dns 8).</returns>
    public int Fail(ReadOnlySpan<byte> packet, DnsTransport transport, Span<byte> reply)
    {
        if (TryAnswerWithoutState(packet, transport, _backend.Settings, reply, out DnsRequest request, out int early))
            return early != Recurse ? early : FailRecursion(packet, transport, reply);
        if (_question.Parts.Zone == ZoneKind.Reverse && _backend.Settings.Options.Recurses)
            return Recurse;
        _reply.Fail(ResponseCode.ServerFailure);
        return _encoder.Encode(_reply, request, _question.Parts, _backend.Zone, _backend.Settings.Options, transport, reply);
    }

    /// <summary>Writes SERVFAIL, because no recursor answered (dns 9).</summary>
    /// <param name="packet">The request.</param>
    /// <param name="transport">Transport of the request.</param>
    /// <param name="reply">Receives the reply. At least <see cref="DnsLimits.MessageBytes"/> long.</param>
    /// <returns>Length of the reply.</returns>
    public int FailRecursion(ReadOnlySpan<byte> packet, DnsTransport transport, Span<byte> reply)
    {
        if (DnsRequestParser.Parse(packet, out DnsRequest request) != RequestVerdict.Question)
            return 0;
        _question.Set(request.Name, request.Type, null, _backend.Zone);
        _reply.Clear();
        _reply.Code = ResponseCode.ServerFailure;
        _reply.IsAuthoritative = false;
        return _encoder.Encode(_reply, request, _question.Parts, _backend.Zone, _backend.Settings.Options, transport, reply);
    }

    private bool TryAnswerWithoutState(ReadOnlySpan<byte> packet, DnsTransport transport, AnswerSettings settings, Span<byte> reply, out DnsRequest request, out int length)
    {
        Notes = null;
        RequestVerdict verdict = DnsRequestParser.Parse(packet, out request);
        if (verdict is not (RequestVerdict.Question or RequestVerdict.BadVersion))
        {
            length = verdict switch
            {
                RequestVerdict.NotImplemented => ReplyEncoder.WriteHeaderOnly(request, ResponseCode.NotImplemented, reply),
                RequestVerdict.Malformed => ReplyEncoder.WriteHeaderOnly(request, ResponseCode.FormatError, reply),
                RequestVerdict.Empty => ReplyEncoder.WriteHeaderOnly(request, ResponseCode.Refused, reply),
                _ => 0,
            };
            return true;
        }

        _reply.Clear();
        _question.Set(request.Name, request.Type, null, _backend.Zone);
        if (verdict == RequestVerdict.BadVersion)
        {
            // The code of this reply is in its OPT record.
            _reply.IsAuthoritative = false;
            length = _encoder.Encode(_reply, request, _question.Parts, _backend.Zone, settings.Options, transport, reply);
            return true;
        }

        bool isElsewhere = _question.Parts.Zone == ZoneKind.Elsewhere;
        // The DS record of a served domain belongs to its parent zone (dns 1).
        if (settings.Options.Recurses && (isElsewhere || (request.Type == RecordType.Ds && IsApex)))
        {
            length = Recurse;
            return true;
        }

        length = 0;
        if (!isElsewhere)
            return false;
        _reply.Code = ResponseCode.Refused;
        _reply.IsAuthoritative = false;
        length = _encoder.Encode(_reply, request, _question.Parts, _backend.Zone, settings.Options, transport, reply);
        return true;
    }

    private void Fill(in DnsRequest request, in DnsClientInfo asker, AnswerSettings settings, in ResolvedInputs gathered)
    {
        if (_question.Parts.Zone == ZoneKind.Catalog && request.Type == RecordType.Axfr)
        {
            _reply.Code = ResponseCode.NotImplemented;
            return;
        }

        if (_backend.State.Others is { } others && !IsAboutDomain && !_question.IsLocal(_backend.Zone) && others.Knows(WantedDatacenter))
        {
            _missing = AskDatacenter;
            return;
        }

        LookupScope scope = PrepareScope(settings, request.Edns, asker, gathered);
        scope.Trimming = Trimming.For(asker.Transport, request, settings.Options.UdpAnswerLimit);
        if (gathered.View is { } view)
        {
            FillFromView(scope, view);
            return;
        }

        bool needsState = _question.Parts is not { Zone: ZoneKind.Catalog, Kind: NameKind.Invalid or NameKind.Address };
        if (needsState && _backend.State.StandIn is { IsNeeded: true } && !gathered.IsStandInSilent)
        {
            _missing = AskStandIn;
            return;
        }

        if ((needsState || IsAboutDomain) && _backend.State.HasNoState())
        {
            _reply.Fail(ResponseCode.ServerFailure);
            return;
        }

        if (needsState && gathered.Fresh is null && MustAskLeader(settings) && !TryUseLastKnown(scope, gathered.IsLeaderSilent))
            return;

        if (needsState || IsAboutDomain)
        {
            if (RightsOf(asker) is not { } rights)
            {
                _reply.Fail(ResponseCode.ServerFailure);
                Notes = scope.Reader is null ? null : AnswerNotes.None with { HasHidden = true };
                return;
            }

            scope.See(gathered.Fresh ?? _backend.State.Root, rights);
        }

        if (_question.Parts.Zone == ZoneKind.Reverse)
            FillReverse(scope);
        else if (IsAboutDomain)
            FillAuthority(scope);
        else
            FillCatalog(scope, asker);
        if (scope is { Reader: not null, NeedsBuild: false } && (needsState || IsAboutDomain))
            Notes = CatalogLookup.Explain(scope, _question);
    }

    private bool IsApex => _question.Parts is { Zone: ZoneKind.Catalog, DomainOffset: 0 };

    /// <summary>Only the domain itself has NS and SOA records.</summary>
    private bool IsAboutDomain => _question.Type is RecordType.Ns or RecordType.Soa && IsApex;

    /// <summary>Rights of the DNS token; null if the token is unknown. For reverse lookups and the domain itself it then has no rights (dns 12).</summary>
    private Authorizer? RightsOf(in DnsClientInfo asker)
    {
        if (_backend.State.Callers is not { } callers)
            return Authorizer.Everything;
        Caller? caller = _scope!.CallerOf(asker.Token ?? _backend.Token(), callers);
        // Without its rights a name would seem not to exist, and resolvers would keep that answer.
        if (caller is not null && !RemoteCallers.IsDeniedForNow(caller))
            return caller.Authorizer;
        if (WantedToken is not null)
            return null;
        if (caller is null && _backend.LogPace.MayWrite(0, Environment.TickCount64, out long leftOut))
            DnsLog.UnknownToken(_backend.Logger, LogPace.More(leftOut));
        return IsAboutDomain || _question.Parts.Zone == ZoneKind.Reverse ? s_noRights : null;
    }

    private Authorizer? ReaderOf(in DnsClientInfo asker) =>
        asker.Reader is null ? null
        : _backend.State.Callers is not { } callers ? Authorizer.Everything
        : _scope!.CallerOf(asker.Reader, callers)?.Authorizer ?? s_noRights;

    /// <summary>True if the local state answers in place of the leader's (dns 10.1). Otherwise the leader must be asked, or the query has failed.</summary>
    private bool TryUseLastKnown(LookupScope scope, bool isLeaderSilent)
    {
        if (_backend.State.KnowsLeader && !isLeaderSilent)
            _missing = NeedsFresh;
        else if (_backend.MayUseLastKnown)
            _isLastKnown = true;
        else
            FillWithoutLeader(scope);
        return _isLastKnown;
    }

    /// <summary>Answers without waiting, because there is no leader. A reverse lookup then counts as "not found" (dns 8).</summary>
    private void FillWithoutLeader(LookupScope scope)
    {
        _missing = _question.Parts.Zone == ZoneKind.Reverse && scope.Settings.Options.Recurses ? Recurse : 0;
        _reply.Fail(ResponseCode.ServerFailure);
    }

    private void FillCatalog(LookupScope scope, in DnsClientInfo asker)
    {
        _reply.HasSubnetScope = _question.Parts.Kind == NameKind.Query;
        LookupOutcome outcome = _catalog.Answer(scope, _question, _reply.Answers, _reply.Additional, depth: 0);
        // A name with names below it exists. NXDOMAIN would deny them all to resolvers that ask label by label (RFC 8020, RFC 9156).
        bool isAbsent = outcome == LookupOutcome.Invalid || (outcome == LookupOutcome.NotFound && IsAbsenceCertain);
        Conclude(scope, isAbsent && IsParentName(asker) ? LookupOutcome.Parent : outcome);
    }

    /// <summary>Answers a question that has an <see cref="AskedTopic"/> from the rows of that topic.</summary>
    private void FillFromView(LookupScope scope, ViewedState view)
    {
        scope.See(view);
        LookupOutcome outcome = _catalog.Answer(scope, _question, _reply.Answers, _reply.Additional, depth: 0);
        bool isAbsent = outcome == LookupOutcome.NotFound;
        if (scope.LacksRows || (isAbsent && MayBeFoundElsewhere(scope)))
            _missing = NeedsServer;
        else
            Conclude(scope, isAbsent && view.LastKnownAge is not null ? LookupOutcome.Uncertain : outcome);
    }

    /// <summary>A server also looks for a node by its id, and for a service in other datacenters.</summary>
    private bool MayBeFoundElsewhere(LookupScope scope) =>
        _question.Parts.Kind == NameKind.Node ? NodeIds.MayBePrefix(AskedName) : QueryLookup.FailsOver(scope, _question);

    /// <summary>Only a server in contact with a leader knows that a name does not exist, and a view that it feeds.</summary>
    private bool IsAbsenceCertain => !_isLastKnown && (_scope!.IsOfView || _backend.State.KnowsLeader);

    private bool IsParentName(in DnsClientInfo asker)
    {
        if (ParentName.Parse(_question.LowerName, _question.Parts) is not { } parent)
            return false;
        if (parent.Place.IsEmpty)
            return true;
        string place = _question.Text(parent.Place, stackalloc char[DnsLimits.NameChars]).ToString();
        if (parent.MayBeDatacenter && (place == _backend.Zone.Datacenter || _backend.State.Others?.Knows(place) == true))
            return true;
        if (!parent.MayBePeer || _backend.State.Root.Peerings.Find(place) is null || RightsOf(asker) is not { } rights)
            return false;
        _scope!.See(_backend.State.Root, rights);
        return _scope.Root.Viewer?.SeesImports() != false;
    }

    private void FillReverse(LookupScope scope)
    {
        _reply.IsTrimmable = false;
        LookupOutcome outcome = _reverse.Answer(scope, _question, _reply.Answers);
        if (scope.Settings.Options.Recurses && outcome != LookupOutcome.Answered)
            _missing = Recurse;
        Conclude(scope, outcome);
    }

    private void FillAuthority(LookupScope scope)
    {
        bool isSoa = _question.Type == RecordType.Soa;
        if (isSoa)
            _reply.AddSoa(_reply.Answers, _authority.Soa(scope.Settings, _question.Parts.Domain!));
        RecordList servers = isSoa ? _reply.Authority : _reply.Answers;
        _authority.AddServers(scope, _question, servers, _reply.Additional);
        Conclude(scope, LookupOutcome.Answered);
    }

    /// <summary>Sets response code and authority section by the result of the lookup (dns 3).</summary>
    private void Conclude(LookupScope scope, LookupOutcome outcome)
    {
        if (outcome == LookupOutcome.Invalid && _question.Parts.Kind == NameKind.Invalid && _question.Parts.Zone == ZoneKind.Catalog
            && _backend.Logger.IsEnabled(LogLevel.Warning))
        {
            DnsLog.InvalidName(_backend.Logger, NameText.ToText(_question.Name));
        }

        if (outcome is LookupOutcome.Denied or LookupOutcome.Uncertain)
        {
            _reply.Fail(ResponseCode.ServerFailure);
            return;
        }

        // Clients would cache a wrong negative answer for minutes.
        bool lacksVirtual = _isLastKnown && _question.Parts.Kind == NameKind.Virtual && _reply.Answers.Count + _reply.Additional.Count == 0;
        if (lacksVirtual || (outcome == LookupOutcome.NotFound && !IsAbsenceCertain))
        {
            _reply.Fail(ResponseCode.ServerFailure);
            return;
        }
        bool isNegative = outcome is LookupOutcome.Invalid or LookupOutcome.NotFound;
        if (isNegative)
            _reply.Code = ResponseCode.NameError;
        // Resolvers refuse the SOA of another zone, and only they know at which reverse zone they forward.
        if (_reply.Answers.Count == 0 && _question.Parts.Domain is { } domain)
            _reply.AddSoa(_reply.Authority, _authority.Soa(scope.Settings, domain));
    }

    /// <summary>True if the local state is too old to answer from (dns 10). Virtual addresses always need the leader's state.</summary>
    private bool MustAskLeader(AnswerSettings settings)
    {
        DnsState state = _backend.State;
        TimeSpan age = state.SinceLeader();
        bool isTooOld = age > settings.Options.MaxStale;
        // A server that has just started may know the leader before it has applied its log.
        bool isCatchingUp = !state.HasHadLeader() && state.KnowsLeader;
        if (settings.Options.AllowStale && !isTooOld && !isCatchingUp && _question.Parts.Kind != NameKind.Virtual)
        {
            if (age > s_staleAge)
                _backend.Meters?.AnsweredStale();
            _isLastKnown = age > ResponderPool.LeaderPatience && !state.KnowsLeader && settings.Options.LastKnownMaxAge > TimeSpan.Zero;
            return false;
        }

        if (state.IsFresh())
            return false;
        if (settings.Options.AllowStale && isTooOld && state.KnowsLeader)
            DnsLog.TooStale(_backend.Logger);
        return true;
    }

    private LookupScope PrepareScope(AnswerSettings settings, in EdnsRequest edns, in DnsClientInfo asker, in ResolvedInputs gathered)
    {
        _scope ??= new LookupScope { Settings = settings, Zone = _backend.Zone };
        _scope.Begin(settings, edns, asker.Address, gathered);
        _scope.Agent = asker.Agent ?? _backend.Agent;
        _scope.Reader = ReaderOf(asker);
        return _scope;
    }
}
