using System.Buffers;
using Microsoft.Extensions.Logging;
using Praetor.Api.Http.Reads;
using Praetor.Api.Logging;

namespace Praetor.Api.Http.Agent;

/// <summary>agent/monitor: the agent's log until the client goes or loses its right (http-agent 2.5). Thread-safe.</summary>
internal sealed class MonitorEndpoint(Func<LogLevel, bool, LogMonitor> open)
{
    public async ValueTask StreamAsync(ApiRequest request)
    {
        string wanted = request.Query.Get("loglevel");
        if (!LogLevels.TryParse(wanted.Length > 0 ? wanted : "INFO", out LogLevel level))
        {
            await request.RespondErrorAsync(400, $"Unknown log level: {wanted}").ConfigureAwait(false);
            return;
        }

        using LogMonitor monitor = open(level, request.Query.Has("logjson"));
        using var stream = new EventStream(request, ContentTypes.Text);
        await stream.StartAsync().ConfigureAwait(false);
        var lines = new ArrayBufferWriter<byte>();
        while (true)
        {
            Task<bool> hasLines = monitor.Lines.WaitToReadAsync(request.Aborted).AsTask();
            if (!await stream.WaitAsync(hasLines).ConfigureAwait(false) || !await hasLines.ConfigureAwait(false))
                return;
            lines.ResetWrittenCount();
            while (monitor.Lines.TryRead(out byte[]? line))
                lines.Write(line);
            if (!await stream.WriteAsync(lines.WrittenMemory).ConfigureAwait(false))
                return;
        }
    }
}
