using System.Diagnostics.CodeAnalysis;
using System.IO.Pipelines;
using System.Net;
using System.Text;
using Praetor.Api.Http.Fairness;
using Praetor.Api.Http.Forwarding;
using Praetor.Api.Http.Pipeline;
using Praetor.Core;
using Praetor.Core.Acl;
using Praetor.Core.State;
using Praetor.Transport.Http1;

namespace Praetor.Api.Http;

/// <summary>
/// One request and its answer. The object serves another client next, so a handler must not keep it or any of its memory after it
/// has ended. Answer exactly once. Not thread-safe.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The end of each request releases its buffers.")]
public sealed partial class ApiRequest
{
    private const int KeptTailBytes = 4096;

    /// <summary>The time of <see cref="LimitTransfer"/>.</summary>
    internal static readonly TimeSpan TransferLimit = TimeSpan.FromMinutes(5);

    private IExchange _exchange = null!;
    private ReadOnlyMemory<char> _target;
    private byte[] _tail = [];
    private int _tailLength;
    private string? _path;
    private string? _tailText;
    private IReadState? _state;

    /// <summary>Creates the object. <see cref="Begin"/> follows.</summary>
    internal ApiRequest(ApiServices services)
    {
        Services = services;
        Body = new ApiBody(this);
        Claims = new RequestClaims(this);
    }

    /// <summary>Reads the whole body.</summary>
    public ApiBody Body { get; }

    /// <summary>The request body, for a handler that passes it on in pieces. Nothing is read ahead beyond one buffer.</summary>
    public PipeReader BodyReader => _exchange.Body;

    /// <summary>The memory that the request holds.</summary>
    internal RequestClaims Claims { get; }

    /// <summary>Its transport.</summary>
    internal IExchange Exchange => _exchange;

    /// <summary>Services for endpoints.</summary>
    public ApiServices Services { get; internal set; }

    /// <summary>HTTP settings.</summary>
    public HttpOptions Options => Services.Options;

    /// <summary>Method as sent.</summary>
    public string Method { get; private set; } = "";

    /// <summary>Target as sent: the still-encoded path with the query.</summary>
    public string RawTarget => _target.ToString();

    /// <summary>The same without an allocation.</summary>
    internal ReadOnlySpan<char> TargetChars => _target.Span;

    /// <summary>Still-encoded path.</summary>
    public ReadOnlySpan<char> EncodedPath => TargetChars[..PathLength];

    /// <summary>Decoded path.</summary>
    public string Path => _path ??= DecodeText(EncodedPath);

    /// <summary>Decoded path after the prefix of the route, as text.</summary>
    public string Tail => _tailText ??= Encoding.UTF8.GetString(TailBytes);

    /// <summary>Decoded path after the prefix of the route, as bytes.</summary>
    public ReadOnlySpan<byte> TailBytes => _tail.AsSpan(0, _tailLength);

    /// <summary>Parameters of the query string.</summary>
    public QueryParameters Query { get; } = new();

    /// <summary>
    /// Cancelled when the client of a read disconnects. Writes are always completed, because many clients do not wait for their answer. The first use allocates: use it only before
    /// waiting.
    /// </summary>
    public CancellationToken Aborted => Method is "GET" or "HEAD" ? ClientGone : default;

    /// <summary>Cancelled when the client disconnects, for reads and writes.</summary>
    internal CancellationToken ClientGone => _exchange.ClientGone;

    /// <summary>Content-Length as sent; null without one (no body, or a chunked one).</summary>
    public long? ContentLength => _exchange.ContentLength;

    /// <summary>Address of the client; null on a Unix socket.</summary>
    public IPAddress? RemoteAddress => _exchange.Client?.Address;

    /// <summary>Node name of the agent that received the request: this one, or a client agent that forwarded it.</summary>
    public string AgentNode => _exchange.Agent?.Node ?? Options.NodeName;

    /// <summary>True if another agent has forwarded the request.</summary>
    internal bool IsForwarded => _exchange.Agent is not null;

    /// <summary>What the request costs, and whom.</summary>
    internal RequestBill Bill { get; } = new();

    internal int PathLength { get; private set; }

    internal HeaderList RequestHeaders { get; private set; } = null!;

