using System.Text;
using Praetor.Core.Codec;

namespace Praetor.Core.State.Catalog;

/// <summary>Check states with a meaning. Stored checks may have any other text.</summary>
public static class CheckStatus
{
    /// <summary>passing</summary>
    public const string Passing = "passing";
    /// <summary>warning</summary>
    public const string Warning = "warning";
    /// <summary>critical</summary>
    public const string Critical = "critical";
    /// <summary>maintenance (aggregated only)</summary>
    public const string Maintenance = "maintenance";

    /// <summary>True if a status is worse than another one.</summary>
    public static bool IsWorse(string status, string than) => status == Critical ? than != Critical : status == Warning && than == Passing;
}

/// <summary>A health check of a node or of a service instance. Immutable.</summary>
[Record(Version = 1, GoType = "HealthCheck"), Field(FieldStyle.OneWord)]
public sealed record CheckRecord
{
    /// <summary>Id of the check that means maintenance of the node.</summary>
    public const string NodeMaintenance = "_node_maintenance";

    /// <summary>Begins the ids of the checks that mean maintenance of a service.</summary>
    public const string ServiceMaintenance = "_service_maintenance:";

    /// <summary>
    /// The name of the node that the check belongs to. In a registration it may be left out, and must otherwise be the node that is
    /// registered.
    /// </summary>
    [Field(1, FieldStyle.Shown)] public string Node { get; init; } = "";

    /// <summary>Identifies the check on its node. The catalog ignores its case.</summary>
    /// <value>the check's name</value>
    [Field(2, "CheckID", FieldStyle.Shown)] public string CheckId { get; init; } = "";

    /// <summary>The name of the check, for people to read.</summary>
    [Field(3, FieldStyle.Shown)] public string Name { get; init; } = "";

    /// <summary>
    /// The state of the check: <c>passing</c>, <c>warning</c> or <c>critical</c>. DNS leaves out an instance if one of its checks, or of
    /// its node's, is critical. The catalog API also stores any other text.
    /// </summary>
    /// <value>critical</value>
    /// <remarks>See <see cref="CheckStatus"/>.</remarks>
    [Field(4, FieldStyle.Shown)] public string Status { get; init; } = "";

    /// <summary>Free text for people, such as what the check tests. For a maintenance check it is the reason.</summary>
    [Field(5, FieldStyle.Shown)] public string Notes { get; init; } = "";

    /// <summary>
    /// What the last run or update of the check reported. While the status stays the same, an agent sends new output to the catalog only
    /// about once per <c>check_update_interval</c>.
    /// </summary>
    [Field(6, FieldStyle.Shown)] public string Output { get; init; } = "";

    /// <summary>
    /// The ID of the service instance that the check belongs to. If it is empty, the check belongs to the node, and counts for all services
    /// on it.
    /// </summary>
    [Field(7, "ServiceID", FieldStyle.Shown)] public string ServiceId { get; init; } = "";

    /// <summary>The name of the service that the check belongs to. It is copied from the instance when the check is written.</summary>
    [Field(8, FieldStyle.Shown)] public string ServiceName { get; init; } = "";

    /// <summary>The tags of the instance that the check belongs to. They are copied from the instance when the check is written.</summary>
    [Field(9, FieldStyle.Shown)] public string[]? ServiceTags { get; init; }

    /// <summary>
    /// The kind of check, such as <c>http</c>, <c>tcp</c>, <c>udp</c>, <c>grpc</c>, <c>h2ping</c>, <c>script</c>, <c>docker</c>,
    /// <c>os_service</c>, <c>ttl</c>, <c>alias</c> or <c>maintenance</c>. If a registration leaves it out, it is derived from
    /// <c>Definition</c>. A check of the type <c>session</c> follows the sessions that <c>Definition.SessionName</c> names.
    /// </summary>
    [Field(10, FieldStyle.Shown)] public string Type { get; init; } = "";

    /// <summary>
    /// How often the agent runs the check, as its definition says. It is empty or <c>0s</c> for a check without an interval.
    /// </summary>
    /// <remarks>As text, such as "10s".</remarks>
    [Field(11, FieldStyle.Shown)] public string Interval { get; init; } = "";

    /// <summary>
    /// How long one run may take, as the definition of the check says. It is empty or <c>0s</c> if the definition sets no limit of its own.
    /// </summary>
    /// <remarks>As text.</remarks>
    [Field(12, FieldStyle.Shown)] public string Timeout { get; init; } = "";

    /// <summary>
    /// The port of the sidecar through which the agent runs the check, if the proxy has <c>Expose.Checks</c>. The agent sets it.
    /// </summary>
    [Field(13, FieldStyle.Shown)] public int ExposedPort { get; init; }

    /// <summary>The cluster peer that the check is imported from. The servers set it, and refuse a registration that has one.</summary>
    [Field(FieldStyle.Unstored)] public string PeerName { get; init; } = "";

    /// <summary>
    /// Describes how an external monitor should run a check that is registered through the catalog API. The servers store it, but run
    /// nothing. It is empty for the checks that agents run.
    /// </summary>
    /// <remarks>Null is shown as {}.</remarks>
    [Field(14, FieldStyle.Shown)] public CheckDefinitionRecord? Definition { get; init; }

    /// <summary>The index of the write that created the check. The servers set it.</summary>
    [Field(15, FieldStyle.Index | FieldStyle.FromServers)] public long CreateIndex { get; init; }

