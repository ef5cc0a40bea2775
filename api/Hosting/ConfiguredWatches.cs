using Praetor.Api.Config;
using Praetor.Api.Config.Schema;
using Praetor.Api.Watches;
using Praetor.Core.Acl;
using Praetor.Core.Doctor;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Agent;

namespace Praetor.Api.Hosting;

/// <summary>The configured watches, which use the agent's own HTTP API (cli 11).</summary>
internal sealed class ConfiguredWatches(AgentContext context, LocalAgent agent, ICallerResolver? callers) : IAsyncDisposable
{
    private WatchRunner? _running;

    /// <summary>The tokens of the watches that run. Secret.</summary>
    public IReadOnlyList<string> Tokens { get; private set; } = [];

    /// <summary>Starts the configured watches.</summary>
    /// <exception cref="AgentStartException">A watch is invalid.</exception>
    public async Task StartAsync()
    {
        if (await RestartAsync(context.Current, repeatsFailed: false).ConfigureAwait(false) is { } error)
            throw new AgentStartException(error);
    }

    /// <summary>Reads the watches of a configuration. Returns null or the error.</summary>
    public static string? Read(AgentConfig config, out List<ConfiguredWatch> watches)
    {
        watches = [];
        foreach (ConfigValue given in config.Registrations.Watches)
        {
            if (ConfiguredWatch.TryRead(given, out ConfiguredWatch watch) is { } error)
                return error;
            watches.Add(watch);
        }

        return watches.Count > 0 && !OwnHttpClient.CanReach(config) ? "watch plans require an HTTP or HTTPS endpoint" : null;
    }

    /// <summary>Replaces the watches that have changed. If one is invalid, returns an error and changes nothing.</summary>
    /// <param name="config">The configuration.</param>
    /// <param name="repeatsFailed">Also replaces those whose handler has failed.</param>
    public async Task<string?> RestartAsync(AgentConfig config, bool repeatsFailed)
    {
        if (Read(config, out List<ConfiguredWatch> watches) is { } error)
            return error;
        if (_running is { } running)
            await running.ReplaceAsync(watches, repeatsFailed).ConfigureAwait(false);
        else if (watches.Count > 0)
            _running = WatchRunner.Start(watches, () => OwnHttpClient.SettingsOf(context), context.Loggers, context.Time,
                new WatchHost(() => agent.NextAccessChange, RightsAsync, context.Duties.Receiver));

        Tokens = watches.ConvertAll(static watch => watch.Parameters.Token);
        return null;
    }

    /// <summary>Lists the stuck handlers for the doctor. Their commands are left out, because they may hold secrets.</summary>
    public List<Symptom> Symptoms() => (_running?.StuckHandlers() ?? [])
        .ConvertAll(stuck => new Symptom(SymptomKind.StuckWatch, "", $"process {stuck.ProcessId}, for the type {stuck.Type}"));

    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _running, null) is { } running)
            await running.DisposeAsync().ConfigureAwait(false);
    }

    private async Task<Authorizer?> RightsAsync(string token, CancellationToken cancellation)
    {
        try
        {
            string secret = token.Length > 0 ? token : context.Tokens[AgentTokens.Default];
            Caller caller = await callers.CallerAsync(secret, cancellation).ConfigureAwait(false);
            return caller.AccessorId == Caller.Unresolved ? null : caller.Authorizer;
        }
        catch (Exception) when (!cancellation.IsCancellationRequested)
        {
            // The handler must get its result all the same. If the cause lasts, the next query fails.
            return null;
        }
    }
}
