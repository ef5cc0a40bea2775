using System.Buffers.Binary;
using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Net.Security;
using System.Net.Sockets;
using Praetor.Core;
using Praetor.Core.Codec;
using Praetor.Core.Import;
using Praetor.Runtime.Agent.Checks.Dialing;
using Praetor.Runtime.Outbound;

namespace Praetor.Runtime.Agent.Checks.Probes;

/// <summary>
/// Calls grpc.health.v1.Health/Check over a connection of its own. The target is "host:port" or "host:port/service"; SERVING is passing.
/// </summary>
internal sealed class GrpcProbe(CheckSpec spec, string userAgent, Dialer dialer, TlsDialer tls) : ICheckProbe
{
    private const int FrameHeaderBytes = 5;
    private const int MaxAnswerBytes = 16 * 1024;
    private static readonly string[] s_serving = ["UNKNOWN", "SERVING", "NOT_SERVING", "SERVICE_UNKNOWN"];

    private static readonly string[] s_codes =
    [
        "OK", "Canceled", "Unknown", "InvalidArgument", "DeadlineExceeded", "NotFound", "AlreadyExists", "PermissionDenied", "ResourceExhausted",
        "FailedPrecondition", "Aborted", "OutOfRange", "Unimplemented", "Internal", "Unavailable", "DataLoss", "Unauthenticated",
    ];

    private readonly string _target = spec.ProxyGrpc.Length > 0 ? spec.ProxyGrpc : spec.Grpc;

    public TimeSpan Timeout { get; } = ProbeTimeout.Of(spec, ProbeTimeout.Network);

    public async ValueTask<CheckResult> RunAsync(CancellationToken deadline)
    {
        var slash = _target.IndexOf('/', StringComparison.Ordinal);
        var address = slash < 0 ? _target : _target[..slash];
        var service = slash < 0 ? "" : _target[(slash + 1)..];
        try
        {
            var target = HostPort.Parse("tcp", address);
            // Kestrel refuses "[::]" as an authority.
            var isUnnamed = target.Host.Length == 0 || IPAddress.IPv6Any.Equals(GoAddress.ParsePlain(target.Host));
            var authority = isUnnamed ? target with { Host = "localhost" } : target;
            if (!Uri.TryCreate($"http://{authority}/grpc.health.v1.Health/Check", UriKind.Absolute, out var url))
                return Failed("Unavailable", $"name resolver error: invalid target \"{address}\"");
            await using var connection = await ConnectAsync(target, deadline).ConfigureAwait(false);
            // For https the handler insists on ALPN, which a TLS tunnel before the server may ignore.
            if (connection is SslStream { NegotiatedApplicationProtocol.Protocol.IsEmpty: false })
                url = new Uri($"https://{authority}{url.AbsolutePath}");
            int uses = 0;
            using var http = new HttpClientFactory(ProxyUse.Never)
            {
                // A server that has refused the stream gets the call again, on a new connection.
                Connect = (_, _) => uses++ == 0 ? new(connection) : ConnectAsync(target, deadline),
                Tune = static handler => handler.MaxResponseHeadersLength = HttpProbe.MaxResponseHeadersKb,
            }.CreateInvoker();
            using var request = Request(url, service);
            using var response = await http.SendAsync(request, deadline).ConfigureAwait(false);
            return await JudgeAsync(response, deadline).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            return Unanswered("DeadlineExceeded", SocketErrors.DeadlineExceeded);
        }
        catch (Exception error) when (error is DialException or HttpRequestException or IOException)
        {
            return deadline.IsCancellationRequested
                ? Unanswered("DeadlineExceeded", SocketErrors.DeadlineExceeded)
                : Unanswered("Unavailable", tls.Explain(Describe(error)));
        }
    }

    private async ValueTask<Stream> ConnectAsync(HostPort target, CancellationToken cancellation)
    {
        return spec.GrpcUseTls
            ? await tls.ConnectAsync(DialAsync, target.Host, SslApplicationProtocol.Http2, cancellation).ConfigureAwait(false)
            : new NetworkStream(await DialAsync().ConfigureAwait(false), ownsSocket: true);

        Task<Socket> DialAsync() => dialer.ConnectAsync(target, cancellation);
    }

