namespace Praetor.Core.Ports;

/// <summary>
/// Methods of a server; <see cref="CallerRights"/> defines the roles that may use them. Wire format: existing values never change.
/// </summary>
public enum ServerMethod : byte
{
    /// <summary>A Raft message without an answer.</summary>
    Raft = 1,

    /// <summary>A write for the leader: sends a command and returns its result.</summary>
    Propose = 2,

    /// <summary>Returns the index that a current read requires. Answered by the leader.</summary>
    ReadIndex = 3,

    /// <summary>A snapshot, sent as a stream.</summary>
    Snapshot = 4,

    /// <summary>Returns the Raft configuration as the leader sees it.</summary>
    Configuration = 5,

    /// <summary>Asks the leader to remove a server. Returns an empty answer, or the reason of a refusal.</summary>
    RemoveServer = 6,

    /// <summary>
    /// Asks the leader to transfer leadership, optionally to a certain server. Returns an empty answer, or the reason of a refusal.
    /// </summary>
    TransferLeadership = 7,

    /// <summary>One phase of a cluster's bootstrap. Returns an empty answer, or the reason of a refusal.</summary>
    Birth = 8,

    /// <summary>
    /// Registers or deregisters for a client agent: sends a command and returns its result. The receiving server forwards it to the leader.
    /// </summary>
    Write = 9,

    /// <summary>Returns a client agent's own node from the catalog.</summary>
    ReadNode = 10,

    /// <summary>An HTTP API request that a client agent forwards.</summary>
    Http = 11,

    /// <summary>A DNS query that a client agent forwards.</summary>
    Dns = 12,

    /// <summary>Asks the leader to renew a session. Sends its id and returns the session, or nothing if it does not exist.</summary>
    RenewSession = 13,

    /// <summary>An HTTP API request with a body or answer of any length, as streams in both directions.</summary>
    HttpStream = 14,

    /// <summary>Another method of client agents, with the token that the call is made with.</summary>
    WithToken = 15,

    /// <summary>Returns what a token allows. Sends its secret.</summary>
    ResolveToken = 16,

    /// <summary>Runs a prepared query for another datacenter that has no instance of the service.</summary>
    RunQuery = 17,

    /// <summary>Returns changes of a table that other datacenters copy.</summary>
    Replicate = 18,

    /// <summary>Returns the root certificate of the mesh to another datacenter, or signs its intermediate certificate.</summary>
    Authority = 19,

    /// <summary>Returns the status of the streams to peers. Answered by the leader.</summary>
    PeeringStreams = 20,

    /// <summary>Signs the first certificate of a client agent, for its agent token.</summary>
    AutoEncrypt = 24,

    /// <summary>Returns the first certificate, settings and a token of a client agent, for its intro token.</summary>
    AutoConfig = 25,

    /// <summary>Returns changes of a prefix of keys that another datacenter copies.</summary>
    CopyKeys = 27,

    /// <summary>Sends the mesh gateways of a datacenter to the primary.</summary>
    ReportGateways = 28,

    /// <summary>Returns how long the server's disk takes to make entries of the log durable. Nothing if that is unknown.</summary>
    SyncTime = 30,

    /// <summary>A datagram of the WAN pool that passes mesh gateways. Returns an empty answer.</summary>
    WanPacket = 31,

    /// <summary>An exchange of the WAN pool that passes mesh gateways.</summary>
    WanExchange = 32,

    /// <summary><see cref="Propose"/> for a traced write: a W3C traceparent of 55 bytes precedes the command.</summary>
    ProposeTraced = 46,

    /// <summary>One call of a client agent's stream of views.</summary>
    Views = 47,

    /// <summary>Returns what the doctor wants to know of a server. Sends a token, which needs operator:read.</summary>
    Doctor = 48,

    /// <summary>Returns the newest archives in the backup directory of a server.</summary>
    Backups = 52,

    /// <summary>Returns the server's contact with its leader, at once or when that is lost.</summary>
    Leader = 56,

    /// <summary>A client agent tells how far it has come in a move from Consul, and waits for the next revision.</summary>
    MoveReport = 60,

    /// <summary>The same from a server. The safety of the switch rests on it.</summary>
    MoveServerReport = 61,

    /// <summary>A request about the move, with its token, for the leader.</summary>
    MoveControl = 62,

    /// <summary>Returns the name, id and address under which the server is a member of its LAN pool.</summary>
    Identify = 63,

    /// <summary>Sends the hash of a change of the key ring. Fails unless the server is running that change.</summary>
    ConfirmKeyChange = 64,

    /// <summary>Sends the name of a client agent by whose clock the server's certificate is not valid.</summary>
    ReportClock = 65,

    /// <summary>Sends the name of a table to the leader of a secondary, which answers when it has compared it with the primary's.</summary>
    CatchUpCopy = 66,

    /// <summary>A stream with padding in both directions. Its header may name a further server, which the receiver probes.</summary>
    ProbeLink = 67,

    /// <summary>Returns a server's report on its state. The request is one byte, which may also ask it to compare or heal.</summary>
    Comparison = 68,

    /// <summary>A stream that returns a server's present state as a snapshot, to heal the caller.</summary>
    CopyState = 69,

    /// <summary>Asks another voter whether its memory has room for a write.</summary>
    Room = 70,
}

/// <summary>Address of another server.</summary>
/// <param name="Id">Node id, which identifies the server.</param>
/// <param name="Address">Last known host:port. If another server answers there, the id detects it.</param>
/// <param name="Datacenter">Its datacenter; empty for that of the caller.</param>
public readonly record struct ServerAddress(string Id, string Address, string Datacenter = "");

