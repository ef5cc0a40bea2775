using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using Microsoft.Win32.SafeHandles;
using Praetor.Api.Logging;
using Praetor.Core.Json;
using Praetor.Core.State.Catalog;

namespace Praetor.Api.Proxy.Observing;

/// <summary>Writes one line for each request or TCP session (dataplane 5.7). A slow destination loses lines and holds up no traffic. Thread-safe.</summary>
internal sealed partial class AccessLog : IDisposable
{
    /// <summary>The format without a setting. An Envoy gets it, too.</summary>
    internal const string DefaultFormat = """
        {"start_time":"%START_TIME%","route_name":"%ROUTE_NAME%","method":"%REQ(:METHOD)%","path":"%REQ(X-ENVOY-ORIGINAL-PATH?:PATH)%","protocol":"%PROTOCOL%",
        "response_code":"%RESPONSE_CODE%","response_flags":"%RESPONSE_FLAGS%","response_code_details":"%RESPONSE_CODE_DETAILS%",
        "connection_termination_details":"%CONNECTION_TERMINATION_DETAILS%","bytes_received":"%BYTES_RECEIVED%","bytes_sent":"%BYTES_SENT%","duration":"%DURATION%",
        "upstream_service_time":"%RESP(X-ENVOY-UPSTREAM-SERVICE-TIME)%","x_forwarded_for":"%REQ(X-FORWARDED-FOR)%","user_agent":"%REQ(USER-AGENT)%",
        "request_id":"%REQ(X-REQUEST-ID)%","authority":"%REQ(:AUTHORITY)%","upstream_host":"%UPSTREAM_HOST%","upstream_cluster":"%UPSTREAM_CLUSTER%",
        "upstream_local_address":"%UPSTREAM_LOCAL_ADDRESS%","downstream_local_address":"%DOWNSTREAM_LOCAL_ADDRESS%","downstream_remote_address":"%DOWNSTREAM_REMOTE_ADDRESS%",
        "requested_server_name":"%REQUESTED_SERVER_NAME%","upstream_transport_failure_reason":"%UPSTREAM_TRANSPORT_FAILURE_REASON%"}
        """;

    // Linux: F_SETFL and O_APPEND.
    private const int SetFlags = 4;
    private const int Append = 0x400;

    private readonly Func<CallRecord, byte[]> _render;
    private readonly LogQueue _queue;
    private volatile Stream? _sink;
    private bool _mayOpen;

    /// <summary>Throws if the format is unusable.</summary>
    public AccessLog(AccessLogs settings, Action<Exception> onFailure)
    {
        Settings = settings;
        if (settings.TextFormat.Length > 0)
        {
            var format = new CallFormat(settings.TextFormat.TrimEnd('\n') + "\n");
            _render = record => Encoding.Latin1.GetBytes(format.Render(record, "-"));
        }
        else
        {
            using var document = JsonDocument.Parse(settings.JsonFormat.Length > 0 ? settings.JsonFormat : DefaultFormat);
            Action<GoJsonWriter, CallRecord> write = WriterOf(document.RootElement);
            _render = record => [.. CompactJson.BytesOf(json => write(json, record)), (byte)'\n'];
        }

        _queue = new LogQueue(() => Sink(onFailure), static lost => Encoding.UTF8.GetBytes($"{{\"lost_lines\":{lost}}}\n"), onFailure);
        _queue.Start();
    }

    public AccessLogs Settings { get; }

    /// <summary>Asks the writer's thread to open the destination. A named pipe blocks that thread until it has a reader.</summary>
    public void Open()
    {
        if (_sink is null && !Interlocked.Exchange(ref _mayOpen, true))
            _queue.Add([]);
    }

    public void Write(CallRecord record) => _queue.Add(_render(record));

    public void Dispose()
    {
        _queue.Dispose();
        // A writer that is stuck still needs the stream; the collector closes it then.
        if (_queue.HasEnded)
            _sink?.Dispose();
    }

    private Stream? Sink(Action<Exception> onFailure)
    {
        try
        {
            if (_sink is null && Interlocked.Exchange(ref _mayOpen, false))
                _sink = Settings.Type == "file" ? OpenFile(Settings.Path)
                    : Settings.Type == "stderr" ? Console.OpenStandardError() : Console.OpenStandardOutput();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ArgumentException or NotSupportedException)
        {
            onFailure(error);
        }

        return _sink;
    }

    private static Action<GoJsonWriter, CallRecord> WriterOf(JsonElement template)
    {
        if (template.ValueKind == JsonValueKind.String)
        {
            var format = new CallFormat(template.GetString()!);
            return (json, record) => Write(json, format.ValueOf(record));
        }

        if (template.ValueKind == JsonValueKind.Array)
        {
            Action<GoJsonWriter, CallRecord> items = static (json, _) => json.BeginArray();
            foreach (JsonElement item in template.EnumerateArray())
                items += WriterOf(item);
            return items + (static (json, _) => json.EndArray());
        }

        if (template.ValueKind != JsonValueKind.Object)
        {
            byte[] constant = Encoding.UTF8.GetBytes(template.GetRawText());
            return (json, _) => json.Raw(constant);
        }

        Action<GoJsonWriter, CallRecord> steps = static (json, _) => json.BeginObject();
        foreach (JsonProperty member in template.EnumerateObject())
        {
            string name = member.Name;
            steps += (json, _) => json.Name(name);
            steps += WriterOf(member.Value);
        }

        return steps + (static (json, _) => json.EndObject());
    }

    private static void Write(GoJsonWriter json, object? value)
    {
        byte[] bytes = Encoding.Latin1.GetBytes(value?.ToString() ?? "null");
        if (value is null or long)
            json.Raw(bytes);
        else
            json.Any(Encoding.UTF8.GetString(bytes));
    }

    private static FileStream OpenFile(string path)
    {
        var options = new FileStreamOptions { Mode = FileMode.Append, Access = FileAccess.Write, Share = FileShare.ReadWrite | FileShare.Delete, BufferSize = 0 };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        var file = new FileStream(path, options);
        // All proxies of a machine get the same path. The runtime only seeks to the end once, so they would overwrite each other.
        if (OperatingSystem.IsLinux())
            _ = Control(file.SafeFileHandle, SetFlags, Append);
        return file;
    }

    [LibraryImport("libc", EntryPoint = "fcntl")]
    private static partial int Control(SafeFileHandle file, int command, int flags);
}
