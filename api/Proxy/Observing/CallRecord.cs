using System.Net;
using Praetor.Api.Proxy.Listeners;
using Praetor.Transport.Http1;

namespace Praetor.Api.Proxy.Observing;

/// <summary>What is known about a request or a TCP session, for access logs and header values. An HTTP/1.1 connection reuses one.</summary>
/// <param name="connection">The client's.</param>
/// <param name="request">Null for TCP.</param>
internal sealed class CallRecord(Connection connection, RequestHead? request)
{
    public const string OriginalPathHeader = "x-envoy-original-path";

    private long _began = connection.Services.Time.GetTimestamp();

    public Connection Connection => connection;

    public RequestHead? Request => request;

    public TimeSpan Elapsed => connection.Services.Time.GetElapsedTime(_began);

    /// <summary>0 until the response begins.</summary>
    public int Status { get; set; }

    public HeaderList? ResponseHeaders { get; private set; }

    /// <summary>The path before this proxy rewrote it.</summary>
    public string? OriginalPath { get; set; }

    public string? Flags { get; set; }

    public string? Details { get; set; }

    public long BytesReceived { get; set; }

    public long BytesSent { get; set; }

    public string? Cluster { get; set; }

    public string? Upstream { get; set; }

    public EndPoint? UpstreamSource { get; set; }

    public TimeSpan? UpstreamTime { get; set; }

    public string? TlsFailure { get; set; }

    /// <summary>Forgets the last request.</summary>
    public void Begin()
    {
        _began = connection.Services.Time.GetTimestamp();
        BytesReceived = BytesSent = Status = 0;
        OriginalPath = Flags = Details = Cluster = Upstream = TlsFailure = null;
        (ResponseHeaders, UpstreamSource, UpstreamTime) = (null, null, null);
    }

    /// <summary>Copies the headers, because their connection serves another client by the time of the log line.</summary>
    public void KeepHeaders(ResponseHead response)
    {
        ResponseHeaders = new HeaderList();
        foreach (Header header in response.Headers.All)
            ResponseHeaders.Add(header.Name, header.Value);
    }
}