    /// <summary>The host that the request names. That of an absolute target overrides the header.</summary>
    internal string Host => AuthorityOf(_exchange.Target.Span) is { } authority
        ? _exchange.Target.Span[authority].ToString()
        : _exchange.Host ?? "";

    /// <summary>First value of a request header; empty if there is none.</summary>
    public string Header(string name) => RequestHeaders.First(name) ?? "";

    /// <summary>The caller and its rights. A request has none until its route has resolved its token.</summary>
    public Caller Caller { get; internal set; } = Caller.None;

    /// <summary>The token of the request, or the agent's default; empty for none. Secret.</summary>
    internal string Token => RequestToken.Of(this) is { Length: > 0 } own ? own : Services.DefaultToken();

    /// <summary>True if the caller has a right. Otherwise returns the refusal (acl 4).</summary>
    public bool May(AclRight right, out Refusal refusal)
    {
        refusal = Caller.Authorizer.Allows(right) ? default : Lacks(right);
        return refusal.Text is null;
    }

    /// <summary>The refusal of a caller that lacks a right (acl 4).</summary>
    internal Refusal Lacks(AclRight right) => new(403, right.Denial(Caller.AccessorId), right);

    /// <summary>The state that reads are answered from: the server's, unless a client agent has set one of its views.</summary>
    [AllowNull]
    internal IReadState State { get => _state ?? Services.State; set => _state = value; }

    /// <summary>Returns a state that is as new as the client wants.</summary>
    internal ValueTask<StateRoot> ReadStateAsync() => ConfirmedAfter(State.ReadAsync(ReadOptions.Consistency, Aborted));

    /// <summary>True if the caller's rights may change during this request. Not in a view, which ends when they do.</summary>
    internal bool HasChangingRights => _state is null && !ReferenceEquals(Caller.Authorizer, Authorizer.Everything);

    /// <summary>Resolves the token again. Every read calls it between a wait and its answer (acl 7).</summary>
    /// <exception cref="UnknownTokenException">The token has ended.</exception>
    /// <exception cref="RightsChangedException">The read is answered anew, with the present rights.</exception>
    internal async ValueTask ConfirmCallerAsync()
    {
        if (HasChangingRights && await HasOtherRulesAsync().ConfigureAwait(false))
            throw new RightsChangedException();
    }

    /// <summary>True if the token now has other rules than <see cref="Caller"/>.</summary>
    /// <exception cref="UnknownTokenException">The token has ended.</exception>
    internal async ValueTask<bool> HasOtherRulesAsync() => Services.Callers is { } callers
        && !(await callers.ResolveAsync(Token, CancellationToken.None).ConfigureAwait(false)).Authorizer.HasSameRules(Caller.Authorizer);

    /// <summary>Adds <see cref="ConfirmCallerAsync"/> to a read of the state that has to wait. A stream does that for each event.</summary>
    internal ValueTask<StateRoot> ConfirmedAfter(ValueTask<StateRoot> reading) =>
        reading.IsCompleted || !HasChangingRights || HasResponseStarted ? reading : ConfirmAfterAsync(reading);

    /// <summary>Refuses the request if its caller lacks a right (acl 4).</summary>
    /// <exception cref="PermissionDeniedException">Answered with 403.</exception>
    public void Require(AclRight right) => Caller.RefuseIfMissing(Caller.Authorizer.Missing(right));

    /// <summary>Returns the rows that the caller may read. Sets a header if others were left out (acl 7).</summary>
    public IReadOnlyList<T> Visible<T>(IEnumerable<T> rows, Func<Authorizer, T, bool> mayRead)
    {
        T[] all = [.. rows];
        T[] visible = Array.FindAll(all, row => mayRead(Caller.Authorizer, row));
        if (visible.Length < all.Length)
            SetFilteredHeader();
        return visible;
    }

    /// <summary>Checks the caller's rights and encodes a command for the log. Endpoints use this for all writes.</summary>
    /// <param name="command">The command.</param>
    /// <param name="tailLength">Expected length of the bytes that the caller appends.</param>
    /// <exception cref="PermissionDeniedException">The caller lacks a right; answered with 403.</exception>
    public CommandBuffer Authorized<T>(T command, int tailLength = 0) where T : IClientCommand<T>, allows ref struct
    {
        StateRoot root = Services.Runtime.Root;
        Authorizer rights = Caller.Authorizer;
        if (!ReferenceEquals(rights, Authorizer.Everything))
            Caller.RefuseIfMissing(command.MissingRight(rights, root));
        return Claims.TakeFor(command.EncodeFor(Caller.AccessorId, tailLength));
    }

