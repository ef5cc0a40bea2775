using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace Praetor.Tests.Support;

/// <summary>A log that a test looks at.</summary>
internal sealed class RecordedLog : ILogger
{
    private readonly ConcurrentQueue<(LogLevel Level, string Text)> _lines = new();

    /// <summary>Lines so far.</summary>
    public IReadOnlyCollection<(LogLevel Level, string Text)> Lines => _lines;

    public bool Contains(string text) => _lines.Any(line => line.Text.Contains(text, StringComparison.Ordinal));

    public void Clear() => _lines.Clear();

    /// <summary>Waits for a line; <paramref name="meanwhile"/> moves things on.</summary>
    public async Task UntilAsync(string text, Action? meanwhile = null)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        while (!Contains(text))
        {
            Assert.False(limit.IsCancellationRequested, $"no line '{text}' in: {string.Join('\n', _lines)}");
            meanwhile?.Invoke();
            await Task.Delay(1);
        }
    }

    public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => true;

    public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
        _lines.Enqueue((logLevel, exception is null ? formatter(state, exception) : $"{formatter(state, exception)} {exception.Message}"));
}
