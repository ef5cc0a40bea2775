using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Praetor.Core;
using Praetor.Core.Acl;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Agent.Sync;

namespace Praetor.Runtime.Agent.Checks;

/// <summary>
/// A check that follows others (http-agent 3): those here at once as they change, those of a named node by blocking reads of
/// the catalog. One loop per check. It sees what the token of its registration may read, and everything else is missing for it. An alias on the node follows
/// itself too: its output is bounded, as it may quote itself.
/// </summary>
internal sealed class AliasCheck(CheckSpec spec, LocalState state, AgentParts parts, ChangeSignal tokenNews, bool isResumed) : ICheckRunner
{
    private const int FailuresBeforeBackOff = 3;

    /// <summary>This output also marks a failure that the alias may take back. It is stored, so it must not change.</summary>
    private const string BlindFailure = "An aliased check is failing, and the token of this check cannot be resolved";

    /// <summary>Their pauses add up to half a minute, in which an agent that starts has found its servers.</summary>
    private const int FailuresBeforeWarning = 8;

    private static readonly TimeSpan s_period = TimeSpan.FromMinutes(1);
    private static readonly Backoff s_backoff = new(TimeSpan.FromSeconds(2), s_period);

    private readonly Duties _duties = new(parts.Time, parts.Failures);
    private readonly Channel<bool> _wake = Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });

    /// <inheritdoc/>
    public void Start() =>
        _duties.Loop("alias check", _ => spec.AliasNode.Length == 0 ? FollowLocalAsync() : FollowNodeAsync());

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _duties.DisposeAsync();

    private async Task FollowLocalAsync()
    {
        state.Followers.Add(spec.AliasService, Wake);
        Wake();
        await using ITimer periodic = _duties.Timer("alias check", Wake).Every(s_period);
        int failures = 0;
        try
        {
            var pace = new LoopPace(parts.Time, _duties.Stopping);
            while (await pace.NextRoundAsync().ConfigureAwait(false))
            {
                await _wake.Reader.ReadAsync(_duties.Stopping).ConfigureAwait(false);
                Task news = tokenNews.Next;
                (Authorizer? rights, bool hasTokenEnded) = await FindRightsAsync().ConfigureAwait(false);
                ReportLocal(rights, hasTokenEnded);
                if (rights is not null)
                {
                    failures = 0;
                    continue;
                }

                Task woken = _wake.Reader.WaitToReadAsync(_duties.Stopping).AsTask();
                await ((Task)Task.WhenAny(news, woken)).WithinAsync(BackOff(failures + 1), parts.Time, _duties.Stopping)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (!woken.IsCompleted && ++failures == FailuresBeforeWarning)
                    AgentLog.AliasBlind(parts.Logger, spec.CheckId);
                Wake();
            }
        }
        finally
        {
            state.Followers.Remove(spec.AliasService, Wake);
        }
    }

    private async Task FollowNodeAsync()
    {
        long index = 0;
        int failures = 0;
        var pace = new LoopPace(parts.Time, _duties.Stopping);
        while (await pace.NextRoundAsync().ConfigureAwait(false))
        {
            Task news = tokenNews.Next;
            try
            {
                NodeReading reading = await parts.Catalog
                    .ReadInstanceAsync(spec.AliasNode, spec.AliasService, index, s_period, Token, _duties.Stopping).ConfigureAwait(false);
                index = reading.Index;
                failures = 0;
                bool isService = reading.View?.Services.Any(service => service.Id == spec.AliasService) == true;
                (string status, string output) =
                    AliasRules.Evaluate(spec.AliasService, spec.AliasNode, reading.View?.Checks ?? [], isService);
                Report(status, output);
            }
            catch (Exception failure) when (!_duties.Stopping.IsCancellationRequested)
            {
                AgentLog.AliasFailed(parts.Logger, spec.CheckId, GoQuote.Quote(failure.Message));
                // An agent that starts has yet to find its servers.
                if (++failures > (isResumed && index == 0 ? FailuresBeforeWarning : 1))
                    state.Report(spec.CheckId, CheckStatus.Critical, $"Failure checking aliased node or service: {failure.Message}");
                await news.WithinAsync(BackOff(failures), parts.Time, _duties.Stopping)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    /// <summary>The token that registers this check in the catalog. Secret.</summary>
    private string Token => state.Snapshot.Checks.TryGetValue(spec.CheckId, out LocalCheck? self) ? parts.Tokens.OfRegistration(self.Token, self.Source) : "";

    /// <summary>What the token of this check may read; null if that is not known now.</summary>
    private async ValueTask<(Authorizer? Rights, bool HasTokenEnded)> FindRightsAsync()
    {
        if (parts.Callers is not { } callers)
            return (Authorizer.Everything, false);
        try
        {
            Caller caller = await callers.ResolveAsync(Token, _duties.Stopping).ConfigureAwait(false);
            bool isUnresolved = caller is { AccessorId: Caller.Unresolved, Authorizer.ServiceReadAll: false };
            return (isUnresolved ? null : caller.Authorizer, false);
        }
        catch (UnknownTokenException)
        {
            return (null, true);
        }
    }

    private static TimeSpan BackOff(int failures) => s_backoff.After(failures - FailuresBeforeBackOff);

    /// <summary>
    /// While its rights or the status of a followed check are unknown, the alias only becomes worse. So a restart while no server answers
    /// does not make its service critical, and a token that has ended does not keep it healthy. With such a token, it also takes back
    /// the failures that it has reported since, and finds its status again after a reboot.
    /// </summary>
    private void ReportLocal(Authorizer? rights, bool hasTokenEnded)
    {
        LocalSnapshot local = state.Snapshot;
        Authorizer reader = rights ?? Authorizer.Everything;
        bool isService = local.Services.TryGetValue(spec.AliasService, out LocalService? service)
            && reader.ServiceRead(service.Record.Name);
        List<CheckRecord> followed =
            [.. AggregatedHealth.ChecksOf(local, spec.AliasService).Where(check => CatalogRights.MayRead(reader, check))];
        bool isPartial = followed.RemoveAll(check => local.Checks[check.CheckId].IsUndecided && check.CheckId != spec.CheckId) > 0;
        (string status, string output) = AliasRules.Evaluate(spec.AliasService, spec.AliasNode, followed, isService);
        LocalCheck? self = local.Checks.GetValueOrDefault(spec.CheckId);
        bool hasFailedBlindly = self?.Record.Output == CheckOutput.Shorten(BlindFailure, parts.CheckOptions.OutputMaxSizeBytes);
        bool mayRecover = hasFailedBlindly || (isResumed && self is { HasResult: false });
        if (rights is not null && !isPartial)
            Report(status, output);
        else if (hasTokenEnded && !isPartial && mayRecover)
            Report(status, status == CheckStatus.Passing ? output : BlindFailure);
        else if (self is not null
            && (CheckStatus.IsWorse(status, self.Record.Status) || (status == CheckStatus.Critical && !self.HasResult)))
            Report(status, rights is null ? BlindFailure : output);
    }

    private void Report(string status, string output) =>
        state.Report(spec.CheckId, status, CheckOutput.Shorten(output, parts.CheckOptions.OutputMaxSizeBytes));

    private void Wake() => _wake.Writer.TryWrite(true);
}
