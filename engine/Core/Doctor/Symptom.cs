namespace Praetor.Core.Doctor;

/// <summary>The kinds of <see cref="Symptom"/>. Wire format: existing values never change, and unknown ones are ignored.</summary>
public enum SymptomKind : byte
{
    /// <summary>A token of the node does not exist. The detail is its name in acl.tokens.</summary>
    DeadToken = 0,

    /// <summary>The node's configured gossip key is not in the keyring.</summary>
    StaleKey = 1,

    /// <summary>The node cannot decrypt gossip. The detail is the sender.</summary>
    Undecryptable = 2,

    /// <summary>By the node's clock, the certificates of the servers are not valid.</summary>
    StoppedByClock = 3,

    /// <summary>The node gets no certificate for its token.</summary>
    StoppedByToken = 4,

    /// <summary>The node has not proven that it is a server. The detail is its address and the error.</summary>
    Unverified = 5,

    /// <summary>The catalog has a wrong address of the server, which is the detail.</summary>
    Redirected = 6,

    /// <summary>The node knew another cluster, and this one has no data.</summary>
    StartedEmpty = 7,

    /// <summary>The node knew another cluster, and this one was written to without a restore.</summary>
    NotRestored = 8,

    /// <summary>The node was imported with services or sessions, and its agent has not joined.</summary>
    AwaitedAgent = 9,

    /// <summary>The catalog refuses a registration or deregistration of the node. The detail says which.</summary>
    RefusedRegistration = 10,

    /// <summary>The same, and the catalog may show as healthy what is not.</summary>
    LeftHealthy = 11,

    /// <summary>Two services or checks of the node have one id. The detail says which.</summary>
    RepeatedId = 12,

    /// <summary>An Envoy of the node is not up to date. The detail names it, and says why.</summary>
    OutdatedEnvoy = 13,

    /// <summary>The node does not trust the CA of a server's certificate.</summary>
    LacksAuthority = 14,

    /// <summary>The leader does not trust the CA of the node's certificate.</summary>
    UnknownIssuer = 15,

    /// <summary>The node's last reload has refused its files of TLS.</summary>
    RefusedFiles = 16,

    /// <summary>The node has failed, and its last secrets are no longer valid.</summary>
    MissedRotation = 17,

    /// <summary>A change of init, rotate or evict has not ended. The detail says which, and since when.</summary>
    UnfinishedChange = 18,

    /// <summary>The node cannot follow Kubernetes. The detail says in which duty, and why.</summary>
    KubernetesDuty = 19,

    /// <summary>A Service is not in the catalog as its owner may expect. The detail says which, and why.</summary>
    KubernetesService = 20,

    /// <summary>The handler of a configured watch does not end. The detail names its process.</summary>
    StuckWatch = 21,

    /// <summary>Background work of the node keeps failing. See <see cref="DutyChecks.SymptomOf"/> for the detail.</summary>
    FailingDuty = 22,

    /// <summary>A proxy of the node passes calls without its external authorizer. The detail names it.</summary>
    MissingAuthorizer = 23,

    /// <summary>A token that the node holds outside of acl.tokens does not exist. The detail says what holds it.</summary>
    DeadHolding = 24,

    /// <summary>An Envoy of the node has connected under a former root of the mesh. The detail names it.</summary>
    PinnedRoot = 25,

    /// <summary>A token that the chart's Secret no longer has still works. The detail names it.</summary>
    ReplacedToken = 26,

    /// <summary>Lookups of names get no answer at the node. The detail says which.</summary>
    SilentResolver = 27,

    /// <summary>A recursor of the node gives no answer, or sends questions back. The detail says which.</summary>
    DeadRecursor = 28,

    /// <summary>A destination of the node's log takes no lines. The detail says which.</summary>
    BlockedLog = 29,

    /// <summary>The server hears its leader, but cannot call it. The detail is the leader's name.</summary>
    CannotCallLeader = 30,

    /// <summary>The token of a proxy inside the node's agent is refused. The detail says which, since when, and the effect.</summary>
    RefusedAgentProxy = 31,

    /// <summary>The same for <c>connect proxy</c>.</summary>
    RefusedProxyCommand = 32,

    /// <summary>The same for the sidecar of a pod, which logs in by itself.</summary>
    RefusedPodProxy = 33,

    /// <summary>The same for an Envoy.</summary>
    RefusedEnvoy = 34,

    /// <summary>The token of a proxy of the node expires soon. The detail names the proxy, and says when.</summary>
    EndingProxyToken = 35,

    /// <summary>A listener of a proxy of the node is left closed. The detail names the proxy.</summary>
    ClosedListener = 36,

    /// <summary>The host no longer has an address that the node has bound or advertised in its datacenter. The detail says which.</summary>
    LostAddress = 37,

    /// <summary>The same for an address that serves only other datacenters.</summary>
    LostWanAddress = 38,

    /// <summary>A Docker check of the node has outlasted its timeout, and still runs. The detail says which.</summary>
    OverdueCheck = 39,

    /// <summary>Only 0.6.0 sends it, of a mesh that the upgrade is about to switch. It is no finding.</summary>
    AccountRouting = 40,
}

/// <summary>A fault that an agent sees at itself or at another node.</summary>
/// <param name="Kind">The fault.</param>
/// <param name="Node">The node; empty if the caller may not know it.</param>
/// <param name="Detail">Depends on the kind. Never a secret.</param>
public sealed record Symptom(SymptomKind Kind, string Node, string Detail = "");