    /// <summary>Writes a command to the log. If the state refuses it, answers 500 with the reason and returns null.</summary>
    /// <param name="command">The command, from <see cref="Authorized"/>.</param>
    /// <param name="errorPrefix">Start of the error text.</param>
    public async ValueTask<CommandResult?> ApplyAsync(CommandBuffer command, string errorPrefix = "")
    {
        CommandResult result = await Services.Runtime.ProposeAsync(command, CancellationToken.None).ConfigureAwait(false);
        if (result.Outcome != CommandOutcome.Refused)
            return result;
        await RespondErrorAsync(500, errorPrefix + result.Refusal).ConfigureAwait(false);
        return null;
    }

    /// <summary>The common parameters of reads, for routes that have them.</summary>
    public QueryOptions ReadOptions { get; internal set; }

    /// <summary>The answer shows no lower index. <see cref="QueryWait"/> decides it.</summary>
    internal long LeastIndex { get; set; } = 1;

    /// <summary>The wait that a repetition of this request goes on with; usually null.</summary>
    internal InterruptedWait? Interrupted { get; set; }

    /// <summary>How often its wait was interrupted. Each repetition keeps some memory until the request ends.</summary>
    internal byte Interruptions { get; set; }

    /// <summary>True if the request may be sent to a second server although the first may have run it.</summary>
    internal bool MayRepeat => Rules.MayRepeat(this);

    /// <summary>The rules of the route.</summary>
    internal RouteRules Rules { get; set; } = RouteRules.None;

    /// <summary>True if the datacenter is this one. Otherwise returns the refusal (http-core 1.6).</summary>
    public bool TryReachDatacenter(string datacenter, out Refusal refusal)
    {
        bool own = datacenter.Length == 0 || datacenter == Options.Datacenter;
        refusal = own ? default : new Refusal(500, RequestFailure.NoPath);
        return own;
    }

    /// <summary>Null unless a part of this process has sent the request.</summary>
    internal OwnCall? Own => (_exchange as ForwardedCall)?.Own;

    /// <summary>Ends the request's connection in five minutes, unless the result is disposed. A large transfer holds a place that others need (http-core 5.4).</summary>
    internal ITimer LimitTransfer() => _exchange.AbortAfter(TransferLimit, Services.Time);

    /// <summary>Call it before a large value is added to the answer.</summary>
    /// <exception cref="StreamNeededException">The agent that forwarded this read will repeat it as a stream.</exception>
    internal void ExpectLargeAnswer()
    {
        if (_exchange.Agent is { MayRepeatAsStream: true })
            throw new StreamNeededException();
    }

    /// <summary>The same for an answer that has reached this length, if the agent that forwarded it holds none so long.</summary>
    internal void ExpectAnswerOf(long bytes)
    {
        if (bytes > _exchange.Agent?.WholeBytes)
            ExpectLargeAnswer();
    }

    /// <summary>Returns a request with the same method and another target. It can be parsed, but not answered.</summary>
    internal ApiRequest WithTarget(string target)
    {
        var other = new ApiRequest(Services);
        other.Begin(_exchange);
        other.SetTarget(target.AsMemory());
        return other;
    }

    /// <summary>Starts the next request.</summary>
    internal void Begin(IExchange exchange)
    {
        (_exchange, Method, RequestHeaders) = (exchange, exchange.Method, exchange.Headers);
        ReadOnlyMemory<char> target = exchange.Target;
        SetTarget(target.Span is ['/', ..] ? target : OriginForm(target));
        Answer.Clear();
        (_tailLength, _path, _tailText) = (0, null, null);
        Rules = RouteRules.None;
        ReadOptions = default;
        IsWait = false;
        Streaming = Streaming.None;
        LeastIndex = 1;
        Interrupted = null;
        Interruptions = 0;
    }

    /// <summary>Ends a blocking query that has no answer yet, and starts it anew as a plain read.</summary>
    internal void BeginAgainWithoutWait()
    {
        IExchange exchange = _exchange;
        End();
        Begin(exchange);
        TryParseQuery();
        RemoveParameter("index");
        RemoveParameter("hash");
    }

