using System.Net;
using System.Text.Json;
using Praetor.Api.Dns;
using Praetor.Api.Dns.Answers;
using Praetor.Api.Dns.Wire;
using Praetor.Api.Http;
using Praetor.Api.Http.Pipeline;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Runtime.Datacenters;

namespace Praetor.Api.Move.Rehearsal;

/// <summary>Puts a sample of the reads that pass a front to Praetor's copy, too, and counts the results (move 3). Thread-safe.</summary>
/// <param name="copy">Asks the copy.</param>
/// <param name="dns">The copy's DNS. Optional.</param>
/// <param name="routes">Praetor's routes.</param>
/// <param name="time">Clock.</param>
internal sealed class Sampler(DatacenterCall copy, IDnsListener? dns, RouteTable routes, TimeProvider time)
{
    /// <summary>A longer answer is not compared.</summary>
    public const int MaxBytes = 1024 * 1024;

    private const int MaxQueued = 32;

    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(5);

    /// <summary>The copy never blocks, and the token travels in a header.</summary>
    private static readonly string[] s_dropped = ["index", "wait", "hash", "token", "cached", "pretty"];

    private readonly Lock _gate = new();
    private volatile Run? _run;
    private int _queued;

    /// <summary>True between <see cref="Begin"/> and <see cref="End"/>.</summary>
    public bool IsRunning => _run is not null;

    /// <summary>Completes when the samples that were taken so far are counted. They are compared one at a time.</summary>
    public Task Settled { get; private set; } = Task.CompletedTask;

    /// <summary>Starts a rehearsal, and forgets one that runs.</summary>
    /// <param name="copyIndex">Consul's index that the copy has.</param>
    /// <param name="agents">How many agents take samples.</param>
    public void Begin(long copyIndex, int agents) =>
        _run = new Run(new Pace(agents, time), new Coverage(routes)) { CopyIndex = copyIndex };

    /// <summary>Stops the rehearsal, and returns this agent's counts for <see cref="RehearsalReport"/>.</summary>
    public byte[] End() => Interlocked.Exchange(ref _run, null)?.Tally.Encode() ?? [];

    /// <summary>True if the answer to a request is to be given to <see cref="Compare"/>. That need not follow.</summary>
    public bool Wants(ApiRequest request) => _run is { } run && run.Coverage.CopiedRoute(request) is { } route
        && request.TryParseQuery() && CommonParameters.OtherDatacenterOf(request).Length == 0 && !request.Query.HasValue("peer")
        // A prepared query with a limit picks its rows at random.
        && !request.Query.Has("limit") && run.Pace.TryTake(route);

    /// <summary>Compares Consul's answer with that of the copy, in the background.</summary>
    /// <param name="request">The request. Without a token it has <see cref="ApiServices.DefaultToken"/>.</param>
    /// <param name="status">Consul's status.</param>
    /// <param name="index">Its X-Consul-Index; 0 without one.</param>
    /// <param name="body">Its body, not compressed; or its beginning, if that exceeds <see cref="MaxBytes"/>.</param>
    public void Compare(ApiRequest request, int status, long index, ReadOnlySpan<byte> body)
    {
        if (_run is not { } run || status is not (200 or 403 or 404) || run.Coverage.CopiedRoute(request) is not { } route
            || !request.TryParseQuery())
            return;
        run.Pace.Charge(route, body.Length);
        if (body.Length > MaxBytes)
            return;
        if (index > run.CopyIndex)
        {
            run.Tally.Add($"GET {route}", Outcome.Newer);
            return;
        }

        QueryParameters query = request.Query;
        // Consul writes 1 for no index. A cached answer may be older than the copy. Prepared queries have no index of their result.
        bool isDated = index > 1 && status != 403 && !query.Has("cached") && route != "/v1/query/";
        string token = RequestToken.Peek(request) is { Length: > 0 } own ? own : request.Services.DefaultToken();
        var read = new Read(route, new("GET", TargetOf(request)) { Token = token }, isDated, route == "/v1/kv/" && query.Has("raw"));
        var answer = new DatacenterAnswer(status, index, body.ToArray());
        Queue(run, $"GET {route}", limit => CompareAsync(run.Tally, read, answer, limit));
    }

    /// <summary>Counts a request that Consul has accepted, if Praetor lacks its route or a parameter.</summary>
    public void NoteStatus(ApiRequest request, int status)
    {
        if (_run is { } run && status is >= 200 and < 300)
            run.Coverage.Check(request, run.Tally);
    }

    /// <summary>Compares a sample of Consul's DNS replies with those of the copy, in the background.</summary>
    public void CompareDns(ReadOnlySpan<byte> query, ReadOnlySpan<byte> reply, DnsTransport transport, IPAddress? client)
    {
        // Only NOERROR and NXDOMAIN with authority: the others are faults, or come from a recursor.
        if (_run is not { } run || dns is null || reply.Length < DnsLimits.HeaderBytes || (reply[2] & 0x04) == 0
            || (reply[3] & 0xF) is not (0 or 3) || DnsRequestParser.Parse(query, out DnsRequest question) != RequestVerdict.Question
            || RouteOf(question) is not { } route || !run.Pace.TryTake(route))
            return;
        byte[] asked = query.ToArray(), given = reply.ToArray();
        run.Pace.Charge(route, 8 * given.Length);
        Queue(run, route, async limit =>
        {
            if (await DnsComparison.RunAsync(dns, asked, given, transport, client, limit).ConfigureAwait(false) is { } difference)
                run.Tally.Add(route, Outcome.Undated, difference);
            else
                run.Tally.Add(route, Outcome.Equal);
        });
    }

