using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Praetor.Api.Logging;

namespace Praetor.Tests.Support;

/// <summary>Keeps what parts log, each line as operators see it without its time: <c>[WARN]  agent: Check is now critical: check=web ...</c>.</summary>
internal sealed class LogLines(LogLevel least = LogLevel.Debug) : ILoggerFactory
{
    private readonly ConcurrentQueue<string> _lines = new();

    public IReadOnlyCollection<string> All => _lines;

    public ILogger CreateLogger(string categoryName) => new Logger(this, categoryName);

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    public void Dispose()
    {
    }

    private sealed class Logger(LogLines lines, string name) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= lines.Least;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (IsEnabled(logLevel))
                lines._lines.Enqueue(LogLevels.Bracketed(logLevel) + LogText.Bare(LogRecord.Of(default, logLevel, name, state, exception, formatter)));
        }
    }

    private LogLevel Least { get; } = least;
}
