using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.Logging;
using Praetor.Api.ProxyConfig;
using Praetor.Core.Acl;
using Praetor.Core.Background;
using Praetor.Core.Mesh.Plans;
using Praetor.Runtime.Subscriptions;
using Praetor.Storage;

namespace Praetor.Api.Grpc.Ads;

/// <summary>
/// Keeps the far clusters of an agent's Envoys across its restart, in one private file (dataplane 5.6). An Envoy cannot do that itself:
/// it gets no endpoints of a member that is passed over. The file is a cache, so a failure is only logged. Thread-safe.
/// </summary>
internal sealed class KeptFarPlans : IAsyncDisposable
{
    /// <summary>The shortest time between two writes, however many Envoys change.</summary>
    public static readonly TimeSpan Pause = TimeSpan.FromSeconds(5);

    /// <summary>How long the entry of a proxy of the catalog outlives its process. Its Envoy may learn more at another server.</summary>
    public static readonly TimeSpan Afterlife = TimeSpan.FromMinutes(5);

    private readonly DutyState _keeping = new("proxy files");
    private readonly string _file;
    private readonly Func<string, string, bool> _isLocal;
    private readonly TimeProvider _time;
    private readonly ILogger _log;
    private readonly Duties _duties;
    private readonly DutyTimer _writer;
    private readonly DutyTimer _reviewer;
    private readonly Lock _gate = new();
    private readonly Dictionary<(string Node, string Id), KeptFar> _entries = [];
    private bool _isUnwritten;
    private bool _isWriterSet;
    private bool _isReviewerSet;

    /// <param name="dataDirectory">Empty to keep nothing.</param>
    /// <param name="isLocal">True for a proxy that is registered with this agent, by its node and id.</param>
    /// <param name="time">Clock.</param>
    /// <param name="log">Log.</param>
    public KeptFarPlans(string dataDirectory, Func<string, string, bool> isLocal, TimeProvider time, ILogger log)
    {
        // All releases take a file *.json in this folder for the setup of a built-in proxy.
        _file = dataDirectory.Length > 0 ? Path.Combine(dataDirectory, "proxies", "far.envoys") : "";
        _isLocal = isLocal;
        _time = time;
        _log = log;
        _duties = new Duties(time);
        _writer = _duties.Timer("write of the far endpoints of Envoys", WriteAndPause);
        _reviewer = _duties.Timer("review of the far endpoints of Envoys", Review);
        Load();
    }

    private long NowMs => _time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Notes the far clusters of a configuration.</summary>
    /// <param name="proxy">Its proxy.</param>
    /// <param name="reader">The token that has read them.</param>
    /// <param name="token">That of the stream.</param>
    /// <param name="plan">Has the clusters.</param>
    public void Set(PlanRequest proxy, string reader, string token, ProxyPlan plan)
    {
        if (_file.Length == 0 || KeptFarFile.PartOf(plan) is not { Length: > 0 } clusters)
        {
            Remove(proxy.Node, proxy.Id);
            return;
        }

        var next = new KeptFar(proxy.Node, proxy.Id, DigestOf(proxy, reader), DigestOf(proxy, token), clusters);
        lock (_gate)
        {
            KeptFar? last = _entries.GetValueOrDefault((proxy.Node, proxy.Id));
            _entries[(proxy.Node, proxy.Id)] = next;
            if (last is null || last with { Clusters = clusters } != next || !last.Clusters.SequenceEqual(clusters, KeptFarFile.Comparer))
                NoteChange();
        }
    }

    /// <summary>Returns a plan with the clusters of a proxy, by the rule of <see cref="ServedTokens.RightsOf"/>; or null.</summary>
    public ProxyPlan? Find(PlanRequest proxy, string reader, string token, Caller caller)
    {
        KeptFar? entry;
        lock (_gate)
            entry = _entries.GetValueOrDefault((proxy.Node, proxy.Id));
        if (entry is null || IsOver(entry) || entry.Reader != DigestOf(proxy, reader))
            return null;
        bool isKnown = caller.AccessorId != Caller.Unresolved || entry.Stream == DigestOf(proxy, token);
        return isKnown ? KeptFarFile.PlanOf(entry.Clusters) : null;
    }

