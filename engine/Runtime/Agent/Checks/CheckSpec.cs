using Praetor.Core.Codec;

namespace Praetor.Runtime.Agent.Checks;

/// <summary>
/// The definition of an agent-run check, after decoding and before any rule was applied (http-agent 2.11).
/// Immutable. Empty strings, empty lists and zero durations mean "not given". Durations keep what the client asked for;
/// the 1 s minimum interval is applied where checks run.
/// </summary>
public sealed record CheckSpec
{
    /// <summary>
    /// Identifies the check on its agent, for example when you update or deregister it. Without it, a check inside a service definition
    /// gets <c>service:</c> and the ID of the service, followed by <c>:1</c>, <c>:2</c> and so on if there are several. A check that is
    /// registered by itself gets its name.
    /// </summary>
    /// <remarks>The caller applies these defaults.</remarks>
    [Field("CheckID", FieldStyle.OneWord)] public string CheckId { get; init; } = "";

    /// <summary>
    /// The name of the check, for people to read. It is required for a check that is registered by itself. Inside a service definition it
    /// defaults to <c>Service 'NAME' check</c>.
    /// </summary>
    public string Name { get; init; } = "";

    /// <summary>Free text for people, such as what the check tests or what to do when it fails.</summary>
    public string Notes { get; init; } = "";

    /// <summary>
    /// The status that a new check has until its first result: <c>passing</c>, <c>warning</c> or <c>critical</c>. The default keeps callers
    /// away from a new instance until it has passed. A check that is registered again keeps its current status.
    /// </summary>
    /// <value>critical</value>
    public string Status { get; init; } = "";

    /// <summary>
    /// The ID of the service instance that the check belongs to, which must be registered at this agent. Without it, a check that is
    /// registered by itself belongs to the node, and counts for all services on it. It is ignored inside a service definition.
    /// </summary>
    [Field("ServiceID")] public string ServiceId { get; init; } = "";

    /// <summary>
    /// The ACL token with which the agent writes a check from a configuration file to the catalog. In a request to the HTTP API it is
    /// ignored, and the token of the request is used.
    /// </summary>
    public string Token { get; init; } = "";

    /// <summary>
    /// Makes this a script check: the program to run, followed by its arguments, without a shell. Exit code 0 is passing, 1 is a warning,
    /// and any other is critical. The agent needs <c>enable_local_script_checks</c> for a check from a configuration file, or
    /// <c>enable_script_checks</c>, which also allows scripts through the HTTP API.
    /// </summary>
    [Field("ScriptArgs", Alias = "args")] public IReadOnlyList<string> Args { get; init; } = [];

    /// <summary>
    /// Makes this an HTTP check: the URL that the agent requests, such as <c>http://127.0.0.1:8080/health</c>. A 2xx status is passing, 429
    /// is a warning, and any other status or an error is critical. The body of the response becomes part of the check's output.
    /// </summary>
    [Field("HTTP")] public string Http { get; init; } = "";

    /// <summary>The method of an HTTP check's request, such as <c>HEAD</c> or <c>POST</c>.</summary>
    /// <value>GET</value>
    public string Method { get; init; } = "";

    /// <summary>The body of an HTTP check's request. It is sent with any method.</summary>
    public string Body { get; init; } = "";

    /// <summary>
    /// The headers of an HTTP check's request, each with a list of values, such as <c>{"Accept": ["application/json"]}</c>. A <c>Host</c>
    /// header replaces the one from the URL.
    /// </summary>
    public IReadOnlyDictionary<string, string[]>? Header { get; init; }

    /// <summary>Keeps an HTTP check from following redirects, so that a 3xx status is critical. Otherwise it follows up to 10.</summary>
    [Field(FieldStyle.OneWord)] public bool DisableRedirects { get; init; }

    /// <summary>
    /// Makes this a TCP check: the <c>host:port</c> that the agent connects to. The check is passing if the connection is accepted, and
    /// critical otherwise.
    /// </summary>
    [Field("TCP")] public string Tcp { get; init; } = "";

    /// <summary>Makes a TCP check pass only if a TLS handshake also succeeds.</summary>
    [Field("TCPUseTLS")] public bool TcpUseTls { get; init; }

    /// <summary>
    /// Makes this a UDP check: the <c>host:port</c> to which the agent sends an empty datagram. The check passes on an answer, and also if
    /// none comes within <c>Timeout</c>. It is critical on an error, such as a closed port.
    /// </summary>
    [Field("UDP")] public string Udp { get; init; } = "";

    /// <summary>
    /// Makes this a check of a Windows service: the name of that service. The check is passing while the service runs, and critical if it
    /// is stopped or paused. Agents on other systems refuse it.
    /// </summary>
    [Field("OSService", FieldStyle.OneWord)] public string OsService { get; init; } = "";

    /// <summary>
    /// Makes this a gRPC check: the <c>host:port</c> of a server with the standard health service <c>grpc.health.v1</c>. Append <c>/</c>
    /// and a name to ask about one gRPC service and not the whole server. The answer <c>SERVING</c> is passing, and anything else is
    /// critical.
    /// </summary>
    [Field("GRPC")] public string Grpc { get; init; } = "";

    /// <summary>Makes a gRPC check connect with TLS.</summary>
    [Field("GRPCUseTLS")] public bool GrpcUseTls { get; init; }

    /// <summary>
    /// Makes this an HTTP/2 check: the <c>host:port</c> to which the agent sends a ping frame. The check is passing if the ping is
    /// answered, and critical otherwise.
    /// </summary>
    [Field("H2PING")] public string H2Ping { get; init; } = "";

