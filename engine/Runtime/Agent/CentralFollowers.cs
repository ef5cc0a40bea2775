using Praetor.Core;
using Praetor.Core.Acl;
using Praetor.Core.Background;
using Praetor.Runtime.Acl;

namespace Praetor.Runtime.Agent;

/// <summary>
/// Follows the central defaults for each proxy that has checks to expose, with the token of its registration. Without an answer, the last
/// one stays in force. Call its methods, except for the disposal, only during a change of the agent.
/// </summary>
internal sealed class CentralFollowers(LocalAgent agent, AgentParts parts, ICentralDefaults source) : IAsyncDisposable
{
    private static readonly Backoff s_backoff = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(30));

    private readonly Duties _duties = new(parts.Time, parts.Failures);
    private readonly Dictionary<string, Follower> _followers = new(StringComparer.Ordinal);
    private readonly List<Task> _firstReads = [];

    /// <summary>Starts or ends the follower of a service that has changed, or whose destination has.</summary>
    public void Update(string id)
    {
        LocalSnapshot local = agent.Snapshot;
        LocalService? proxy = local.Services.GetValueOrDefault(id);
        Question? wanted = null;
        if (proxy is not null && local.NeedsCentralDefaults(proxy))
            wanted = new(proxy.Record.Proxy!.DestinationServiceName, proxy.Token, proxy.Source);
        if (_followers.GetValueOrDefault(id)?.Question == wanted)
            return;
        if (_followers.Remove(id, out Follower? old))
            old.Ended.SetResult();
        if (wanted is null)
            return;
        var follower = new Follower(id, wanted);
        _followers[id] = follower;
        _firstReads.Add(follower.FirstRead.Task);
        _ = _duties.Loop("central defaults", stopping => FollowAsync(follower, stopping));
    }

    /// <summary>Completes when each follower that was started since the last call has applied an answer, or has got none.</summary>
    public Task TakeFirstReads()
    {
        var all = Task.WhenAll(_firstReads);
        _firstReads.Clear();
        return all;
    }

    /// <summary>Forgets the first reads so far, so that the next registration waits only for its own.</summary>
    public void ForgetFirstReads() => _firstReads.Clear();

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _duties.DisposeAsync();

    private async Task FollowAsync(Follower follower, CancellationToken stopping)
    {
        CentralExposure? known = null;
        int failures = 0;
        var pace = new LoopPace(parts.Time, stopping);
        while (!follower.HasEnded && await pace.NextRoundAsync().ConfigureAwait(false))
        {
            // The agent's tokens may have changed, or a server may have come.
            Task news = agent.NextAccessChange;
            using var round = CancellationTokenSource.CreateLinkedTokenSource(stopping);
            Task<CentralExposure?> read = ReadAsync(follower, known, round.Token);
            if (await Task.WhenAny(read, news, follower.Ended.Task).ConfigureAwait(false) != read)
            {
                await round.CancelAsync().ConfigureAwait(false);
                await ((Task)read).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                continue;
            }

            CentralExposure? answer = await read.ConfigureAwait(false);
            bool isApplied = answer is not null
                && (answer == known || await TryApplyAsync(follower, answer, stopping).ConfigureAwait(false));
            follower.FirstRead.TrySetResult();
            known = isApplied ? answer : null;
            failures = isApplied ? 0 : failures + 1;
            if (!isApplied)
            {
                Task woken = Task.WhenAny(news, follower.Ended.Task);
                await woken.WithinAsync(s_backoff.After(failures), parts.Time, stopping)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }

        follower.FirstRead.TrySetResult();
    }

    private Task<bool> TryApplyAsync(Follower follower, CentralExposure answer, CancellationToken stopping) =>
        agent.TrySetCentralAsync(follower.ProxyId, answer, () => follower.HasEnded, stopping);

    /// <summary>Reads the defaults; null if they are unknown. An entry that the token may not read counts as missing.</summary>
    private async Task<CentralExposure?> ReadAsync(Follower follower, CentralExposure? known, CancellationToken cancellation)
    {
        Question question = follower.Question;
        string token = parts.Tokens.OfRegistration(question.Token, question.Source);
        CentralExposure? answer = await source.ReadAsync(question.Service, token, known, cancellation).ConfigureAwait(false);
        bool wasExposing = agent.Snapshot.Services.GetValueOrDefault(follower.ProxyId)?.Central?.ExposesChecks == true;
        if (!wasExposing || answer is not { ExposesChecks: false })
            return answer;
        try
        {
            Caller caller = await parts.Callers.CallerAsync(token, cancellation).ConfigureAwait(false);
            return caller.Authorizer.ServiceRead(question.Service) ? answer : null;
        }
        catch (Exception) when (!cancellation.IsCancellationRequested)
        {
            // The token is unknown, or cannot be resolved now. Either way, the entry may only be hidden.
            return null;
        }
    }

    /// <summary>The service behind a proxy, and the token and source of the proxy's registration.</summary>
    private sealed record Question(string Service, string Token, DefinitionSource Source);

    private sealed record Follower(string ProxyId, Question Question)
    {
        public TaskCompletionSource FirstRead { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public bool HasEnded => Ended.Task.IsCompleted;
    }
}
