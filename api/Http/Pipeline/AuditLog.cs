using System.Globalization;
using Microsoft.Extensions.Logging;
using Praetor.Api.Config;
using Praetor.Api.Logging;
using Praetor.Core;
using Praetor.Core.Acl;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Core.Json;

namespace Praetor.Api.Http.Pipeline;

/// <summary>
/// Writes one line of JSON for each answered request, in the form of Consul Enterprise: who asked for what, whether it was permitted, and the status. It never holds a
/// secret. Requests do not wait for the disk: if it is slow or full, lines are lost, and the next line and the agent's log say so. Thread-safe.
/// </summary>
internal sealed class AuditLog : IDisposable
{
    private readonly DutyState _writing = new("audit log") { Patience = TimeSpan.Zero, Lapse = TimeSpan.FromMinutes(1) };
    private readonly LogQueues _queues;
    private readonly RotatingFile[] _files;
    private readonly TimeProvider _time;
    private readonly LogPace _unknownTokens = new(1);

    /// <summary>Opens the files and starts writing.</summary>
    /// <exception cref="IOException">A file cannot be opened.</exception>
    public AuditLog(IEnumerable<LogFile> sinks, TimeProvider time, ILogger log)
    {
        _time = time;
        _files = [.. sinks.Select(sink => new RotatingFile(sink, time))];
        foreach (RotatingFile file in _files)
            file.Write([]);
        var failures = new LogPace(1);
        _queues = new LogQueues(_files, lost => Line("lost", json => json.Member("count"u8, lost)), time, failure =>
        {
            _writing.Set(failure.Message);
            if (failures.MayWrite(0, Environment.TickCount64, out long leftOut))
                HttpLog.AuditFailed(log, failure.Message + LogPace.More(leftOut));
        });
        _queues.Start();
    }

    /// <summary>Adds the line of a request that has been answered.</summary>
    public void Write(ApiRequest request)
    {
        // A flood of wrong tokens must not fill the disk: one line a second tells of all.
        long leftOut = 0;
        if (ReferenceEquals(request.Caller, Caller.Unknown) && !_unknownTokens.MayWrite(0, Environment.TickCount64, out leftOut))
            return;
        int status = request.AnsweredStatus;
        _queues.Add(Line("audit", json =>
        {
            json.Member("version"u8, "1");
            json.Member("type"u8, "HTTPEvent");
            json.Name("auth"u8);
            json.BeginObject();
            json.Member("accessor_id"u8, request.Caller.AccessorId);
            json.EndObject();
            json.Name("request"u8);
            json.BeginObject();
            json.Member("operation"u8, request.Method);
            json.Member("endpoint"u8, request.LoggedUrl);
            json.Member("remote_addr"u8, request.LoggedClient);
            json.EndObject();
            json.Name("response"u8);
            json.BeginObject();
            json.Member("status"u8, status.ToString(CultureInfo.InvariantCulture));
            json.EndObject();
            json.Member("stage"u8, "OperationComplete");
            json.Member("decision"u8, status == 403 ? "denied" : "allowed");
            json.MemberIfNotZero("more_like_this"u8, leftOut);
        }));
    }

    /// <summary>Writes what is queued.</summary>
    public void Dispose()
    {
        _queues.Dispose();
        foreach (RotatingFile file in _files)
            file.Dispose();
    }

    private byte[] Line(string type, Action<GoJsonWriter> writePayload) =>
    [
        .. CompactJson.BytesOf(json =>
        {
            json.BeginObject();
            json.Member("created_at"u8, GoTime.Format(_time.GetUtcNow()));
            json.Member("event_type"u8, type);
            json.Name("payload"u8);
            json.BeginObject();
            writePayload(json);
            json.EndObject();
            json.EndObject();
        }),
        (byte)'\n',
    ];
}
