namespace Praetor.Core.Ports;

/// <summary>The role that a caller has proven, as far as the TLS settings require proof; without TLS, the role that it claims.</summary>
public enum CallerRole
{
    /// <summary>A client agent, or any other program that may connect.</summary>
    Client,

    /// <summary>A server of this datacenter.</summary>
    Server,

    /// <summary>A client agent that asks for its certificate, and has proven nothing (datacenters 7).</summary>
    Newcomer,
}

/// <summary>How a method is transported.</summary>
public enum MethodForm
{
    /// <summary>One way, without an answer.</summary>
    Message,

    /// <summary>A request and its answer.</summary>
    Call,

    /// <summary>A stream of any length and its answer.</summary>
    Stream,
}

/// <summary>
/// The methods that each role may use on a server. The transport checks this before it reads the body of a request, and refuses everything
/// else. Servers may use all methods of client agents.
/// </summary>
public static class CallerRights
{
    /// <summary>True if a caller with this role may use the method in this form.</summary>
    public static bool Allow(CallerRole role, MethodForm form, ServerMethod method) => method switch
    {
        _ when role == CallerRole.Newcomer => form == MethodForm.Call
            && method is ServerMethod.AutoEncrypt or ServerMethod.AutoConfig or ServerMethod.ReportClock,

        // Leaders of other datacenters, with their replication token.
        ServerMethod.CopyKeys => form is MethodForm.Call or MethodForm.Stream,
        ServerMethod.ReportGateways => form == MethodForm.Call,

        // Client agents forward the requests of their own clients, and register and deregister on their node. So do servers of other datacenters.
        ServerMethod.Http or ServerMethod.Dns or ServerMethod.ReadNode or ServerMethod.Write or ServerMethod.WithToken or ServerMethod.ResolveToken
            or ServerMethod.RunQuery or ServerMethod.Replicate or ServerMethod.Authority => form == MethodForm.Call,
        ServerMethod.Views or ServerMethod.Doctor or ServerMethod.Leader => form == MethodForm.Call,
        ServerMethod.MoveReport or ServerMethod.MoveControl => form == MethodForm.Call,
        ServerMethod.Identify or ServerMethod.ConfirmKeyChange => form == MethodForm.Call,
        ServerMethod.HttpStream => form == MethodForm.Stream,

        // The gossip key protects these, as it does on the gossip port.
        ServerMethod.WanPacket or ServerMethod.WanExchange => form == MethodForm.Call,

        ServerMethod.Backups or ServerMethod.MoveServerReport or ServerMethod.CatchUpCopy or ServerMethod.Comparison or ServerMethod.Room =>
            form == MethodForm.Call && role == CallerRole.Server,
        ServerMethod.ProbeLink or ServerMethod.CopyState => form == MethodForm.Stream && role == CallerRole.Server,

        // Only servers may use Raft, write commands to its log, and change the configuration.
        ServerMethod.Raft => form == MethodForm.Message && role == CallerRole.Server,
        ServerMethod.Snapshot => form == MethodForm.Stream && role == CallerRole.Server,
        ServerMethod.Propose or ServerMethod.ProposeTraced or ServerMethod.ReadIndex or ServerMethod.RenewSession or ServerMethod.Birth or ServerMethod.Configuration
            or ServerMethod.RemoveServer or ServerMethod.TransferLeadership or ServerMethod.SyncTime or ServerMethod.PeeringStreams => form == MethodForm.Call && role == CallerRole.Server,
        _ => false,
    };

    /// <summary>
    /// Longest request of a method in bytes; null allows the length of a frame. Every request that the operator's limits allow (values,
    /// transactions, registrations) must fit, from client agents to servers and from there to the leader. A call that waits for a change
    /// occupies this memory for minutes.
    /// </summary>
    public static int? MaxRequestBytes(ServerMethod method) => method switch
    {
        ServerMethod.Raft or ServerMethod.Propose or ServerMethod.ProposeTraced or ServerMethod.Write or ServerMethod.WithToken or ServerMethod.Http => null,
        ServerMethod.ReadNode or ServerMethod.ResolveToken or ServerMethod.WanPacket or ServerMethod.Doctor => 4 * 1024,
        ServerMethod.Leader or ServerMethod.Identify or ServerMethod.ConfirmKeyChange or ServerMethod.CatchUpCopy => 64,
        ServerMethod.ReportClock or ServerMethod.Comparison or ServerMethod.Room => 1024,
        ServerMethod.AutoEncrypt or ServerMethod.AutoConfig => 64 * 1024,
        ServerMethod.MoveReport or ServerMethod.MoveServerReport or ServerMethod.MoveControl => 128 * 1024,
        _ => 1024 * 1024,
    };

    /// <summary>True if the request of a method is valid only until its handler has answered. These methods carry large values.</summary>
    public static bool IsRequestLent(ServerMethod method) =>
        method is ServerMethod.Http or ServerMethod.Propose or ServerMethod.ProposeTraced;
}
