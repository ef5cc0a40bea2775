using Praetor.Core.Gossip;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Acl;
using Praetor.Core.Views;

namespace Praetor.Tests.Tidy;

/// <summary>Persisted enums may only grow: data on disk outlives the build that wrote it.</summary>
public class FrozenEnumTests
{
    private static string Values<T>() where T : struct, Enum =>
        string.Join(' ', Enum.GetValues<T>().Select(value => $"{value}={Convert.ToInt64(value, null)}"));

    [Fact]
    public void Log_entry_kinds_keep_their_values() =>
        Assert.StartsWith("Command=0 NoOp=1 Configuration=2", Values<LogEntryKind>());

    [Fact]
    public void What_servers_say_of_their_disks_keeps_its_values()
    {
        Assert.Equal("None=0 Recovering=1 NotAdvancing=2 SnapshotsFail=4 FarBehind=8 SetAside=16", Values<Core.Consensus.ServerFaults>());
        Assert.Equal("Unknown=0 None=1 Lost=2 CaughtUp=3", Values<Core.Consensus.DiskVerdict>());
        Assert.Equal("None=0 LostData=1 DroppedWrite=2 Snapshot=4", Values<Core.Doctor.DiskDamage>());
    }

    [Fact]
    public void Symptoms_keep_their_values() => Assert.StartsWith(
        "DeadToken=0 StaleKey=1 Undecryptable=2 StoppedByClock=3 StoppedByToken=4 Unverified=5 Redirected=6 StartedEmpty=7"
        + " NotRestored=8 AwaitedAgent=9 RefusedRegistration=10 LeftHealthy=11 RepeatedId=12 OutdatedEnvoy=13"
        + " LacksAuthority=14 UnknownIssuer=15 RefusedFiles=16 MissedRotation=17 UnfinishedChange=18"
        + " KubernetesDuty=19 KubernetesService=20 StuckWatch=21 FailingDuty=22 MissingAuthorizer=23"
        + " DeadHolding=24 PinnedRoot=25 ReplacedToken=26 SilentResolver=27 DeadRecursor=28 BlockedLog=29 CannotCallLeader=30"
        + " RefusedAgentProxy=31 RefusedProxyCommand=32 RefusedPodProxy=33 RefusedEnvoy=34 EndingProxyToken=35 ClosedListener=36"
        + " LostAddress=37 LostWanAddress=38 OverdueCheck=39",
        Values<Core.Doctor.SymptomKind>());

    [Fact]
    public void Causes_of_refusals_keep_their_values() => Assert.StartsWith(
        "Handshake=0 UntrustedCertificate=1 CertificateDates=2 NoCertificate=3 Hello=4 TooManyConnections=5 Enrollment=6",
        Values<RefusalCause>());

    [Fact]
    public void Command_kinds_keep_their_values() => Assert.Equal(
        "KvSet=1 KvDelete=2 KvDeleteTree=3 KvReapTombstones=4 KvAcquire=5 KvRelease=6 KvPurge=7 CatalogRegister=16"
        + " CatalogDeregister=17 VirtualIpsSet=18 VirtualRangesSet=19"
        + " CoordinateUpdate=24 AutopilotSet=25 Forwarded=32 ClientWrite=33 SessionCreate=40"
        + " SessionDestroy=41 LockDelaysEnd=42 Txn=48 QuerySet=56 QueryDelete=57 RestoreBegin=64 RestorePiece=65 RestoreCommit=66"
        + " RestoreAbandon=67 RestoreCommitIf=68 FeatureLevelSet=72 AclBootstrap=80 AclTokenSet=81 AclTokensDelete=82 AclPolicySet=83"
        + " AclPolicyDelete=84 AclRoleSet=85 AclRoleDelete=86 AuthMethodSet=87 AuthMethodDelete=88 BindingRuleSet=89"
        + " BindingRuleDelete=90 ConfigEntrySet=96 ConfigEntryDelete=97 IntentionSet=98 CertificateAuthoritySet=104"
        + " SerialNumbersTake=105 HistoryLimit=112 ReplicaSourceSet=120 KeyRulesSet=121 KeysCopy=122 FederationStateSet=123"
        + " FederationStateDelete=124 PeeringSet=128 PeeringRemove=129 PeeringImport=130 KvSetLeased=140 CatalogRegisterLeased=141"
        + " LeasesExpire=142 Fenced=143 UploadPiece=150 UploadCommit=151 UploadAbandon=152 MoveSet=160", Values<CommandKind>());

