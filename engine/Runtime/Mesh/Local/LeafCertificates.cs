using Microsoft.Extensions.Logging;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Identities;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Watches;

namespace Praetor.Runtime.Mesh.Local;

/// <summary>
/// The certificates of the services on this agent: one for each name, for all its readers (mesh 1.5). They are renewed in time, and when the root changes. Thread-safe.
/// </summary>
public sealed class LeafCertificates : IAsyncDisposable
{
    /// <summary>Maximum number of certificates. The least recently read one makes room.</summary>
    public const int MaxLeaves = 16384;

    /// <summary>Certificates that are requested at the same time.</summary>
    private const int MaxRequests = 16;

    private const int MaxTokenLength = 2048;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, ManagedLeaf> _leaves = new(StringComparer.Ordinal);
    private readonly SemaphoreSlim _turns = new(MaxRequests);
    private readonly Duties _duties;
    private readonly LogPace _pace = new(1);
    private readonly WatchedAnswers _answers;
    private readonly LeafRequests _requests;
    private readonly string _datacenter;
    private readonly RenewalTimes _times;
    private readonly TimeProvider _time;
    private readonly ILogger _log;
    private Task? _watching;

    /// <summary>Creates an empty set. It does nothing before the first read.</summary>
    /// <param name="ask">Asks the datacenter.</param>
    /// <param name="answers">Keeps the roots.</param>
    /// <param name="datacenter">Name of the datacenter.</param>
    /// <param name="time">Clock.</param>
    /// <param name="random">Spreads renewals. Only used here.</param>
    /// <param name="log">Log.</param>
    public LeafCertificates(DatacenterCall ask, WatchedAnswers answers, string datacenter, TimeProvider time, Random random, ILogger log)
    {
        _duties = new Duties(time);
        (_answers, _time, _log) = (answers, time, log);
        (_requests, _datacenter) = (new LeafRequests(ask), datacenter);
        _times = new RenewalTimes(random);
    }

    /// <summary>Shows the certificates as metrics. Optional; set it before the first read.</summary>
    public LeafGauges? Gauges { get; set; }

    /// <summary>Number of services with a certificate or a request for one.</summary>
    public int Count
    {
        get
        {
            lock (_gate)
                return _leaves.Count;
        }
    }

    /// <summary>
    /// Returns the certificate of a service, and has it signed if necessary. The caller must have checked the right to the service. With an index, waits for a certificate
    /// with a higher one, at most for the given time.
    /// </summary>
    /// <param name="service">Name of the service.</param>
    /// <param name="token">Token of the reader. Secret.</param>
    /// <param name="index">The index that the reader knows; 0 for none.</param>
    /// <param name="wait">Maximum wait.</param>
    /// <param name="cancellation">Ends the wait.</param>
    /// <exception cref="TooManyWaitersException">All certificates that may be kept have readers.</exception>
    public async ValueTask<WatchedRead<LeafCertificate>> ReadAsync(
        string service, string token, long index, TimeSpan wait, CancellationToken cancellation)
    {
        WatchedRead<TrustedRoots> roots = await RootsAsync(0, cancellation).ConfigureAwait(false);
        if (roots.Answer.Value is not { } trusted)
            return new(new(roots.Answer.Failure!), false, TimeSpan.Zero);
        ManagedLeaf leaf = BeginRead(service, token);
        try
        {
            LeafCertificate? before = leaf.Certificate;
            bool isWaiting = before is not null && index > 0;
            DatacenterFailure? refusal = isWaiting || !IsRenewalDue(leaf, trusted) ? null
                : await RenewAsync(leaf, before).WaitAsync(cancellation).ConfigureAwait(false);
            if (isWaiting)
                await WaitAsync(leaf, index, wait, cancellation).ConfigureAwait(false);
            LeafCertificate? current = leaf.Certificate;
            return current is not null && current.ValidBefore > _time.GetUtcNow()
                ? new(new(current), before is not null && (isWaiting || ReferenceEquals(before, current)), roots.Age)
                : new(new(refusal ?? new DatacenterFailure("the certificate has expired and could not be renewed")), false, TimeSpan.Zero);
        }
        finally
        {
            EndRead(leaf);
        }
    }