    /// <summary>The index of the write that last changed the check. The servers set it.</summary>
    [Field(16, FieldStyle.Index)] public long ModifyIndex { get; init; }

    /// <summary>True for the check that puts a node or service into maintenance.</summary>
    public bool IsMaintenance => CheckId == NodeMaintenance || CheckId.StartsWith(ServiceMaintenance, StringComparison.Ordinal);

    /// <summary>The same for the id of a stored check.</summary>
    internal static bool IsIdOfMaintenance(ReadOnlySpan<byte> checkId) => Ascii.Equals(checkId, NodeMaintenance)
        || Ascii.Equals(checkId[..Math.Min(checkId.Length, ServiceMaintenance.Length)], ServiceMaintenance);
}

/// <summary>The Definition object of a catalog check. Durations are in nanoseconds.</summary>
[Record(GoType = "HealthCheckDefinition"), Field(FieldStyle.OneWord)]
public sealed record CheckDefinitionRecord
{
    /// <summary>How often the external monitor should run the check.</summary>
    [Field(1, FieldStyle.AsText, Alias = "intervalduration")] public long IntervalNs { get; init; }

    /// <summary>How many bytes of the check's output the monitor should keep.</summary>
    [Field(2)] public int OutputMaxSize { get; init; }

    /// <summary>How long one run may take.</summary>
    [Field(3, FieldStyle.AsText, Alias = "timeoutduration")] public long TimeoutNs { get; init; }

    /// <summary>
    /// How long the check may be critical before the monitor should deregister its service. The servers do not act on it.
    /// </summary>
    [Field(4, FieldStyle.AsText, Alias = "deregistercriticalserviceafterduration")]
    public long DeregisterCriticalServiceAfterNs { get; init; }

    /// <summary>The URL that an HTTP check requests.</summary>
    [Field(5, "HTTP")] public string Http { get; init; } = "";

    /// <summary>The server name to send in the TLS handshake and to expect in the certificate.</summary>
    [Field(6, "TLSServerName")] public string TlsServerName { get; init; } = "";

    /// <summary>Tells the monitor to accept any TLS certificate.</summary>
    [Field(7, "TLSSkipVerify")] public bool TlsSkipVerify { get; init; }

    /// <summary>The headers of an HTTP check's request, each with a list of values.</summary>
    [Field(8)] public IReadOnlyDictionary<string, string[]>? Header { get; init; }

    /// <summary>The method of an HTTP check's request, such as <c>GET</c>.</summary>
    [Field(9)] public string Method { get; init; } = "";

    /// <summary>The body of an HTTP check's request.</summary>
    [Field(10)] public string Body { get; init; } = "";

    /// <summary>Tells the monitor not to follow the redirects of an HTTP check.</summary>
    [Field(11)] public bool DisableRedirects { get; init; }

    /// <summary>The <c>host:port</c> that a TCP check connects to.</summary>
    [Field(12, "TCP")] public string Tcp { get; init; } = "";

    /// <summary>Tells the monitor to complete a TLS handshake in a TCP check.</summary>
    [Field(13, "TCPUseTLS")] public bool TcpUseTls { get; init; }

    /// <summary>The <c>host:port</c> that a UDP check sends a datagram to.</summary>
    [Field(14, "UDP")] public string Udp { get; init; } = "";

    /// <summary>The <c>host:port</c> that gets an HTTP/2 ping.</summary>
    [Field(15, "H2PING")] public string H2Ping { get; init; } = "";

    /// <summary>The name of the Windows service whose state is checked.</summary>
    [Field(16, "OSService")] public string OsService { get; init; } = "";

    /// <summary>Tells the monitor to send the HTTP/2 ping over TLS.</summary>
    [Field(17, "H2PingUseTLS")] public bool H2PingUseTls { get; init; }

    /// <summary>The program that a script or Docker check runs, followed by its arguments.</summary>
    [Field(18)] public string[]? ScriptArgs { get; init; }

    /// <summary>The Docker container in which <c>ScriptArgs</c> runs.</summary>
    [Field(19, "DockerContainerID")] public string DockerContainerId { get; init; } = "";

    /// <summary>The shell for a command in a Docker container.</summary>
    [Field(20)] public string Shell { get; init; } = "";

    /// <summary>The <c>host:port</c> of a gRPC health check, optionally followed by <c>/</c> and the name of a gRPC service.</summary>
    [Field(21, "GRPC")] public string Grpc { get; init; } = "";

    /// <summary>Tells the monitor to use TLS in a gRPC check.</summary>
    [Field(22, "GRPCUseTLS")] public bool GrpcUseTls { get; init; }

    /// <summary>The node whose health an alias check follows.</summary>
    [Field(23)] public string AliasNode { get; init; } = "";

    /// <summary>The ID of the service instance whose health an alias check follows.</summary>
    [Field(24)] public string AliasService { get; init; } = "";

    /// <summary>
    /// For a check of the type <c>session</c>, the name of the sessions to follow. The servers make the check passing when a session of
    /// this name is created on the node, and critical when one ends.
    /// </summary>
    [Field(25)] public string SessionName { get; init; } = "";

    /// <summary>How long the check may go without an update. The servers do not act on it.</summary>
    [Field(26, "TTL")] public long TtlNs { get; init; }
}
