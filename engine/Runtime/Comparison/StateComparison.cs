using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Core.Comparison;
using Praetor.Core.Ports;
using Praetor.Runtime.Archives;
using Praetor.Runtime.Server;

namespace Praetor.Runtime.Comparison;

/// <summary>A server's part in the comparison of states (gossip-raft 11): its duty, and what others may ask of it. Thread-safe.</summary>
public sealed class StateComparison
{
    /// <summary>Enough for the comparison of a small state.</summary>
    private static readonly TimeSpan s_verdictPatience = TimeSpan.FromSeconds(1);

    private readonly ServerRuntime _server;
    private readonly string _release;
    private readonly ILogger _log;
    private readonly ComparisonCalls _calls;
    private readonly OwnStanding _standing;
    private readonly ComparisonDuty _duty;
    private readonly StateTransfer _transfer;
    private readonly Healing _healing;
    private volatile string _healError = "";
    private volatile IReadOnlyList<string> _archives = [];
    private int _isHealing;

    /// <summary>Creates the parts and their gauges.</summary>
    /// <param name="server">The server.</param>
    /// <param name="release">Its release, with the commit.</param>
    /// <param name="calls">Asks the other servers.</param>
    /// <param name="time">Clock.</param>
    /// <param name="log">Log.</param>
    /// <param name="meter">Gets the gauges.</param>
    public StateComparison(ServerRuntime server, string release, IRpcClient calls, TimeProvider time, ILogger log, Meter meter)
    {
        _server = server;
        _release = release;
        _log = log;
        _calls = new ComparisonCalls(server, calls);
        _standing = new OwnStanding(server, time, log);
        _standing.Observe(meter);
        _duty = new ComparisonDuty(server, release, _calls, _standing, time, log);
        _transfer = new StateTransfer(server, release, calls, time);
        _healing = new Healing(server, _transfer, new ArchiveJobs(time, log), time);
        if (server.Freshness.IsSetAside)
            ComparisonLog.SetAside(log);
    }

    /// <summary>Owns a healing, which must end before the stores are closed.</summary>
    public required Duties Duties { get; init; }

    /// <summary>What this server knows of its state.</summary>
    public Standing Standing
    {
        get
        {
            // First: a healing changes the verdict before it ends.
            bool isHealing = Volatile.Read(ref _isHealing) != 0;
            return _standing.Now with { IsHealing = isHealing, HealError = _healError, Archives = _archives };
        }
    }

    /// <summary>Runs until cancelled.</summary>
    public Task RunAsync(CancellationToken cancellation) => _duty.RunAsync(cancellation);

    /// <summary>Compares unless that was just done, and waits for the verdict: a moment, and no longer than a limit.</summary>
    public Task CompareAsync(TimeSpan limit, CancellationToken cancellation) =>
        _duty.CompareAsync(limit < s_verdictPatience ? limit : s_verdictPatience, cancellation);

    /// <summary>Lets all servers compare, and returns the reports of those that answer, by id.</summary>
    public async Task<Dictionary<string, ComparisonReport>> CompareAllAsync(CancellationToken cancellation)
    {
        Task<ComparisonReport> own = AnswerAsync(ComparisonRequest.Compare, cancellation);
        Dictionary<string, ComparisonReport> reports =
            await _calls.AskOthersAsync(ComparisonRequest.Compare, cancellation).ConfigureAwait(false);
        reports[_server.Status.ServerId] = await own.ConfigureAwait(false);
        return reports;
    }

    /// <summary>Asks a server, which may be this one.</summary>
    /// <exception cref="ServerCallException">It does not answer.</exception>
    /// <exception cref="ServerErrorException">It refuses.</exception>
    public Task<ComparisonReport> AskAsync(string id, ComparisonRequest request, CancellationToken cancellation) =>
        id == _server.Status.ServerId ? AnswerAsync(request, cancellation) : _calls.AskAsync(id, request, cancellation);

    /// <summary>Answers <see cref="ServerMethod.Comparison"/>.</summary>
    public async ValueTask<ReadOnlyMemory<byte>> AnswerAsync(ReadOnlyMemory<byte> request, CancellationToken cancellation) =>
        (await AnswerAsync((ComparisonRequest)new FieldReader(request.Span).Byte(), cancellation).ConfigureAwait(false)).Encode();

    /// <summary>Answers <see cref="ServerMethod.CopyState"/>.</summary>
    public Task SendStateAsync(ReadOnlyMemory<byte> request, Stream reply, CancellationToken cancellation) =>
        _transfer.AnswerAsync(request, reply, cancellation);

    private async Task<ComparisonReport> AnswerAsync(ComparisonRequest request, CancellationToken cancellation)
    {
        await (request switch
        {
            ComparisonRequest.Report => Task.CompletedTask,
            ComparisonRequest.Compare => CompareAsync(s_verdictPatience, cancellation),
            ComparisonRequest.Heal => BeginHealingAsync(),
            ComparisonRequest.Release => ReleaseAsync(),
            _ => throw new ServerErrorException($"request {(byte)request} is not known"),
        }).ConfigureAwait(false);
        (long settledIndex, StateDigest[] digests) = _duty.Report();
        return new ComparisonReport(_release, settledIndex, digests, Standing);
    }

    private Task ReleaseAsync() => Standing switch
    {
        { IsHealing: true } => throw new ServerErrorException("it is being healed"),
        { IsSetAside: false } => throw new ServerErrorException("it is not set aside"),
        _ => _standing.ChangeAsync(static rule => rule.Release()),
    };

    /// <summary>A second request joins the running healing.</summary>
    private async Task BeginHealingAsync()
    {
        if (Interlocked.Exchange(ref _isHealing, 1) != 0)
            return;
        bool hasBegun = false;
        try
        {
            Verdict verdict = _standing.Now.Verdict;
            if (!await _standing.DecideAsync(static rule => rule.TryBeginHealing()).ConfigureAwait(false))
                throw new ServerErrorException(RefusalOf(verdict));
            _healError = "";
            Duties.Track("healing", HealAsync(_standing.Now.Verdict.Majority, Duties.Stopping));
            hasBegun = true;
        }
        finally
        {
            if (!hasBegun)
                Volatile.Write(ref _isHealing, 0);
        }
    }

    private static string RefusalOf(Verdict verdict) => verdict.Likeness switch
    {
        Likeness.Equal => "its state equals that of the majority",
        Likeness.NotCompared => "its state is not compared yet",
        _ => "no majority of the voters on its release agrees on a state. Start all servers that are down",
    };

    private async Task HealAsync(IReadOnlyList<string> majority, CancellationToken cancellation)
    {
        try
        {
            HealedState healed = await _healing.RunAsync(majority, cancellation).ConfigureAwait(false);
            ComparisonLog.Healed(_log, healed.Source, healed.Index);
            _archives = healed.Archives;
            await _standing.ChangeAsync(rule => rule.Healed(healed.Index)).ConfigureAwait(false);
        }
#pragma warning disable CA1031 // Whatever the cause, the operator must learn it. The server stays aside.
        catch (Exception failure) when (!cancellation.IsCancellationRequested)
#pragma warning restore CA1031
        {
            _healError = failure.Message;
            ComparisonLog.NotHealed(_log, failure.Message);
        }
        finally
        {
            Volatile.Write(ref _isHealing, 0);
            _duty.WantNow();
        }
    }
}
