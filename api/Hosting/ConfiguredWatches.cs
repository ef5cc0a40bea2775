using Praetor.Api.Config;
using Praetor.Api.Config.Schema;
using Praetor.Api.Watches;
using Praetor.Core.Doctor;
using Praetor.Runtime.Agent;

namespace Praetor.Api.Hosting;

/// <summary>The configured watches, which use the agent's own HTTP API (cli 11).</summary>
internal sealed class ConfiguredWatches(AgentContext context, LocalAgent agent) : IAsyncDisposable
{
    private WatchRunner? _running;

    /// <summary>The tokens of the watches that run. Secret.</summary>
    public IReadOnlyList<string> Tokens { get; private set; } = [];

    /// <summary>Starts the configured watches.</summary>
    /// <exception cref="AgentStartException">A watch is invalid.</exception>
    public async Task StartAsync()
    {
        if (await RestartAsync(context.Current).ConfigureAwait(false) is { } error)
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
    public async Task<string?> RestartAsync(AgentConfig config)
    {
        if (Read(config, out List<ConfiguredWatch> watches) is { } error)
            return error;
        if (_running is { } running)
            await running.ReplaceAsync(watches).ConfigureAwait(false);
        else if (watches.Count > 0)
            _running = WatchRunner.Start(
                watches, () => OwnHttpClient.SettingsOf(context), context.Loggers, context.Time, () => agent.NextAccessChange);

        Tokens = watches.ConvertAll(static watch => watch.Parameters.Token);
        return null;
    }

    /// <summary>Lists the stuck handlers for the doctor. Their commands are left out, because they may hold secrets.</summary>
    public List<Symptom> Symptoms(string node) => (_running?.StuckHandlers() ?? [])
        .ConvertAll(stuck => new Symptom(SymptomKind.StuckWatch, node, $"process {stuck.ProcessId}, for the type {stuck.Type}"));

    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _running, null) is { } running)
            await running.DisposeAsync().ConfigureAwait(false);
    }
}
