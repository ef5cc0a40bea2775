using System.Net.Sockets;
using System.Text;
using Microsoft.Extensions.Logging;
using Praetor.Api.Logging;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;

namespace Praetor.Tests.Cli;

/// <summary>enable_syslog and syslog_facility (config 5.9).</summary>
public sealed class SyslogSocketTests : IDisposable
{
    private readonly TemporaryDirectory _files = new();
    private readonly ManualTime _time = new();

    public void Dispose() => _files.Dispose();

    private string DaemonPath => Path.Combine(_files.Path, "log");

    [Theory]
    [InlineData("LOCAL0", LogLevel.Information, 133)]
    [InlineData("local7", LogLevel.Warning, 188)]
    [InlineData("DAEMON", LogLevel.Error, 27)]
    [InlineData("USER", LogLevel.Debug, 14)]
    public async Task A_line_goes_with_facility_and_severity_instead_of_time_and_level(string facility, LogLevel level, int priority)
    {
        using Socket daemon = Listen();
        (SyslogSocket? socket, string? error) = await SyslogSocket.OpenAsync(facility, [DaemonPath], _time, static _ => { }, TestContext.Current.CancellationToken);
        Assert.Null(error);
        using var log = new AgentLog([], LogLevel.Trace, json: false, _time, socket);

        log.CreateLogger("agent.server").Log(level, "hello");

        Assert.Matches($@"^<{priority}>[A-Z][a-z]{{2}} [ 0-9][0-9] \d\d:\d\d:\d\d consul\[\d+\]: agent\.server: hello\n$", await ReceiveAsync(daemon));
    }

    [Fact]
    public async Task A_daemon_that_was_started_again_gets_the_next_line()
    {
        Socket first = Listen();
        (SyslogSocket? socket, _) = await SyslogSocket.OpenAsync("LOCAL0", [DaemonPath], _time, static _ => { }, TestContext.Current.CancellationToken);
        using var log = new AgentLog([], LogLevel.Trace, json: false, _time, socket);
        // A process that another test starts may still have the descriptor.
        first.Shutdown(SocketShutdown.Both);
        first.Dispose();
        File.Delete(DaemonPath);
        log.CreateLogger("agent").LogInformation("lost");
        using Socket second = Listen();

        log.CreateLogger("agent").LogInformation("heard");

        Assert.EndsWith("agent: heard\n", await ReceiveAsync(second), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Without_a_daemon_the_set_up_is_tried_for_a_minute()
    {
        var told = new List<string>();
        Task<(SyslogSocket? Socket, string? Error)> opening = SyslogSocket.OpenAsync("LOCAL0", [DaemonPath], _time, told.Add, TestContext.Current.CancellationToken);
        for (int i = 0; i < 12; i++)
        {
            Assert.False(opening.IsCompleted);
            _time.Advance(TimeSpan.FromSeconds(5));
        }

        Assert.Equal((null, "Syslog setup did not succeed within timeout (1m0s)."), await opening);
        Assert.Equal(12, told.Count);
    }

    [Fact]
    public async Task An_unknown_facility_is_refused_at_once()
    {
        Assert.Equal((null, "Syslog setup error: invalid syslog facility: NOPE"), await SyslogSocket.OpenAsync("NOPE", [DaemonPath], _time, static _ => { }, TestContext.Current.CancellationToken));
    }

    [Fact]
    public async Task On_a_stream_each_message_is_one_line_however_long_it_is()
    {
        using Socket daemon = Listen(SocketType.Stream);
        string tooLong = new('x', 9000);
        using (AgentLog log = await OpenAsync())
        {
            log.CreateLogger("agent").LogInformation("one\n<0>two");
            log.CreateLogger("agent").LogInformation("{Text}", tooLong);
            log.CreateLogger("agent").LogInformation("last");
        }

        Assert.Collection(await LinesAsync(daemon),
            static line => Assert.Matches("^<133>.*agent: one.+two$", line),
            static line => Assert.Equal(8191, line.Length),
            static line => Assert.Matches("^<133>.*agent: last$", line));
    }

    [Slow]
    [Fact]
    public async Task A_stream_that_is_not_read_costs_whole_lines_and_no_time()
    {
        using Socket daemon = Listen(SocketType.Stream);
        (SyslogSocket? socket, _) = await SyslogSocket.OpenAsync("LOCAL0", [DaemonPath], _time, Assert.Fail, CancellationToken.None);
        using (socket)
        {
            for (int i = 0; i < 5000; i++)
                socket!.Send(LogRecord.Of(default, LogLevel.Information, "agent", new string('x', 4000), null, static (text, _) => text));
        }

        string[] lines = await LinesAsync(daemon);
        Assert.InRange(lines.Length, 2, 4999);
        Assert.All(lines[..^1], static line => Assert.Matches("^<133>[^<]*agent: x{4000}$", line));
    }

    [Fact]
    public async Task A_daemon_that_does_not_read_is_blocked_until_it_has_room()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "only Linux tells whether the other side of a datagram socket has room");
        using Socket daemon = Listen();
        using AgentLog log = await OpenAsync();
        for (int i = 0; i < 5000; i++)
            log.CreateLogger("agent").LogInformation("unread");
        Assert.Equal(["syslog"], log.BlockedSinks());

        while (daemon.Available > 0)
            await ReceiveAsync(daemon);

        Assert.Empty(log.BlockedSinks());
    }

    private async Task<AgentLog> OpenAsync()
    {
        (SyslogSocket? socket, _) = await SyslogSocket.OpenAsync("LOCAL0", [DaemonPath], _time, Assert.Fail, CancellationToken.None);
        return new AgentLog([], LogLevel.Trace, json: false, _time, socket);
    }

    private static async Task<string[]> LinesAsync(Socket daemon)
    {
        using var reader = new StreamReader(new NetworkStream(await daemon.AcceptAsync(TestContext.Current.CancellationToken), true));
        return (await reader.ReadToEndAsync(TestContext.Current.CancellationToken)).TrimEnd('\n').Split('\n');
    }

    private Socket Listen(SocketType type = SocketType.Dgram)
    {
        var daemon = new Socket(AddressFamily.Unix, type, ProtocolType.Unspecified);
        daemon.Bind(new UnixDomainSocketEndPoint(DaemonPath));
        if (type == SocketType.Stream)
            daemon.Listen();
        return daemon;
    }

    private static async Task<string> ReceiveAsync(Socket daemon)
    {
        byte[] buffer = new byte[4096];
        return Encoding.UTF8.GetString(buffer, 0, await daemon.ReceiveAsync(buffer, TestContext.Current.CancellationToken));
    }
}