    /// <summary>Ends all renewals.</summary>
    public async ValueTask DisposeAsync()
    {
        await _duties.DisposeAsync().ConfigureAwait(false);
        Task[] running;
        lock (_gate)
            running = [.. _leaves.Values.Select(static leaf => leaf.Renewal).OfType<Task>()];

        await Task.WhenAll(running).ConfigureAwait(false);
    }

    private ValueTask<WatchedRead<TrustedRoots>> RootsAsync(long index, CancellationToken cancellation) =>
        _answers.ReadAsync(TrustedRoots.Question, "", index, WatchedAnswers.MaxWait, cancellation);

    private ManagedLeaf BeginRead(string service, string token)
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_duties.Stopping.IsCancellationRequested, this);
            if (!_leaves.TryGetValue(service, out ManagedLeaf? leaf))
            {
                if (_leaves.Count >= MaxLeaves)
                    MakeRoom();
                _leaves[service] = leaf = new ManagedLeaf(service, _times, Gauges);
                _watching ??= _duties.Loop("leaf certificates", _ => WatchRootsAsync());
            }

            leaf.Readers++;
            // While access control is off, any text passes as a token. No secret is this long, so the cut one does the same.
            leaf.Token = token.Length > MaxTokenLength ? token[..MaxTokenLength] : token;
            return leaf;
        }
    }

    private void EndRead(ManagedLeaf leaf)
    {
        lock (_gate)
        {
            leaf.Readers--;
            leaf.LastRead = _time.GetElapsedTime(0);
            DropIfEmpty(leaf);
        }
    }

    private void MakeRoom()
    {
        ManagedLeaf oldest = _leaves.Values.Where(static leaf => leaf is { Readers: 0, Renewal: null }).MinBy(static leaf => leaf.LastRead) ?? throw new TooManyWaitersException();
        Drop(oldest);
    }

    /// <summary>A name that never gets a certificate must not stay in memory.</summary>
    private void DropIfEmpty(ManagedLeaf leaf)
    {
        if (leaf is { Certificate: null, Readers: 0, Renewal: null })
            Drop(leaf);
    }

    private void Drop(ManagedLeaf leaf)
    {
        leaf.Timer?.Dispose();
        leaf.Dispose();
        if (_leaves.GetValueOrDefault(leaf.Service) == leaf)
            _leaves.Remove(leaf.Service);
    }

    /// <summary>True if a reader must not get the certificate as it is. After a failure, the next attempt has its time.</summary>
    private bool IsRenewalDue(ManagedLeaf leaf, TrustedRoots roots)
    {
        if (leaf.Certificate is not { } certificate)
            return true;
        if (certificate.SigningKeyId == roots.SigningKeyId && _time.GetUtcNow() < RenewalTimes.Latest(certificate))
            return false;
        lock (_gate)
            return leaf.Renewal is not null || leaf.Failures == 0 || Moment.Of(_time).UntilEither(leaf.Due) <= TimeSpan.Zero;
    }

    private async Task WaitAsync(ManagedLeaf leaf, long index, TimeSpan wait, CancellationToken cancellation)
    {
        long begun = _time.GetTimestamp();
        while (true)
        {
            Task changed = leaf.Changed;
            TimeSpan left = wait - _time.GetElapsedTime(begun);
            if (leaf.Certificate!.Index > index || left <= TimeSpan.Zero)
                return;
            await changed.WithinAsync(left, _time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellation.ThrowIfCancellationRequested();
        }
    }

    /// <summary>Renews a certificate unless it was replaced, or joins the attempt that runs. Returns null or the refusal.</summary>
    private Task<DatacenterFailure?> RenewAsync(ManagedLeaf leaf, LeafCertificate? seen)
    {
        lock (_gate)
        {
            return ReferenceEquals(leaf.Certificate, seen) ? leaf.Renewal ??= Task.Run(() => RequestAsync(leaf))
                : Task.FromResult<DatacenterFailure?>(null);
        }
    }

    private async Task<DatacenterFailure?> RequestAsync(ManagedLeaf leaf)
    {
        DatacenterAnswer<LeafCertificate> result;
        try
        {
            await _turns.WaitAsync(_duties.Stopping).ConfigureAwait(false);
            try
            {
                result = await RequestInTurnAsync(leaf).ConfigureAwait(false);
            }
            finally
            {
                _turns.Release();
            }
        }
        catch (Exception failure)
        {
            result = new(new DatacenterFailure(_duties.Stopping.IsCancellationRequested ? "agent is shutting down" : failure.Message));
        }

        lock (_gate)
        {
            leaf.Renewal = null;
            if (_duties.Stopping.IsCancellationRequested)
                return result.Failure;
            if (result.Value is { } renewed)
                leaf.Replace(renewed);
            leaf.Take(result.Value, Moment.Of(_time), _times.AfterFailures);
            if (leaf.Certificate is not null)
                Arm(leaf);
            DropIfEmpty(leaf);
        }

        // Limits are usual when thousands of certificates are renewed.
        if (result.Failure is { Rejection: not Rejection.Busy } refusal && leaf.Certificate is not null
            && _pace.MayWrite(0, (long)_time.GetElapsedTime(0).TotalMilliseconds, out long more))
            LeafLog.NotRenewed(_log, GoQuote.Quote(leaf.Service), refusal.Status, refusal.Text + LogPace.More(more));
        return result.Failure;
    }

    private async Task<DatacenterAnswer<LeafCertificate>> RequestInTurnAsync(ManagedLeaf leaf)
    {
        DatacenterAnswer<TrustedRoots> roots = (await RootsAsync(0, _duties.Stopping).ConfigureAwait(false)).Answer;
        if (roots.Value is not { } trusted)
            return new(roots.Failure!);
        string token;
        lock (_gate)
            token = leaf.Token;
        var identity = SpiffeId.OfService(trusted.TrustDomain, _datacenter, leaf.Service);
        return await _requests.SignAsync(identity, [], token, leaf.Certificate?.Index ?? 0, _duties.Stopping).ConfigureAwait(false);
    }

    /// <summary>Sets the timer to the next renewal, or to the end of the idle time if that is earlier.</summary>
    private void Arm(ManagedLeaf leaf)
    {
        var now = Moment.Of(_time);
        TimeSpan idle = WatchedAnswers.IdleTime - (leaf.Readers > 0 ? TimeSpan.Zero : now.Monotonic - leaf.LastRead);
        var due = TimeSpan.FromTicks(Math.Max(0, Math.Min(idle.Ticks, now.UntilEither(leaf.Due).Ticks)));
        if (leaf.Timer is null)
            leaf.Timer = _duties.Timer("leaf renewal", () => OnDue(leaf)).After(due);
        else
            leaf.Timer.Change(due, Timeout.InfiniteTimeSpan);
    }

    private void OnDue(ManagedLeaf leaf)
    {
        lock (_gate)
        {
            if (_duties.Stopping.IsCancellationRequested)
                return;
            var now = Moment.Of(_time);
            if (leaf is { Readers: 0, Renewal: null } && now.Monotonic - leaf.LastRead >= WatchedAnswers.IdleTime)
                Drop(leaf);
            else if (now.UntilEither(leaf.Due) > TimeSpan.Zero)
                Arm(leaf);
            else
                _duties.Track("leaf renewal", RenewAsync(leaf, leaf.Certificate));
        }
    }

    /// <summary>Renews all certificates when another key signs.</summary>
    private async Task WatchRootsAsync()
    {
        long index = 0;
        var pace = new LoopPace(_time, _duties.Stopping);
        while (await pace.NextRoundAsync().ConfigureAwait(false))
        {
            DatacenterAnswer<TrustedRoots> answer = (await RootsAsync(index, _duties.Stopping).ConfigureAwait(false)).Answer;
            index = answer.Value is not null ? answer.Index : 0;
            if (index > 0)
                RenewOthers(answer.Value!.SigningKeyId);
            else
                await _time.Delay(RenewalTimes.Window, _duties.Stopping).ConfigureAwait(false);
        }
    }

    private void RenewOthers(string signingKeyId)
    {
        lock (_gate)
        {
            var now = Moment.Of(_time);
            foreach (ManagedLeaf leaf in _leaves.Values)
            {
                if (leaf.Certificate is not { } certificate || certificate.SigningKeyId == signingKeyId)
                    continue;
                TimeSpan soon = _times.AfterRootChange();
                if (now.UntilEither(leaf.Due) <= soon)
                    continue;
                leaf.Due = now + soon;
                Arm(leaf);
            }
        }
    }
}