    /// <summary>Notes that a token may no longer act for a proxy as that of its stream.</summary>
    public void Revoke(PlanRequest proxy, string token)
    {
        lock (_gate)
        {
            if (_entries.GetValueOrDefault((proxy.Node, proxy.Id)) is not { } entry || entry.Stream != DigestOf(proxy, token))
                return;
            _entries[(proxy.Node, proxy.Id)] = entry with { Stream = "" };
            NoteChange();
        }
    }

    public void Remove(string node, string id)
    {
        lock (_gate)
        {
            if (_entries.Remove((node, id)))
                NoteChange();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _duties.DisposeAsync().ConfigureAwait(false);
        Write();
    }

    private static string DigestOf(PlanRequest proxy, string token) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{proxy.Node}\0{proxy.Id}\0{token}")));

    /// <summary>Only entries from the file end by themselves. <see cref="KeptEnvoys"/> removes the others.</summary>
    private bool IsOver(KeptFar entry) =>
        entry.SeenMs is { } seenMs && !_isLocal(entry.Node, entry.Id) && Math.Abs(NowMs - seenMs) > Afterlife.TotalMilliseconds;

    private void Load()
    {
        if (!File.Exists(_file))
            return;
        lock (_gate)
        {
            try
            {
                foreach (KeptFar entry in KeptFarFile.Read(File.ReadAllBytes(_file)))
                    _entries[(entry.Node, entry.Id)] = entry;
                SetReviewer();
            }
            catch (Exception damaged) when (damaged is not OutOfMemoryException)
            {
                FeedLog.NotKept(_log, _file, damaged.Message);
                NoteChange();
            }
        }
    }

    /// <summary>Call it under the lock.</summary>
    private void NoteChange()
    {
        _isUnwritten = true;
        if (!_isWriterSet)
            _writer.Change(TimeSpan.Zero, Timeout.InfiniteTimeSpan);
        _isWriterSet = true;
        SetReviewer();
    }

    /// <summary>Call it under the lock.</summary>
    private void SetReviewer()
    {
        if (_isReviewerSet || _entries.Count == 0)
            return;
        _isReviewerSet = true;
        _reviewer.Change(SubscriptionHub.Linger, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Drops the entries that are over, renews the time in those of the catalog, and repeats a failed write.</summary>
    private void Review()
    {
        lock (_gate)
        {
            _isReviewerSet = false;
            KeptFar[] over = [.. _entries.Values.Where(IsOver)];
            Array.ForEach(over, each => _entries.Remove((each.Node, each.Id)));
            if (over.Length > 0 || _keeping.IsFailing || _entries.Values.Any(each => each.SeenMs is null && !_isLocal(each.Node, each.Id)))
                NoteChange();
            SetReviewer();
        }
    }

    private void WriteAndPause()
    {
        bool hasWritten = true;
        try
        {
            hasWritten = Write();
        }
        finally
        {
            lock (_gate)
            {
                _isWriterSet = hasWritten || _isUnwritten;
                if (_isWriterSet)
                    _writer.Change(hasWritten ? Pause : TimeSpan.Zero, Timeout.InfiniteTimeSpan);
            }
        }
    }

    /// <summary>Returns false if nothing has changed. Instances come and go too often for a sync each time.</summary>
    private bool Write()
    {
        KeptFar[] entries;
        lock (_gate)
        {
            if (!_isUnwritten)
                return false;
            _isUnwritten = false;
            entries = [.. _entries.Values];
        }

        try
        {
            if (entries.Length > 0)
                DurableFile.Replace(_file, KeptFarFile.Write(entries, NowMs), isSynced: false);
            else if (File.Exists(_file))
                File.Delete(_file);
            _keeping.Set(null);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            if (!_keeping.IsFailing)
                FeedLog.NotKept(_log, _file, failure.Message);
            _keeping.Set(failure.Message);
        }

        return true;
    }
}
