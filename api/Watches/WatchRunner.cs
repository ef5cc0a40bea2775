using System.Globalization;
using System.Net.Http.Headers;
using System.Runtime.CompilerServices;
using System.Text;
using Microsoft.Extensions.Logging;
using Praetor.Api.Client;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Runtime.Outbound;

namespace Praetor.Api.Watches;

/// <summary>What the agent gives to its watches.</summary>
/// <param name="NextAccessChange">See <see cref="WatchPlan.NextAccessChange"/>.</param>
/// <param name="RightsOf">Resolves their tokens.</param>
/// <param name="Failures">Takes their failures.</param>
public sealed record WatchHost(Func<Task>? NextAccessChange = null, WatchRights? RightsOf = null, Action<DutyFailure>? Failures = null);

/// <summary>
/// Runs the watches of a configuration against the agent's own HTTP API until it is disposed of (cli 11). A watch outlives its failures,
/// which go to the log and to the doctor.
/// </summary>
public sealed class WatchRunner : IAsyncDisposable
{
    private readonly Func<ClientSettings> _agent;
    private readonly ILogger _log;
    private readonly ILogger _watchLog;
    private readonly TimeProvider _time;
    private readonly WatchHost _host;
    private readonly CommandHandlers _commands;
    private List<Running> _running = [];

    /// <summary>
    /// Ends the queries that began before a reload. One that was replaced is not disposed of: a watch may just be reading it.
    /// </summary>
    private CancellationTokenSource _reloaded = new();

    private WatchRunner(Func<ClientSettings> agent, ILoggerFactory loggers, TimeProvider time, WatchHost host)
    {
        _agent = agent;
        _log = loggers.CreateLogger("agent");
        _watchLog = loggers.CreateLogger("agent.watch.watch");
        _time = time;
        _host = host;
        _commands = new CommandHandlers(_log, time);
    }

    /// <summary>Starts all.</summary>
    /// <param name="watches">The watches.</param>
    /// <param name="agent">Returns how the agent's own HTTP API is reached. A reload may change the certificate for it.</param>
    /// <param name="loggers">Logs.</param>
    /// <param name="time">Clock.</param>
    /// <param name="host">Optional.</param>
    public static WatchRunner Start(IReadOnlyList<ConfiguredWatch> watches, Func<ClientSettings> agent, ILoggerFactory loggers,
        TimeProvider time, WatchHost? host = null)
    {
        var runner = new WatchRunner(agent, loggers, time, host ?? new WatchHost());
        runner._running.AddRange(watches.Select(watch => runner.Begin(watch, lastEvent: null)));
        return runner;
    }

    /// <summary>
    /// Applies a reload. A watch that has not changed runs on, with its handler. It only asks again, because the default token may be
    /// another one. One call at a time.
    /// </summary>
    /// <param name="watches">The watches from now on.</param>
    /// <param name="repeatsFailed">A watch whose handler has failed begins anew, as a changed one does.</param>
    public async Task ReplaceAsync(IReadOnlyList<ConfiguredWatch> watches, bool repeatsFailed = false)
    {
        List<Running> ended = _running;
        List<ConfiguredWatch> added = [];
        _running = [];
        foreach (var watch in watches)
        {
            if (ended.Find(each => each.Watch.Definition == watch.Definition && MayRunOn(each)) is { } same && ended.Remove(same))
                _running.Add(same);
            else
                added.Add(watch);
        }

        foreach (var running in ended)
            await running.DisposeAsync().ConfigureAwait(false);
        await Interlocked.Exchange(ref _reloaded, new CancellationTokenSource()).CancelAsync().ConfigureAwait(false);

        // A watch with a new handler or token goes on behind the last event of its predecessor.
        _running.AddRange(added.Select(watch => Begin(watch, ended.Find(each => each.Watch.EventName == watch.EventName)?.Plan.LastEvent)));

        bool MayRunOn(Running running) => !repeatsFailed || !running.Failures.HasMissedResult;
    }

