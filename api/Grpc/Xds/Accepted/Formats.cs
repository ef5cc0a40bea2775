using System.Text.RegularExpressions;
using Praetor.Core.Codec;

namespace Praetor.Api.Grpc.Xds.Accepted;

/// <summary>
/// Prepares a user's text for Envoy's formatter, which reads the values of headers and the formats of logs (dataplane 5.7). Only the
/// operators listed here pass. Others could copy Envoy's environment into a request, or make Envoy refuse a whole listener.
/// </summary>
/// <param name="is140">True if the Envoy is known to be 1.40 or later.</param>
/// <param name="report">Gets a line for each operator that is left out. Optional.</param>
internal sealed partial class Formats(bool is140, Action<string>? report)
{
    private const string Word = @"[A-Za-z0-9_.\-/]+";
    private const string Header = @":?[A-Za-z0-9_.\-]+";
    private const string Headers = $@"\({Header}(?:\?{Header})?\)";
    private const string Length = "(?::[0-9]{1,9})?";
    private const string Moment = "(?:DS_[RT]X_(?:BEG|END)|US_(?:[RT]X|CX)_(?:BEG|END)|US_HS_END)";

    private static readonly HashSet<string> s_plain = Names("""
        ACCESS_LOG_TYPE BYTES_RECEIVED BYTES_RETRANSMITTED BYTES_SENT CONNECTION_ID CONNECTION_TERMINATION_DETAILS CUSTOM_FLAGS
        DOWNSTREAM_DECOMPRESSED_HEADER_BYTES_RECEIVED DOWNSTREAM_DECOMPRESSED_HEADER_BYTES_SENT DOWNSTREAM_DIRECT_LOCAL_ADDRESS
        DOWNSTREAM_DIRECT_LOCAL_ADDRESS_WITHOUT_PORT DOWNSTREAM_DIRECT_LOCAL_PORT DOWNSTREAM_DIRECT_REMOTE_ADDRESS
        DOWNSTREAM_DIRECT_REMOTE_ADDRESS_WITHOUT_PORT DOWNSTREAM_DIRECT_REMOTE_PORT DOWNSTREAM_HANDSHAKE_DURATION
        DOWNSTREAM_HEADER_BYTES_RECEIVED DOWNSTREAM_HEADER_BYTES_SENT DOWNSTREAM_LOCAL_ADDRESS DOWNSTREAM_LOCAL_ADDRESS_WITHOUT_PORT
        DOWNSTREAM_LOCAL_DNS_SAN DOWNSTREAM_LOCAL_EMAIL_SAN DOWNSTREAM_LOCAL_IP_SAN DOWNSTREAM_LOCAL_OTHERNAME_SAN DOWNSTREAM_LOCAL_PORT
        DOWNSTREAM_LOCAL_SUBJECT DOWNSTREAM_LOCAL_URI_SAN DOWNSTREAM_PEER_CERT DOWNSTREAM_PEER_CERT_V_END DOWNSTREAM_PEER_CERT_V_START
        DOWNSTREAM_PEER_CHAIN_FINGERPRINTS_1 DOWNSTREAM_PEER_CHAIN_FINGERPRINTS_256 DOWNSTREAM_PEER_CHAIN_SERIALS DOWNSTREAM_PEER_DNS_SAN
        DOWNSTREAM_PEER_EMAIL_SAN DOWNSTREAM_PEER_FINGERPRINT_1 DOWNSTREAM_PEER_FINGERPRINT_256 DOWNSTREAM_PEER_IP_SAN
        DOWNSTREAM_PEER_ISSUER DOWNSTREAM_PEER_OTHERNAME_SAN DOWNSTREAM_PEER_SERIAL DOWNSTREAM_PEER_SUBJECT DOWNSTREAM_PEER_URI_SAN
        DOWNSTREAM_REMOTE_ADDRESS DOWNSTREAM_REMOTE_ADDRESS_WITHOUT_PORT DOWNSTREAM_REMOTE_PORT DOWNSTREAM_TLS_CIPHER
        DOWNSTREAM_TLS_SESSION_ID DOWNSTREAM_TLS_VERSION DOWNSTREAM_TRANSPORT_FAILURE_REASON DOWNSTREAM_WIRE_BYTES_RECEIVED
        DOWNSTREAM_WIRE_BYTES_SENT DURATION EMIT_TIME EMIT_TIME_LOCAL FILTER_CHAIN_NAME GRPC_STATUS GRPC_STATUS_NUMBER HOSTNAME
        LOCAL_REPLY_BODY PACKETS_RETRANSMITTED PATH PROTOCOL REQUESTED_SERVER_NAME REQUEST_DURATION REQUEST_HEADERS_BYTES
        REQUEST_TX_DURATION RESPONSE_CODE RESPONSE_CODE_DETAILS RESPONSE_DURATION RESPONSE_FLAGS RESPONSE_FLAGS_LONG RESPONSE_HEADERS_BYTES
        RESPONSE_TRAILERS_BYTES RESPONSE_TX_DURATION ROUNDTRIP_DURATION ROUTE_NAME START_TIME START_TIME_LOCAL STREAM_ID TLS_JA3_FINGERPRINT
        TLS_JA4_FINGERPRINT TRACE_ID UNIQUE_ID UPSTREAM_CLUSTER UPSTREAM_CLUSTER_RAW UPSTREAM_CONNECTION_ID
        UPSTREAM_CONNECTION_POOL_READY_DURATION UPSTREAM_DECOMPRESSED_HEADER_BYTES_RECEIVED UPSTREAM_DECOMPRESSED_HEADER_BYTES_SENT
        UPSTREAM_HEADER_BYTES_RECEIVED UPSTREAM_HEADER_BYTES_SENT UPSTREAM_HOST UPSTREAM_HOST_NAME UPSTREAM_HOST_NAME_WITHOUT_PORT
        UPSTREAM_LOCAL_ADDRESS UPSTREAM_LOCAL_ADDRESS_WITHOUT_PORT UPSTREAM_LOCAL_DNS_SAN UPSTREAM_LOCAL_IP_SAN UPSTREAM_LOCAL_PORT
        UPSTREAM_LOCAL_URI_SAN UPSTREAM_PEER_CERT UPSTREAM_PEER_CERT_V_END UPSTREAM_PEER_CERT_V_START UPSTREAM_PEER_DNS_SAN
        UPSTREAM_PEER_IP_SAN UPSTREAM_PEER_ISSUER UPSTREAM_PEER_SUBJECT UPSTREAM_PEER_URI_SAN UPSTREAM_PROTOCOL UPSTREAM_REMOTE_ADDRESS
        UPSTREAM_REMOTE_ADDRESS_WITHOUT_PORT UPSTREAM_REMOTE_PORT UPSTREAM_REQUEST_ATTEMPT_COUNT UPSTREAM_TLS_CIPHER UPSTREAM_TLS_SESSION_ID
        UPSTREAM_TLS_VERSION UPSTREAM_TRANSPORT_FAILURE_REASON UPSTREAM_WIRE_BYTES_RECEIVED UPSTREAM_WIRE_BYTES_SENT VIRTUAL_CLUSTER_NAME
        """);