/// <summary>A call was not answered.</summary>
/// <param name="message">Reason.</param>
/// <param name="mayHaveRun">False if the request certainly did not reach the other server, so that it is safe to retry.</param>
public sealed class ServerCallException(string message, bool mayHaveRun, Exception? cause = null) : Exception(message, cause)
{
    /// <summary>False if the request certainly did not reach the other server.</summary>
    public bool MayHaveRun { get; } = mayHaveRun;
}

/// <summary>The other server answered with an error.</summary>
/// <param name="code">Error code, defined by the caller.</param>
/// <param name="text">Text for clients.</param>
public sealed class ServerErrorException(byte code, string text) : Exception(text)
{
    /// <summary>A refusal that only its text describes. It has code 0.</summary>
    public ServerErrorException(string text) : this(0, text)
    {
    }

    /// <summary>The error code.</summary>
    public byte Code { get; } = code;
}

/// <summary>Decides whether a call goes on waiting at a server that answers no ping. Asked about once a second; must not block.</summary>
/// <param name="server">The silent server.</param>
/// <param name="isRetired">True if new calls no longer use the connection, because it may be the cause.</param>
public delegate bool SilencePolicy(ServerAddress server, bool isRetired);

/// <summary>Sends messages, calls and streams to other servers. Thread-safe.</summary>
public interface IRpcClient
{
    /// <summary>
    /// Sends a message without an answer. Never blocks. Messages to one server keep their order, and are dropped if they cannot be sent.
    /// The parts of <paramref name="rest"/> follow the message's beginning. All bytes are only used during the call.
    /// </summary>
    void Send(ServerAddress to, ServerMethod method, ReadOnlySpan<byte> message, ReadOnlySpan<ReadOnlyMemory<byte>> rest = default);

    /// <summary>
    /// Sends a short message that may overtake others. It does not wait behind long ones, because it has a connection of its own. Otherwise as
    /// <see cref="Send"/>.
    /// </summary>
    void SendAhead(ServerAddress to, ServerMethod method, ReadOnlySpan<byte> message);

    /// <summary>
    /// Sends a request and returns the answer. The timeout does not end the call while a long request or answer still moves on its
    /// connection. The request is only used until the result completes.
    /// </summary>
    /// <exception cref="ServerCallException">No answer arrived.</exception>
    /// <exception cref="ServerErrorException">The server answered with an error.</exception>
    ValueTask<ReadOnlyMemory<byte>> CallAsync(ServerAddress to, ServerMethod method, ReadOnlyMemory<byte> request, TimeSpan timeout, CancellationToken cancellation);

    /// <summary>
    /// Makes a call whose server may send parts before its answer. Each part starts the timeout again.
    /// </summary>
    ValueTask<ReadOnlyMemory<byte>> CallAsync(
        ServerAddress to, ServerMethod method, ReadOnlyMemory<byte> request, PartReceiver? receiver, TimeSpan timeout,
        CancellationToken cancellation) => CallAsync(to, method, request, timeout, cancellation);

    /// <summary>Makes a call that may outlast the silence of its server. Other calls fail when the server answers no ping.</summary>
    ValueTask<ReadOnlyMemory<byte>> CallAsync(
        ServerAddress to, ServerMethod method, ReadOnlyMemory<byte> request, TimeSpan timeout, SilencePolicy keepsWaiting,
        CancellationToken cancellation) => CallAsync(to, method, request, timeout, cancellation);

    /// <summary>True while a long answer of this server is arriving over a slow link.</summary>
    bool IsReceiving(ServerAddress from) => false;

    /// <summary>True while the network loses the same bytes of a call to this server again and again. Only Linux tells.</summary>
    bool IsStuck(ServerAddress to) => false;

    /// <summary>
    /// Sends a header and a stream of any length, at the receiver's pace. Completes when the receiver has accepted all of it. Data that the
    /// receiver sends back goes to <paramref name="reply"/>, without a time limit. Null if none is expected.
    /// </summary>
    /// <exception cref="ServerCallException">The stream did not arrive.</exception>
    /// <exception cref="ServerErrorException">The server answered with an error.</exception>
    Task SendStreamAsync(ServerAddress to, ServerMethod method, ReadOnlyMemory<byte> header, Stream body, Stream? reply, CancellationToken cancellation);
}

/// <summary>The node that calls a server.</summary>
/// <param name="Id">Node id.</param>
/// <param name="ClusterId">Id of the caller's cluster; empty if it belongs to none.</param>
/// <param name="Call">The running call, if the caller takes parts of it.</param>
public readonly record struct Caller(string Id, string ClusterId, IOpenCall? Call = null);

/// <summary>Handles messages, calls and streams from other nodes.</summary>
public interface IRpcHandler
{
    /// <summary>Handles a message. Called in order for each connection; must not block. The handler may keep the bytes.</summary>
    void Receive(Caller from, ServerMethod method, ReadOnlyMemory<byte> message);

    /// <summary>
    /// Answers a call. Several run at the same time. It starts on the connection's reading loop, so long computations must move to another
    /// thread. The handler must not change the answer afterwards. The caller receives an exception as <see cref="ServerErrorException"/>.
    /// The handler may keep the request, except that of a method which <see cref="CallerRights.IsRequestLent"/>.
    /// </summary>
    ValueTask<ReadOnlyMemory<byte>> AnswerAsync(Caller from, ServerMethod method, ReadOnlyMemory<byte> request, CancellationToken cancellation);

    /// <summary>
    /// Receives a stream; completes when it is accepted. Data written to <paramref name="reply"/> goes back to the sender, at the sender's
    /// pace.
    /// </summary>
    Task TakeStreamAsync(Caller from, ServerMethod method, ReadOnlyMemory<byte> header, Stream body, Stream reply, CancellationToken cancellation);
}
