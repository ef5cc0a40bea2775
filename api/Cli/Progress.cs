using Praetor.Core.Background;

namespace Praetor.Api.Cli;

/// <summary>
/// One line on standard error that shows how far a long step is, until it is disposed. It appears after a second, and only on a terminal.
/// Thread-safe.
/// </summary>
internal sealed class Progress : IDisposable
{
    private readonly Lock _gate = new();
    private readonly CliIo _io;
    private readonly Func<string> _describe;
    private readonly long _begun;
    private readonly ITimer? _timer;
    private int _width;
    private bool _hasEnded;

    /// <summary>Begins to show what <paramref name="describe"/> returns. Any thread calls that.</summary>
    public Progress(CliIo io, Func<string> describe)
    {
        (_io, _describe, _begun) = (io, describe, io.Time.GetTimestamp());
        if (io.IsErrorTerminal())
            _timer = new DutyTimer(io.Time, "progress bar", Draw).Every(TimeSpan.FromMilliseconds(250), first: TimeSpan.FromSeconds(1));
    }

    /// <summary>Shows the position in a file, and its share unless the file grows. At its end, shows <paramref name="after"/>.</summary>
    public static Progress Of(CliIo io, string step, Stream file, bool isGrowing = false, string? after = null) => new(io, () =>
    {
        try
        {
            long done = file.Position, all = isGrowing ? 0 : file.Length;
            string share = all > 0 ? $", {done * 100 / all}%" : "";
            return after is not null && done == all ? after : $"{step}: {done >> 20} MB{share}";
        }
        catch (Exception unknown) when (unknown is ObjectDisposedException or NotSupportedException)
        {
            // It is a pipe, or was closed when it had been sent.
            return step;
        }
    });

    /// <summary>Writes a line to standard output, which may be the same terminal.</summary>
    public void WriteLine(string line)
    {
        lock (_gate)
        {
            bool wasShown = _width > 0;
            Clear();
            _io.Out.WriteLine(CliOutput.Plain(line));
            if (wasShown)
                Draw();
        }
    }

    /// <summary>Removes the line.</summary>
    public void Dispose()
    {
        _timer?.Dispose();
        lock (_gate)
        {
            _hasEnded = true;
            Clear();
        }
    }

    private void Draw()
    {
        lock (_gate)
        {
            if (_hasEnded)
                return;
            string line = $"{_describe()} ({(long)_io.Time.GetElapsedTime(_begun).TotalSeconds}s)".PadRight(_width);
            _width = line.Length;
            _io.Error.WriteExact("\r" + line);
        }
    }

    /// <summary>Spaces work on every terminal, unlike escape sequences.</summary>
    private void Clear()
    {
        if (_width > 0)
            _io.Error.WriteExact($"\r{new string(' ', _width)}\r");
        _width = 0;
    }
}