    private static readonly HashSet<string> s_plainSince140 = Names("""
        DOWNSTREAM_CX_RTT DOWNSTREAM_DETECTED_CLOSE_TYPE DOWNSTREAM_DIRECT_LOCAL_ADDRESS_ENDPOINT_ID DOWNSTREAM_LOCAL_ADDRESS_ENDPOINT_ID
        DOWNSTREAM_LOCAL_CLOSE_REASON DOWNSTREAM_PEER_ISSUER_FINGERPRINT_256 DOWNSTREAM_PEER_ISSUER_SERIAL DOWNSTREAM_TLS_GROUP
        LISTENER_NAME QUERY_PARAMS ROUTE_RESOLUTION_COUNT ROUTE_RESOLUTION_TIME_US SPAN_ID UPSTREAM_CONNECTION_IDS_ATTEMPTED
        UPSTREAM_DETECTED_CLOSE_TYPE UPSTREAM_HOSTS_ATTEMPTED UPSTREAM_HOSTS_ATTEMPTED_WITHOUT_PORT UPSTREAM_HOST_NAMES_ATTEMPTED
        UPSTREAM_HOST_NAMES_ATTEMPTED_WITHOUT_PORT UPSTREAM_LOCAL_CLOSE_REASON UPSTREAM_REMOTE_ADDRESS_ENDPOINT_ID UPSTREAM_SERVER_NAME
        UPSTREAM_TLS_GROUP
        """);

    /// <summary>For a request, Envoy's remote address is the last one in X-Forwarded-For. Operators then get the direct one.</summary>
    public bool IsForRequests { get; init; }

    /// <summary>Returns the value of a header.</summary>
    public string OfHeader(string text) => OfHeader(text, out _);

    /// <summary>The same, and whether nothing was left out.</summary>
    public string OfHeader(string text, out bool isWhole)
    {
        string value = Clean(text, OnlyInHeaders().IsMatch, out isWhole);
        // Envoy rewrites these old forms even behind an escaped percent sign, and decodes their JSON. That can spell any operator.
        if (!OldForm().IsMatch(Percent().Replace(value, "%")))
            return value;
        report?.Invoke("the value of a header is left out: Envoy would read a part of its text as an operator");
        isWhole = false;
        return "";
    }

