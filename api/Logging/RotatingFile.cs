using System.Globalization;
using Praetor.Api.Config;
using Praetor.Core;

namespace Praetor.Api.Logging;

/// <summary>
/// A log file: appended, and renamed when it is too old or too large (config 5.9). Used by the log's writer thread alone. A failure to write
/// or rename is an <see cref="IOException"/>, which the writer survives.
/// </summary>
internal sealed class RotatingFile : SequentialStream
{
    private const string DefaultName = "consul.log";

    private readonly LogFile _settings;
    private readonly TimeProvider _time;
    private readonly string _path;
    private FileStream? _file;
    private long _openedAt;

    /// <summary>Opens nothing yet.</summary>
    public RotatingFile(LogFile settings, TimeProvider time)
    {
        _settings = settings;
        _time = time;
        _path = Path.EndsInDirectorySeparator(settings.Path) ? settings.Path + DefaultName : settings.Path;
    }

    /// <inheritdoc/>
    public override bool CanWrite => true;

    /// <inheritdoc/>
    public override void Write(ReadOnlySpan<byte> buffer)
    {
        try
        {
            if (_file is not null && IsFull(buffer.Length))
                Rotate();
            bool isNew = _file is null;
            (_file ??= Open()).Write(buffer);
            // Also at the start: an agent that restarts often may never rotate.
            if (isNew && _settings.RotateMaxFiles != 0)
                Prune();
        }
        catch (UnauthorizedAccessException e)
        {
            throw new IOException(e.Message, e);
        }
    }

    /// <inheritdoc/>
    public override void Flush() => _file?.Flush();

    /// <inheritdoc/>
    protected override void Dispose(bool disposing)
    {
        if (disposing)
            _file?.Dispose();
        base.Dispose(disposing);
    }

    private bool IsFull(int nextBytes) =>
        (_settings.RotateBytes > 0 && _file!.Length + nextBytes > _settings.RotateBytes)
        || (_settings.RotateDuration > TimeSpan.Zero && _time.GetElapsedTime(_openedAt) >= _settings.RotateDuration);

    private FileStream Open()
    {
        var options = new FileStreamOptions { Mode = FileMode.Append, Access = FileAccess.Write, Share = FileShare.ReadWrite, BufferSize = 0 };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = _settings.Mode;
        if (Path.GetDirectoryName(_path) is { Length: > 0 } directory)
            Directory.CreateDirectory(directory);
        _openedAt = _time.GetTimestamp();
        return new FileStream(_path, options);
    }

    private void Rotate()
    {
        _file?.Dispose();
        _file = null;
        var (stem, extension) = SplitName();
        var nanoseconds = (_time.GetUtcNow() - DateTimeOffset.UnixEpoch).Ticks * 100;
        File.Move(_path, $"{stem}-{nanoseconds.ToString(CultureInfo.InvariantCulture)}{extension}", overwrite: true);
    }

    /// <summary>Deletes the oldest rotated files. Others of a similar name stay, such as consul-audit.log or consul-1.log.</summary>
    private void Prune()
    {
        const int NanosecondDigits = 19;
        var (stem, extension) = SplitName();
        var directory = Path.GetDirectoryName(stem) is { Length: > 0 } parent ? parent : ".";
        string prefix = $"{Path.GetFileName(stem)}-";
        bool IsRotated(string path) =>
            Path.GetFileName(path)[prefix.Length..^extension.Length] is { Length: NanosecondDigits } time && time.All(char.IsAsciiDigit);
        string[] rotated = [.. Directory.EnumerateFiles(directory, $"{prefix}*{extension}").Where(IsRotated).Order(StringComparer.Ordinal)];
        for (var i = 0; i < rotated.Length - Math.Max(0, _settings.RotateMaxFiles); i++)
            File.Delete(rotated[i]);
    }

    private (string Stem, string Extension) SplitName()
    {
        var extension = Path.GetExtension(_path);
        return extension.Length == 0 ? (_path, ".log") : (_path[..^extension.Length], extension);
    }
}
