using System.Globalization;
using System.Text;
using System.Text.Json;
using Microsoft.Extensions.Logging;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Storage;

namespace Praetor.Api.Hosting.Server;

/// <summary><c>server_metadata.json</c>: the time when this server last ran. After too long it must not rejoin (gossip-raft 5).</summary>
/// <param name="dataDirectory">The data directory.</param>
/// <param name="time">Clock.</param>
/// <param name="log">Log.</param>
internal sealed class ServerAgeFile(string dataDirectory, TimeProvider time, ILogger log) : IAsyncDisposable
{
    private static readonly TimeSpan s_precision = TimeSpan.FromHours(1);

    /// <summary>A machine without a battery may set its clock by years, soon after its start.</summary>
    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(10);

    private readonly Duties _duties = new(time);
    private readonly string _path = Path.Join(dataDirectory, "server_metadata.json");
    private DateTimeOffset _written;
    private ITimer? _timer;

    private DutyState Writing => field ??= _duties.State("server metadata");

    /// <summary>Returns the reason why the server must not join other voters again, or null.</summary>
    public string? Refusal(TimeSpan maxAge)
    {
        if (!File.Exists(_path))
            return null;
        return time.GetUtcNow() - LastSeen() <= maxAge
            ? null
            : "refusing to rejoin cluster because server has been offline for more than the configured "
                + $"server_rejoin_age_max ({GoDuration.Format(GoDuration.FromTimeSpan(maxAge))}). "
                + "To start it, raise server_rejoin_age_max. If the whole cluster was off, do that on every server, and wipe no data dir: "
                + "it may hold the last copy. Only if the other servers have a leader, you can instead start this one with a new data dir";
    }

    /// <summary>Reads the time. If the file is unreadable, uses the time of its last change, so that the server can start.</summary>
    private DateTimeOffset LastSeen()
    {
        try
        {
            using var document = JsonDocument.Parse(File.ReadAllBytes(_path));
            return DateTimeOffset.FromUnixTimeSeconds(document.RootElement.GetProperty("last_seen_unix").GetInt64());
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException or JsonException or InvalidOperationException or KeyNotFoundException or ArgumentOutOfRangeException or FormatException)
        {
            HostLog.ServerAgeUnreadable(log, _path, unreadable.Message);
            return new DateTimeOffset(File.GetLastWriteTimeUtc(_path));
        }
    }

    /// <summary>Writes the current time now, whenever the clock is an hour away from it, and at the stop.</summary>
    public void Start()
    {
        Write();
        _timer = _duties.Timer("server age", WriteIfOutdated).Every(s_period);
    }

    public async ValueTask DisposeAsync()
    {
        if (_timer is null)
            return;
        await _duties.DisposeAsync().ConfigureAwait(false);
        Write();
    }

    private void WriteIfOutdated()
    {
        if (Writing.IsFailing || (time.GetUtcNow() - _written).Duration() >= s_precision)
            Write();
    }

    private void Write()
    {
        _written = time.GetUtcNow();
        try
        {
            string json = string.Create(CultureInfo.InvariantCulture, $"{{\"last_seen_unix\":{_written.ToUnixTimeSeconds()}}}");
            DurableFile.Replace(_path, Encoding.ASCII.GetBytes(json));
            Writing.Set(null);
        }
        catch (Exception unwritable) when (unwritable is IOException or UnauthorizedAccessException)
        {
            if (!Writing.IsFailing)
                HostLog.ServerAgeNotKept(log, _path, unwritable.Message);
            Writing.Set(unwritable.Message);
        }
    }
}