    /// <summary>Compares the child's services and checks with those that Praetor would load at the switch, and tries its proxies.</summary>
    /// <param name="dataDirectory">Consul's data directory.</param>
    /// <param name="setup">What the configuration defines.</param>
    /// <param name="consul">Asks the child.</param>
    /// <param name="token">The agent's token. Secret.</param>
    /// <param name="cancellation">Ends the comparison.</param>
    public async Task CompareFilesAsync(
        string dataDirectory, LocalSetup setup, DatacenterCall consul, string token, CancellationToken cancellation)
    {
        if (_run is not { } run)
            return;
        try
        {
            var files = new FileComparison(dataDirectory, setup, consul, token);
            foreach (LocalFinding found in await Task.Run(() => files.RunAsync(copy, cancellation), cancellation).ConfigureAwait(false))
            {
                run.Tally.Add(found.Kind, found.Outcome,
                    found.Details.Select(detail => found.Kind == ProxyTrial.Route ? GoQuote.Printable($"{found.Id}: {detail}") : detail));
            }
        }
        catch (Exception failed) when (failed is IOException or UnauthorizedAccessException or JsonException)
        {
            run.Tally.Add(FileComparison.Services, Outcome.Different, "a file cannot be read, or Consul does not list them");
        }
    }

    /// <summary>The servers' own names are not in the copy.</summary>
    private static string? RouteOf(scoped in DnsRequest question) => question.Name.IndexOf("\u0006consul\u0007service"u8) >= 0 ? null
        : question.Type switch
        {
            RecordType.A => "DNS A",
            // An old Consul answers any type of such a name with its address.
            _ when question.Name.IndexOf("\u0004addr"u8) >= 0 => null,
            RecordType.Aaaa => "DNS AAAA",
            RecordType.Srv => "DNS SRV",
            RecordType.Ns or RecordType.Soa => null,
            _ => "DNS others",
        };

    private static string TargetOf(ApiRequest request)
    {
        string[] pairs = request.TargetChars[request.PathLength..].TrimStart('?').ToString().Split('&');
        string query = string.Join('&', pairs.Where(static pair => !s_dropped.Contains(Uri.UnescapeDataString(pair.Split('=')[0]))));
        return $"{request.EncodedPath}{(query.Length > 0 ? "?" : "")}{query}";
    }

    private async Task CompareAsync(Tally tally, Read read, DatacenterAnswer consul, CancellationToken limit)
    {
        DatacenterAnswer ours = await copy(read.Request, limit).ConfigureAwait(false);
        SortedSet<string> fields = ours.Status != consul.Status ? [$"status {ours.Status} for {consul.Status}"]
            : ours.Status != 200 ? []
            : read.IsRaw ? (ours.Body.Span.SequenceEqual(consul.Body.Span) ? [] : ["the value"])
            : AnswerComparison.Between(read.Route, consul.Body.Span, ours.Body.Span);
        string route = $"GET {read.Route}";
        // If a row was written again, the index of the answer has not dated it.
        bool isDated = read.IsDated && !fields.Any(static field => field.EndsWith("ModifyIndex", StringComparison.Ordinal));
        if (fields.Count == 0)
            tally.Add(route, Outcome.Equal);
        else if (ours is { Status: 403, Failure.Kind: FailureKind.UnknownToken })
            tally.Add(route, Outcome.Newer);
        else if (ours is { Status: 429 or 503 } or { Status: 500, Failure.Kind: FailureKind.NoLeader })
            tally.Add(route, Outcome.Failed);
        else
            tally.Add(route, isDated ? Outcome.Different : Outcome.Undated, fields);
    }

    private void Queue(Run run, string route, Func<CancellationToken, Task> compare)
    {
        lock (_gate)
        {
            if (_queued >= MaxQueued)
                return;
            Interlocked.Increment(ref _queued);
            Settled = AfterAsync(Settled);
            Duties.OfProcess.Track("rehearsal", Settled);
        }

        async Task AfterAsync(Task before)
        {
            await before.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
            using var limit = time.Deadline(s_limit);
            try
            {
                if (ReferenceEquals(_run, run))
                    await compare(limit.Token).ConfigureAwait(false);
            }
            catch (Exception failed) when (failed is IOException or OperationCanceledException or TimeoutException)
            {
                run.Tally.Add(route, Outcome.Failed);
            }
            finally
            {
                Interlocked.Decrement(ref _queued);
            }
        }
    }

    private sealed record Run(Pace Pace, Coverage Coverage)
    {
        public long CopyIndex { get; init; }

        public Tally Tally { get; } = new();
    }

    private sealed record Read(string Route, DatacenterRequest Request, bool IsDated, bool IsRaw);
}