    [Fact]
    public void Snapshot_tags_keep_their_values() => Assert.Equal(
        "Header=1 KvEntry=2 KvTombstone=3 KvTreeTombstone=4 KvIndexes=5 Node=6 Service=7 Check=8 ServiceGroup=9 CatalogIndexes=10"
        + " ForwardingOrigin=11 ForwardedResult=12 NodeCoordinate=13 CoordinatesIndex=14 Autopilot=15 Session=16 SessionsIndex=17"
        + " LockDelay=18 Query=19 QueriesIndex=20 StagedBegin=21 StagedEnd=22 VirtualIp=23 FreeVirtualIps=24 FeatureLevel=25 AclToken=26"
        + " AclPolicy=27 AclRole=28 AuthMethod=29 BindingRule=30 AclIndexes=31 ConfigEntry=32 ConfigEntriesIndex=33"
        + " CertificateAuthority=34 KvSignedEntry=35 HistoryLimit=36 PastValue=37 PastStatus=38 ReplicaSource=39 Peering=40"
        + " PeeringsIndex=41 Imported=42 KeyReplica=51 FederationState=52 FederationStatesIndex=53 Lease=60 Upload=65 NamedAclToken=70"
        + " NamingAuthMethod=71 VirtualRanges=72 Move=80 End=255",
        Values<SnapshotTag>());

    [Fact]
    public void Phases_of_a_move_keep_their_values() =>
        Assert.Equal("Copying=1 Saving=2 Holding=3 Fencing=4 Ready=5 Switched=6 Finished=7", Values<Core.State.Move.MovePhase>());

    [Fact]
    public void Kinds_of_access_control_writes_keep_their_values() => Assert.Equal("Put=0 Create=1 Update=2", Values<AclWrite>());

    [Fact]
    public void Methods_between_nodes_keep_their_values() => Assert.Equal(
        "Raft=1 Propose=2 ReadIndex=3 Snapshot=4 Configuration=5 RemoveServer=6 TransferLeadership=7 Birth=8 Write=9"
        + " ReadNode=10 Http=11 Dns=12 RenewSession=13 HttpStream=14 WithToken=15 ResolveToken=16 RunQuery=17 Replicate=18"
        + " Authority=19 PeeringStreams=20 AutoEncrypt=24 AutoConfig=25 CopyKeys=27 ReportGateways=28 SyncTime=30 WanPacket=31"
        + " WanExchange=32 ProposeTraced=46 Views=47 Doctor=48 Backups=52 Leader=56"
        + " MoveReport=60 MoveServerReport=61 MoveControl=62 Identify=63 ConfirmKeyChange=64 ReportClock=65"
        + " CatchUpCopy=66 ProbeLink=67 Comparison=68 CopyState=69 Room=70", Values<ServerMethod>());

    [Fact]
    public void Views_keep_their_values_on_the_wire()
    {
        Assert.Equal("Service=1 Key=2 Prefix=3 Endpoints=4 Ingress=5 ServiceTags=6 NodeServices=7 NodeChecks=8 ConfigEntry=9"
            + " ConfigEntries=10 Roots=11 ServiceNames=12 Node=13 Nodes=14 NodeNames=15"
            + " Plan=16 EndpointSet=17 Chain=18 Intentions=19 Access=20", Values<ViewKind>());
        Assert.Equal("None=0 Lagged=1 Rights=2 TooLarge=3 TooMany=4 Unsupported=5 Replaced=6 Idle=7 Evicted=8 Unknown=9"
            + " Unreachable=10 SlowFilter=11 Late=12", Values<ViewEnd>());
        Assert.Equal("None=0 Default=1 Consistent=2", Values<BarrierKind>());
        Assert.Equal("Changes=1 Snapshot=2 End=3 Outline=4 LastPiece=5", Values<DeliveryItem>());
        Assert.Equal("Now=0 Watch=1 Release=2", Values<Praetor.Core.Views.Following.LeaderQuestion>());
    }

    [Fact]
    public void Gossip_messages_keep_their_values() => Assert.Equal(
        "Ping=1 PingRequest=2 Ack=3 Nack=4 Alive=5 Suspect=6 Dead=7 JoinIntent=8 LeaveIntent=9 UserEvent=10 Marks=11",
        Values<GossipMessage>());
}