    /// <summary>Releases the buffers and the rights of this request, because the object may be unused for hours.</summary>
    internal void End()
    {
        EndMeasuring();
        if (Services.Fairness is { } gate)
            Bill.Close(this, gate.Clients);
        _exchange = null!;
        _output = null;
        _state = null;
        _target = default;
        Body.Release();
        Claims.Release();
        Caller = Caller.None;
        Query.Clear();
        ReleaseBuffers();
        if (_tail.Length > KeptTailBytes)
            _tail = [];
    }

    /// <summary>
    /// Releases the buffers and the parsed query for a long wait. Call it before anything is rendered. <see cref="Query"/> is empty
    /// until the result is disposed.
    /// </summary>
    internal Parked Park()
    {
        ReleaseBuffers();
        (_json, _rendering, _compressed) = (null, null, null);
        Answer.Trim();
        Query.Release();
        _exchange.Trim();
        return new Parked(this);
    }

    /// <summary>Parses the query string; false if it does not parse.</summary>
    internal bool TryParseQuery() => Query.TryParse(_target[Math.Min(PathLength + 1, _target.Length)..]);

    /// <summary>Adds a parameter to the query. Name and value need no escapes.</summary>
    internal void AddParameter(string name, string value)
    {
        SetTarget($"{TargetChars}{(PathLength == _target.Length ? '?' : '&')}{name}={value}".AsMemory());
        TryParseQuery();
    }

    /// <summary>Removes a parameter from the query.</summary>
    internal void RemoveParameter(string name)
    {
        SetTarget($"{EncodedPath}?{Query.Without(name)}".AsMemory());
        TryParseQuery();
    }

    /// <summary>Replaces what follows the prefix of the route.</summary>
    internal void ReplaceTail(string prefix, string encoded)
    {
        SetTarget(string.Concat(prefix, encoded, TargetChars[PathLength..]).AsMemory());
        (_path, _tailText) = (null, null);
        TryDecodeTail(prefix.Length);
        TryParseQuery();
    }

    /// <summary>Decodes the rest of the path; false if an escape is broken.</summary>
    internal bool TryDecodeTail(int start)
    {
        ReadOnlySpan<char> encoded = EncodedPath[start..];
        if (_tail.Length < encoded.Length)
            _tail = new byte[(encoded.Length + 15) & ~15];
        return PercentCoding.TryDecode(encoded, _tail, plusIsSpace: false, out _tailLength);
    }

    private async ValueTask<StateRoot> ConfirmAfterAsync(ValueTask<StateRoot> reading)
    {
        StateRoot root = await reading.ConfigureAwait(false);
        await ConfirmCallerAsync().ConfigureAwait(false);
        return root;
    }

    private void SetTarget(ReadOnlyMemory<char> target)
    {
        _target = target;
        PathLength = target.Span.IndexOf('?') is >= 0 and int query ? query : target.Length;
    }

    /// <summary>"http://host/path" (absolute form, as proxies send it) becomes "/path".</summary>
    private static ReadOnlyMemory<char> OriginForm(ReadOnlyMemory<char> target)
    {
        if (AuthorityOf(target.Span) is not { } authority)
            return target;
        target = target[authority.End..];
        return target.Span.StartsWith('/') ? target : string.Concat("/", target.Span).AsMemory();
    }

    /// <summary>Null unless the target has the absolute form.</summary>
    private static Range? AuthorityOf(ReadOnlySpan<char> target)
    {
        if (target.StartsWith('/') || target.IndexOf("://") + "://".Length is not (> 2 and int start))
            return null;
        return start..(target[start..].IndexOfAny('/', '?') is >= 0 and int length ? start + length : target.Length);
    }

    private static string DecodeText(ReadOnlySpan<char> encoded)
    {
        if (!encoded.Contains('%'))
            return encoded.ToString();
        byte[] bytes = new byte[encoded.Length];
        PercentCoding.TryDecode(encoded, bytes, plusIsSpace: false, out int length);
        return Encoding.UTF8.GetString(bytes, 0, length);
    }

    /// <summary>Parses the query again at the end of a wait (<see cref="Park"/>).</summary>
    internal readonly struct Parked(ApiRequest? request) : IDisposable
    {
        public void Dispose() => request?.TryParseQuery();
    }
}