    /// <summary>Returns the format of a log. Only those who configure the proxy itself write one, so it may read the environment.</summary>
    public string OfLog(string text) => Clean(text, IsOnlyInLogs, out _);

    private static bool IsOnlyInLogs(string inner) => OnlyInLogs().Match(inner) is { Success: true } found
        && (!found.Groups[1].Success || CelSyntax.IsAccepted(found.Groups[1].Value));

    private static HashSet<string> Names(string words) => [.. words.Split([' ', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries)];

    /// <summary>Escapes each percent sign that begins no operator, and drops the operators that are not listed.</summary>
    private string Clean(string text, Func<string, bool> isOther, out bool isWhole)
    {
        bool keepsAll = true;
        string clean = Percent().Replace(text, found =>
        {
            if (found.Length <= 2)
                return "%%";
            string inner = found.Value[1..^1], name = inner.EndsWith("()", StringComparison.Ordinal) ? inner[..^2] : inner;
            if (s_plain.Contains(name) || WithArguments().IsMatch(inner) || isOther(inner)
                || (is140 && (s_plainSince140.Contains(name) || WithArgumentsSince140().IsMatch(inner))))
            {
                const string Remote = "DOWNSTREAM_REMOTE_";
                bool isRemote = IsForRequests && inner.StartsWith(Remote, StringComparison.Ordinal);
                return isRemote ? $"%DOWNSTREAM_DIRECT_REMOTE_{inner[Remote.Length..]}%" : found.Value;
            }

            keepsAll = false;
            report?.Invoke($"the operator {GoQuote.Quote(found.Groups[1].Value)} is left out: it, or its argument, is not allowed here");
            return "";
        });
        isWhole = keepsAll;
        return clean;
    }

    /// <summary>An escaped percent sign, an operator, or a percent sign that is neither.</summary>
    [GeneratedRegex(@"%%|%([A-Z][A-Z_]{2}[A-Z0-9_]*)(?:\(.*?\))?(?::[0-9]+)?%|%")]
    private static partial Regex Percent();

    /// <summary>Envoy refuses a format of time that can give a new line.</summary>
    [GeneratedRegex($"""
        ^(?: (?:REQ|RESP|TRAILER|STREAM_INFO_REQ){Headers}{Length}
        | QUERY_PARAM\({Word}\){Length}
        | PATH(?:\([WN]Q(?::(?:ORIG|PATH|ORIG_OR_PATH))?\))?{Length}
        | (?:(?:START|EMIT)_TIME(?:_LOCAL)?|(?:DOWN|UP)STREAM_PEER_CERT_V_(?:START|END))\((?!.*%[-_^\#0-9EO]*n)[\x20-'*-\[\]-~]*\)
        | (?:DYNAMIC|UPSTREAM|CLUSTER)_METADATA\({Word}(?::{Word})*\)
        | (?:DYNAMIC|UPSTREAM)_METADATA\(\[\x20*"{Word}"(?:,\x20*"{Word}")*\x20*\]\)
        | METADATA\((?:DYNAMIC|CLUSTER|ROUTE|UPSTREAM_HOST|LISTENER)(?::{Word})+\)
        | (?:UPSTREAM_)?FILTER_STATE\({Word}(?::PLAIN|:TYPED|:FIELD:{Word})?\){Length}
        | GRPC_STATUS\((?:CAMEL_STRING|SNAKE_STRING|NUMBER)\)
        | COMMON_DURATION\({Moment}:{Moment}(?::[mun]s)?\)
        | RESPONSE_CODE_DETAILS\(ALLOW_WHITESPACES\) )\z
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex WithArguments();

    [GeneratedRegex($"""
        ^(?: (?:REQUEST_HEADER|RESPONSE_HEADER|RESPONSE_TRAILER){Headers}{Length}
        | QUERY_PARAMS(?:\(DECODED\))?{Length}
        | REQUESTED_SERVER_NAME\(SNI_ONLY\)
        | (?:DOWNSTREAM_(?:DIRECT_)?|UPSTREAM_)(?:LOCAL|REMOTE)_ADDRESS_WITHOUT_PORT\([0-9][0-9]?\) )\z
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex WithArgumentsSince140();

    [GeneratedRegex($@"^PER_REQUEST_STATE\({Word}\)\z")]
    private static partial Regex OnlyInHeaders();

    [GeneratedRegex($@"^(?:ENVIRONMENT\({Word}\)|(?:TYPED_)?CEL\((.+)\)){Length}\z")]
    private static partial Regex OnlyInLogs();

    [GeneratedRegex(@"%(?:(?:UPSTREAM|DYNAMIC)_METADATA|PER_REQUEST_STATE)\(")]
    private static partial Regex OldForm();
}