    private HttpRequestMessage Request(Uri url, string service)
    {
        var request = new HttpRequestMessage(HttpMethod.Post, url)
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new ByteArrayContent(EncodeRequest(service)),
        };
        request.Content.Headers.ContentType = new MediaTypeHeaderValue("application/grpc");
        request.Headers.TryAddWithoutValidation("TE", "trailers");
        request.Headers.TryAddWithoutValidation("User-Agent", userAgent);
        return request;
    }

    /// <summary>A frame (flag, length) with HealthCheckRequest { string service = 1; }.</summary>
    private static byte[] EncodeRequest(string service)
    {
        // Field 1, whose length protobuf writes as FieldWriter does.
        byte[] message = service.Length == 0 ? [] : [0x0a, .. FieldWriter.ToBytes(to => to.Text(service))];
        var frame = new byte[FrameHeaderBytes + message.Length];
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(1), message.Length);
        message.CopyTo(frame, FrameHeaderBytes);
        return frame;
    }

    private async Task<CheckResult> JudgeAsync(HttpResponseMessage response, CancellationToken deadline)
    {
        if (response.StatusCode != HttpStatusCode.OK)
        {
            return Failed("Unavailable", string.Create(CultureInfo.InvariantCulture,
                $"unexpected HTTP status code received from server: {(int)response.StatusCode} ({response.ReasonPhrase})"));
        }

        var answer = new byte[MaxAnswerBytes];
        var stream = await response.Content.ReadAsStreamAsync(deadline).ConfigureAwait(false);
        var length = await stream.ReadAtLeastAsync(answer, answer.Length, throwOnEndOfStream: false, deadline).ConfigureAwait(false);
        if (length == answer.Length)
            return Failed("ResourceExhausted", "health answer too large");

        // The status follows the body, or stands in the headers when there is none.
        var code = Header(response.TrailingHeaders, "grpc-status") ?? Header(response.Headers, "grpc-status");
        var text = Header(response.TrailingHeaders, "grpc-message") ?? Header(response.Headers, "grpc-message") ?? "";
        if (code is null)
            return Failed("Internal", "server closed the stream without sending trailers");
        if (code != "0")
            return Failed(CodeName(code), Uri.UnescapeDataString(text));
        var status = DecodeStatus(answer.AsSpan(0, length));
        return status switch
        {
            < 0 => Failed("Internal", "malformed health answer"),
            1 => CheckResult.Passing($"gRPC check {_target}: success"),
            _ => CheckResult.Critical($"gRPC {_target} serving status: {(status < s_serving.Length ? s_serving[status] : status.ToString(CultureInfo.InvariantCulture))}"),
        };
    }

    /// <summary>HealthCheckResponse { ServingStatus status = 1; } in one uncompressed frame; -1 if it is anything else. An absent field is 0.</summary>
    private static int DecodeStatus(ReadOnlySpan<byte> answer)
    {
        if (answer.Length < FrameHeaderBytes || answer[0] != 0 || BinaryPrimitives.ReadUInt32BigEndian(answer[1..]) != answer.Length - FrameHeaderBytes)
            return -1;
        try
        {
            return (int)Math.Min(new ProtoMessage(answer[FrameHeaderBytes..].ToArray()).Number(1), int.MaxValue);
        }
        catch (FormatException)
        {
            return -1;
        }
    }

    private static string? Header(HttpResponseHeaders headers, string name) =>
        headers.NonValidated.TryGetValues(name, out var values) ? values.ToString() : null;

    private static string CodeName(string code) =>
        int.TryParse(code, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number < s_codes.Length ? s_codes[number] : $"Code({code})";

    private static string Describe(Exception error)
    {
        if (DialException.Find(error) is { } dial)
            return NotConnected(dial);
        string? cause = SocketErrors.Find(error) is { } socketError ? SocketErrors.Reason(socketError) : CertificateFault.AlertIn(error);
        return cause is null ? "error reading server preface: EOF" : $"error reading from server: {cause}";
    }

    private static string NotConnected(DialException dial)
    {
        var isOfTls = dial.Kind is DialFailure.Handshake or DialFailure.Certificate or DialFailure.NotTls;
        var stage = isOfTls ? "authentication handshake failed" : "Error while dialing";
        return $"connection error: desc = \"transport: {stage}: {dial.Message}\"";
    }

    private static CheckResult Unanswered(string code, string description) => Failed(code, description) with { IsUnanswered = true };

    private static CheckResult Failed(string code, string description) => CheckResult.Critical($"rpc error: code = {code} desc = {description}");
}
