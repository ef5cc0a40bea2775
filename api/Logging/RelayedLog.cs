using Microsoft.Extensions.Logging;

namespace Praetor.Api.Logging;

/// <summary>The log of an agent that begins beside Consul, whose lines it must not be taken for. Thread-safe.</summary>
/// <param name="first">Where the lines go at first.</param>
internal sealed class RelayedLog(AgentLog first) : ILoggerFactory
{
    /// <summary>Where the lines go.</summary>
    public AgentLog Target { get; set; } = first;

    /// <summary>While it returns true, lines above DEBUG are written as DEBUG.</summary>
    public Func<bool> IsQuiet { get; init; } = static () => false;

    public ILogger CreateLogger(string categoryName) => new Logger(this, categoryName);

    public void AddProvider(ILoggerProvider provider) => Target.AddProvider(provider);

    public void Dispose()
    {
        // The targets belong to the process.
    }

    private sealed class Logger(RelayedLog relay, string name) : ILogger
    {
        private Tuple<AgentLog, ILogger>? _last;

        private ILogger Current => (_last is { } last && last.Item1 == relay.Target ? last : Renew(relay.Target)).Item2;

        public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => Current.IsEnabled(LevelOf(logLevel));

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Current.Log(LevelOf(logLevel), eventId, state, exception, formatter);

        private Tuple<AgentLog, ILogger> Renew(AgentLog target) => _last = Tuple.Create(target, target.CreateLogger(name));

        private LogLevel LevelOf(LogLevel level) => level > LogLevel.Debug && relay.IsQuiet() ? LogLevel.Debug : level;
    }
}