    /// <summary>
    /// Whether an <c>H2PING</c> check connects with TLS. Set it to <c>false</c> for a server that speaks HTTP/2 without TLS.
    /// </summary>
    /// <value>true</value>
    [Field("H2PingUseTLS")] public bool H2PingUseTls { get; init; } = true;

    /// <summary>
    /// Makes this a Docker check: the container in which the agent runs <c>Args</c>, which is then required. The exit code is judged as
    /// that of a script, and scripts must be enabled. The agent reaches Docker at its <c>DOCKER_HOST</c>, or else at the local socket.
    /// </summary>
    [Field("DockerContainerID")] public string DockerContainerId { get; init; } = "";

    /// <summary>Accepted for compatibility with Consul. It has no effect, because <c>Args</c> is run without a shell.</summary>
    public string Shell { get; init; } = "";

    /// <summary>
    /// Makes this a TTL check, for which the agent runs nothing: the application reports its own status, for example with
    /// <c>PUT /v1/agent/check/pass/ID</c>. The check becomes critical if no report comes for this long. It cannot be combined with
    /// <c>Interval</c> or an alias.
    /// </summary>
    [Field("TTL")] public TimeSpan Ttl { get; init; }

    /// <summary>
    /// How long the agent waits between the end of one run and the start of the next. It is required for all kinds of checks except TTL and
    /// alias checks, and cannot be combined with <c>TTL</c>. A value below <c>1s</c> acts as <c>1s</c>.
    /// </summary>
    public TimeSpan Interval { get; init; }

    /// <summary>
    /// How long one run may take before it fails. Script checks and checks of Windows services have <c>30s</c> by default, and Docker
    /// checks have no limit.
    /// </summary>
    /// <value>10s</value>
    /// <remarks>Zero means the default of the kind.</remarks>
    public TimeSpan Timeout { get; init; }

    /// <summary>
    /// Makes this an alias check that follows the health of the named node in the catalog, and with <c>AliasService</c> also that of an
    /// instance on it. Without it, <c>AliasService</c> means an instance at this agent.
    /// </summary>
    [Field(FieldStyle.OneWord)] public string AliasNode { get; init; } = "";

    /// <summary>
    /// Makes this an alias check: the ID, not the name, of the service instance whose health it follows. It takes the worst status of the
    /// checks of that instance and its node, and is critical if the instance does not exist. It cannot be combined with another kind of
    /// check.
    /// </summary>
    [Field(FieldStyle.OneWord)] public string AliasService { get; init; } = "";

    /// <summary>
    /// The server name that a check with TLS sends in the handshake and expects in the certificate. Set it if the check connects to an IP
    /// address that the certificate does not name.
    /// </summary>
    /// <value>the host of the check</value>
    [Field("TLSServerName")] public string TlsServerName { get; init; } = "";

    /// <summary>Makes a check with TLS accept any certificate, such as a self-signed or expired one.</summary>
    [Field("TLSSkipVerify")] public bool TlsSkipVerify { get; init; }

    /// <summary>
    /// How many runs in a row must succeed before the check reports success; a run with a warning counts as a success. The first result of
    /// a new check always counts at once. TTL and alias checks ignore this field.
    /// </summary>
    /// <value>1</value>
    /// <remarks>0 and 1 mean at once.</remarks>
    [Field(FieldStyle.OneWord)] public int SuccessBeforePassing { get; init; }

    /// <summary>
    /// How many runs in a row must fail before the status becomes <c>warning</c>, on the way to <c>critical</c>. It cannot be greater than
    /// <c>FailuresBeforeCritical</c>, so set both. TTL and alias checks ignore this field.
    /// </summary>
    /// <value>the critical threshold</value>
    /// <remarks>0 means the critical threshold.</remarks>
    [Field(FieldStyle.OneWord)] public int FailuresBeforeWarning { get; init; }

    /// <summary>
    /// How many runs in a row must fail before the status becomes <c>critical</c>; raise it so that a single failure does not take an
    /// instance out of use. The first result of a new check always counts at once, as does a script that times out or cannot start. TTL and
    /// alias checks ignore this field.
    /// </summary>
    /// <value>1</value>
    /// <remarks>0 and 1 mean at once.</remarks>
    [Field(FieldStyle.OneWord)] public int FailuresBeforeCritical { get; init; }

    /// <summary>How many bytes of the check's output are kept. It can only lower the agent's limit <c>check_output_max_size</c>.</summary>
    /// <value>the agent's limit</value>
    /// <remarks>0 means the agent's limit.</remarks>
    [Field(FieldStyle.OneWord)] public int OutputMaxSize { get; init; }

    /// <summary>
    /// Makes the agent deregister the check's service, with all its checks, once this check has been critical for this long. A value below
    /// <c>1m</c> acts as <c>1m</c>, and the agent looks for such services every 30 seconds. It has no effect on a check of the node.
    /// </summary>
    /// <remarks>Zero means never.</remarks>
    public TimeSpan DeregisterCriticalServiceAfter { get; init; }

    /// <summary>The URL through which a sidecar exposes an HTTP check. The agent sets it, and requests it instead of <c>HTTP</c>.</summary>
    [Field("ProxyHTTP", FieldStyle.OneWord)] public string ProxyHttp { get; init; } = "";

    /// <summary>The target through which a sidecar exposes a gRPC check. The agent sets it, and calls it instead of <c>GRPC</c>.</summary>
    [Field("ProxyGRPC", FieldStyle.OneWord)] public string ProxyGrpc { get; init; } = "";
}