    /// <inheritdoc cref="CommandHandlers.Stuck"/>
    public List<StuckHandler> StuckHandlers() => _commands.Stuck();

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await ReplaceAsync([]).ConfigureAwait(false);
        await _commands.DisposeAsync().ConfigureAwait(false);
        _reloaded.Dispose();
    }

    private Running Begin(ConfiguredWatch watch, string? lastEvent)
    {
        if (watch.IsDeprecated)
            WatchLog.OldHandler(_log);
        var client = new StrongBox<ConsulClient>();
        var duties = new Duties(_time, _host.Failures);
        var failures = new WatchFailures(watch.Parameters, duties, _host.RightsOf, _watchLog);
        var plan = new WatchPlan(watch.Parameters, (query, round) => client.Value!.GetAsync(query, round), _time)
        {
            LastEvent = lastEvent,
            NextAccessChange = _host.NextAccessChange,
            IsHidden = failures.OnAnswerAsync,
        };
        var running = new Running(watch, plan, failures, duties);
        duties.Loop("watch", stopping => RunAsync(running, client, stopping));
        return running;
    }

    private async Task RunAsync(Running running, StrongBox<ConsulClient> client, CancellationToken stopping)
    {
        (ConfiguredWatch watch, WatchPlan plan, WatchFailures failures, _) = running;
        while (true)
        {
            using var round = CancellationTokenSource.CreateLinkedTokenSource(stopping, Volatile.Read(ref _reloaded).Token);
            // The agent uses its default token for requests without one.
            ClientSettings settings = _agent() with { Token = watch.Parameters.Token is [_, ..] own ? own : null };
            if (ConsulClient.Create(settings, out ConsulClient created) is { } unusable)
                throw new IOException(unusable);
            using ConsulClient ofRound = client.Value = created;
            try
            {
                await plan.RunAsync(HandleAsync, Failed, round.Token).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (round.IsCancellationRequested && !stopping.IsCancellationRequested)
            {
                // The configuration was reloaded.
            }
        }

        async Task<bool> HandleAsync(WatchResult result, CancellationToken round)
        {
            await failures.HandleAsync(
                () => watch.Http is { } http ? PostAsync(http, result, stopping) : _commands.RunAsync(watch, result, stopping))
                .ConfigureAwait(false);
            return true;
        }

        // The first attempt also fails at a start and in an election.
        void Failed(string error, TimeSpan pause)
        {
            LogLevel level = pause > WatchPlan.FirstPause ? LogLevel.Error : LogLevel.Warning;
            WatchLog.Errored(_watchLog, level, plan.Parameters.Type, error, GoDuration.Format(GoDuration.FromTimeSpan(pause)));
            failures.OnFailedQuery(error);
        }
    }

    /// <summary>Returns null, or why the request has failed.</summary>
    private async Task<string?> PostAsync(HttpHandlerSettings http, WatchResult result, CancellationToken cancellation)
    {
        using var client = new HttpClientFactory(ProxyUse.Environment)
        {
            SkipsVerification = http.SkipsVerify,
            FollowsRedirects = true,
            KeepsCookies = true,
        }.CreateClient(http.Timeout);
        using var request = new HttpRequestMessage(new HttpMethod(http.Method), http.Path) { Content = new ByteArrayContent(Encoding.UTF8.GetBytes(result.Json + "\n")) };
        request.Content.Headers.ContentType = new MediaTypeHeaderValue("application/json");
        request.Headers.Add("X-Consul-Index", ((ulong)result.Index).ToString(CultureInfo.InvariantCulture));
        foreach (var (name, value) in http.Headers)
            request.Headers.TryAddWithoutValidation(name, value);
        try
        {
            using var answer = await client.SendAsync(request, cancellation).ConfigureAwait(false);
            var body = await answer.Content.ReadAsStringAsync(cancellation).ConfigureAwait(false);
            if (answer.IsSuccessStatusCode)
                WatchLog.HttpOutput(_log, http.Path.OriginalString, body);
            else
                WatchLog.HttpRefused(_log, http.Path.OriginalString, body);
            return answer.IsSuccessStatusCode ? null : $"HTTP status {(int)answer.StatusCode}";
        }
        catch (Exception failure) when (failure is HttpRequestException or TaskCanceledException && !cancellation.IsCancellationRequested)
        {
            WatchLog.HttpFailed(_log, http.Path.OriginalString, WithCause(failure));
            return WithCause(failure);
        }
    }

    /// <summary>Adds the innermost cause, because the text of a failed request often names none.</summary>
    private static string WithCause(Exception failure)
    {
        string cause = failure.GetBaseException().Message;
        bool isComplete = failure is TaskCanceledException || failure.Message.Contains(cause, StringComparison.Ordinal);
        return isComplete ? failure.Message : $"{failure.Message.TrimEnd('.')}: {cause}";
    }

    private sealed record Running(ConfiguredWatch Watch, WatchPlan Plan, WatchFailures Failures, Duties Duties) : IAsyncDisposable
    {
        public ValueTask DisposeAsync() => Duties.DisposeAsync();
    }
}

/// <summary>Log lines of watches.</summary>
internal static partial class WatchLog
{
    [LoggerMessage(140, LogLevel.Warning, "The 'handler' field in watches has been deprecated and replaced with the 'args' field. See https://developer.hashicorp.com/consul/docs/automate/watch")]
    public static partial void OldHandler(ILogger logger);

    [LoggerMessage(EventId = 141, Message = "Watch errored: type={Type} error={Error} retry={Pause}")]
    public static partial void Errored(ILogger logger, LogLevel level, string type, string error, string pause);

    [LoggerMessage(142, LogLevel.Error, "Failed to run watch handler: watch_handler={Handler} error={Error}")]
    public static partial void HandlerFailed(ILogger logger, string handler, string error);

    [LoggerMessage(143, LogLevel.Debug, "watch handler output: watch_handler={Handler} output={Output}")]
    public static partial void HandlerOutput(ILogger logger, string handler, string output);

    [LoggerMessage(144, LogLevel.Trace, "http watch handler output: handler={Handler} output={Output}")]
    public static partial void HttpOutput(ILogger logger, string handler, string output);

    [LoggerMessage(145, LogLevel.Error, "http watch handler failed with output: handler={Handler} output={Output}")]
    public static partial void HttpRefused(ILogger logger, string handler, string output);

    [LoggerMessage(146, LogLevel.Error, "Failed to invoke http watch handler: handler={Handler} error={Error}")]
    public static partial void HttpFailed(ILogger logger, string handler, string error);

    [LoggerMessage(147, LogLevel.Warning, "watch handler has run for a minute, and its watch waits: watch_handler={Handler} pid={Pid}")]
    public static partial void HandlerStuck(ILogger logger, string handler, int pid);

    [LoggerMessage(Level = LogLevel.Warning, Message = "a watch gets an empty result for lack of rights: type={Type} reason={Reason}")]
    public static partial void Hidden(ILogger logger, string type, string reason);
}
