using Microsoft.Extensions.Logging;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Identities;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Subscriptions;
using Praetor.Runtime.Watches;

namespace Praetor.Runtime.Mesh.Local;

/// <summary>
/// The certificates of the services on this agent: one for each name, for all its readers (mesh 1.5). They are renewed in time, and when the root changes. Thread-safe.
/// </summary>
public sealed class LeafCertificates : IAsyncDisposable
{
    /// <summary>Certificates that are requested at the same time.</summary>
    private const int MaxRequests = 16;

    private const int MaxTokenLength = 2048;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, ManagedLeaf> _leaves = new(StringComparer.Ordinal);
    private readonly SemaphoreSlim _turns = new(MaxRequests);
    private readonly Duties _duties;
    private readonly LogPace _pace = new(1);
    private readonly ResponseCache _answers;
    private readonly LeafRequests _requests;
    private readonly string _datacenter;
    private readonly RenewalTimes _times;
    private readonly TimeProvider _time;
    private readonly ILogger _log;
    private Task? _watching;
    private string? _signingKeyId;

    /// <summary>Creates an empty set. It does nothing before the first read.</summary>
    /// <param name="ask">Asks the datacenter.</param>
    /// <param name="answers">Keeps the roots.</param>
    /// <param name="datacenter">Name of the datacenter.</param>
    /// <param name="time">Clock.</param>
    /// <param name="random">Spreads renewals. Only used here.</param>
    /// <param name="log">Log.</param>
    public LeafCertificates(DatacenterCall ask, ResponseCache answers, string datacenter, TimeProvider time, Random random, ILogger log)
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
    public async ValueTask<CachedRead<LeafCertificate>> ReadAsync(
        string service, string token, long index, TimeSpan wait, CancellationToken cancellation)
    {
        CachedRead<TrustedRoots> roots = await RootsAsync(0, cancellation).ConfigureAwait(false);
        if (roots.Answer.Value is not { } trusted)
            return new(new(roots.Answer.Failure!), false, TimeSpan.Zero);
        ManagedLeaf leaf = BeginRead(service, token);
        try
        {
            LeafCertificate? before = leaf.Certificate;
            bool isWaiting = before is not null && index > 0;
            DatacenterFailure? refusal = null;
            if (isWaiting)
                await WaitAsync(leaf, index, wait, cancellation).ConfigureAwait(false);
            else if (before is null || before.SigningKeyId != trusted.SigningKeyId || !RenewalTimes.IsFresh(before, _time.GetUtcNow()))
                refusal = await leaf.Renewal.RenewIfOverdueAsync(trusted.SigningKeyId).WaitAsync(cancellation).ConfigureAwait(false);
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
        ManagedLeaf[] all;
        lock (_gate)
            all = [.. _leaves.Values];
        foreach (ManagedLeaf leaf in all)
            await leaf.Renewal.DisposeAsync().ConfigureAwait(false);
    }

    private ValueTask<CachedRead<TrustedRoots>> RootsAsync(long index, CancellationToken cancellation) =>
        _answers.ReadAsync(TrustedRoots.Topic, "", index, ResponseCache.MaxWait, cancellation);

    private ManagedLeaf BeginRead(string service, string token)
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_duties.Stopping.IsCancellationRequested, this);
            if (!_leaves.TryGetValue(service, out ManagedLeaf? leaf))
            {
                if (_leaves.Count >= HostShape.Current.CachedLeaves)
                    MakeRoom();
                _leaves[service] = leaf = new ManagedLeaf(service, Gauges, RenewalOf);
                if (_signingKeyId is not null)
                    leaf.Renewal.Expect(_signingKeyId, RenewalTimes.Window);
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
        ManagedLeaf oldest = _leaves.Values.Where(static leaf => leaf.IsUnused).MinBy(static leaf => leaf.LastRead)
            ?? throw new TooManyWaitersException();
        Drop(oldest);
    }

    /// <summary>A name that never gets a certificate must not stay in memory.</summary>
    private void DropIfEmpty(ManagedLeaf leaf)
    {
        if (leaf is { Certificate: null, IsUnused: true })
            Drop(leaf);
    }

    private void Drop(ManagedLeaf leaf)
    {
        leaf.Renewal.Dispose();
        leaf.Gauge.Dispose();
        if (_leaves.GetValueOrDefault(leaf.Service) == leaf)
            _leaves.Remove(leaf.Service);
    }

    private void DropIfIdle(ManagedLeaf leaf)
    {
        lock (_gate)
        {
            if (leaf.IsUnused && _time.GetElapsedTime(0) - leaf.LastRead >= ResponseCache.IdleTime)
                Drop(leaf);
        }
    }

    private async Task WaitAsync(ManagedLeaf leaf, long index, TimeSpan wait, CancellationToken cancellation)
    {
        long begun = _time.GetTimestamp();
        while (true)
        {
            Task changed = leaf.Changed;
            // After a suspend, the renewal may not have looked at the clock yet.
            if (leaf.Certificate!.ValidBefore <= _time.GetUtcNow())
                await leaf.Renewal.RenewIfOverdueAsync(signingKeyId: null).WaitAsync(cancellation).ConfigureAwait(false);
            TimeSpan left = wait - _time.GetElapsedTime(begun);
            if (leaf.Certificate.Index > index || left <= TimeSpan.Zero)
                return;
            await changed.WithinAsync(left, _time, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellation.ThrowIfCancellationRequested();
        }
    }

    private CertificateRenewal<LeafCertificate> RenewalOf(ManagedLeaf leaf) => new(_times, _time, _duties.Stopping)
    {
        Sign = stopping => RequestAsync(leaf, stopping),
        Use = leaf.Replace,
        Report = failure => OnAttempt(leaf, failure),
        // Only readers ask for a first certificate, and each gets its own answer.
        Pause = failures => leaf.Certificate is null ? TimeSpan.Zero : _times.AfterFailures(failures),
        BeforeLook = () => DropIfIdle(leaf),
    };

    private async Task<DatacenterAnswer<LeafCertificate>> RequestAsync(ManagedLeaf leaf, CancellationToken stopping)
    {
        lock (_gate)
            leaf.IsAsking = true;
        // Making a key takes too long for the thread of a reader.
        await _turns.WaitAsync(stopping).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        try
        {
            return await RequestInTurnAsync(leaf).ConfigureAwait(false);
        }
        finally
        {
            _turns.Release();
        }
    }

    private void OnAttempt(ManagedLeaf leaf, DatacenterFailure? failure)
    {
        lock (_gate)
        {
            leaf.IsAsking = false;
            DropIfEmpty(leaf);
        }

        if (leaf.Certificate is not { } certificate)
            return;
        leaf.Renewal.Start();
        leaf.Gauge.Show(certificate.ValidBefore, hasFailed: failure is not null);
        // Limits are usual when thousands of certificates are renewed.
        if (failure is { Rejection: not Rejection.Busy }
            && _pace.MayWrite(0, (long)_time.GetElapsedTime(0).TotalMilliseconds, out long more))
            LeafLog.NotRenewed(_log, GoQuote.Quote(leaf.Service), failure.Status, failure.Text + LogPace.More(more));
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
            if (signingKeyId == _signingKeyId)
                return;
            _signingKeyId = signingKeyId;
            foreach (ManagedLeaf leaf in _leaves.Values)
                leaf.Renewal.Expect(signingKeyId, _times.AfterRootChange());
        }
    }
}
