using Praetor.Core.Comparison;
using Praetor.Core.Consensus;
using Praetor.Core.Doctor;
using Praetor.Core.Memory;
using Praetor.Core.Ports;
using Praetor.Core.State.Acl;

namespace Praetor.Tests.Doctor;

/// <summary>Each row changes a healthy cluster: servers s1 (the leader) to s5, the asked client agent c1, and c2 from gossip.</summary>
public sealed class DiagnosisTests
{
    private const long Hour = 3_600_000;

    private static readonly DateTimeOffset s_now = new(2027, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private static readonly AgentFacts s_well = new()
    {
        Now = s_now,
        EncryptsGossip = true,
        VerifiesRpc = true,
        DiskBytes = 1000L << 30,
        FreeBytes = 50L << 30,
        SyncMs = 150,
        HeapBytes = 700,
        HeapLimitBytes = 1000,
        WarningDays = 30,
        CriticalDays = 7,
        MakesBackups = true,
        BackupIntervalMs = Hour,
        BackupAgeMs = 2 * Hour,
    };

    /// <summary>The change, then for each finding its severity, topic, nodes and a part of its text.</summary>
    private static readonly Dictionary<string, (Func<SeenAgent, SeenAgent?> Change, string Expected)> s_rows = new()
    {
        ["nothing is wrong"] = (static agent => agent, ""),
        ["one server is gone"] = (Gone("s5"), "warning quorum s5: s5 (s5:8300). 1 more may fail"),
        ["two are gone"] = (Gone("s4 s5"), "critical quorum s4 s5: The next failure stops"),
        ["three are gone"] = (agent => Reporting(report => report with { LeaderId = "" })(Gone("s3 s4 s5")(agent)!),
            "critical quorum s3 s4 s5: 2 of 5 voters answer, and 3 are needed"),
        ["all are gone"] = (Gone("s1 s2 s3 s4 s5"), "critical quorum s1 s2 s3 s4 s5: No server answers"),
        ["none is known"] = (static agent => agent.IsServer ? null : agent, "critical quorum : knows no server"),
        ["gossip has forgotten a voter"] = (agent => agent.Name == "s5" ? null : Gone("s5")(agent), "warning quorum : missing: s5:8300"),
        ["the leader has stepped down"] = (Only("s1", Reporting(report => report with { LeaderId = "" })),
            "critical quorum s1 s2 s3 s4 s5: which is enough"),
        ["the cluster has not formed"] = (Reporting(report => report with { LeaderId = "", Peers = [] }),
            "critical quorum s1 s2 s3 s4 s5: has not formed"),
        ["a server is cut off"] = (Reporting(report => report with { LeaderId = report.LastIndex == 5 ? "" : "s1", Unheard = ["s5"] }),
            "warning quorum s5: cut off from the leader"),
        ["a server has lost data"] = (Faulty("s5", "s5", ServerFaults.Recovering), "warning quorum s5: not yet caught up"),
        ["the leader sees no progress"] = (Faulty("s1", "s4", ServerFaults.NotAdvancing), "warning quorum s4: not storing or applying"),
        ["a server is far behind"] = (Faulty("s1", "s4", ServerFaults.FarBehind), "warning quorum s4: Far behind the leader"),
        ["a new server does not catch up"] = (agent => Faulty("s1", "s5", ServerFaults.FarBehind | ServerFaults.Recovering)(Reporting(
            report => report with { Peers = [.. report.Peers.Select(peer => peer with { IsVoter = peer.Id != "s5" })] })(agent)!),
            "warning quorum s5: Far behind the leader|warning quorum s5: Not voting yet"),
        ["a server is outvoted"] = (Compared("s2", StandingOf(Likeness.Outvoted, "kv", "acl")), "critical state s2: majority in: kv, acl."),
        ["it is set aside, and still votes"] = (agent => Compared("s2", StandingOf(Likeness.Outvoted, "kv") with { IsSetAside = true })(
            Faulty("s1", "s2", ServerFaults.SetAside)(Gone("s5")(agent)!)!),
            "critical state s2: It is set aside|warning quorum s5: 1 more may fail"),
        ["it has restarted"] = (Compared("s2", StandingOf(Likeness.NotCompared) with { IsSetAside = true }),
            "critical state s2: set aside"),
        ["no majority agrees"] = (Compared("s1 s2", StandingOf(Likeness.Undecided, "kv")), "critical state s1 s2: no majority agrees"),
        ["releases differ in a table"] = (Compared("s1", StandingOf(Likeness.BetweenReleases, "kv")), "warning state s1: releases differ"),
        ["a server does not compare"] = (Compared("s3", null), "warning state s3: not compared with the others yet"),
        ["its last comparison is old"] = (Compared("s3", StandingOf(Likeness.Equal) with { UnprovenMs = 4 * Hour }),
            "warning state s3: not compared with the others for over 3h"),
        ["snapshots fail"] = (Faulty("s1", "s1", ServerFaults.SnapshotsFail), "warning quorum s1: (s1:8300). 1 more may fail"),
        ["the majority needs a server that has lost data"] = (agent => Faulty("s3", "s3", ServerFaults.Recovering)(
            Reporting(report => report with { LeaderId = "" })(Gone("s4 s5")(agent)!)!), "critical quorum s4 s5 s3: cannot vote until"),
        ["the majority needs a server that has a new id"] = (agent => Only("s3", static emptied => emptied with { Id = "new" })(
            Reporting(report => report with { LeaderId = "" })(Gone("s3 s4 s5")(agent)!)!),
            "critical quorum s4 s5 s3: new id that cannot vote: s3 (s3:8300). Missing: s4 (s4:8300), s5"),
        ["a server refuses the certificate"] = (agent =>
            Only("s3", static silent => silent with { Silence = Core.CertificateFault.CallerRefused })(
                Reporting(report => report with { LeaderId = "" })(Gone("s3 s4 s5")(agent)!)!),
            "critical quorum s3 s4 s5: certificate: s3 (s3:8300). Missing: s4 (s4:8300), s5"),
        ["autopilot has removed a server"] = (Reporting(report => report with { Peers = [.. report.Peers.Take(4)] }),
            "warning quorum : only 4 servers of the 5"),
        ["five were shrunk to three"] = (Reporting(report => report with { Peers = [.. report.Peers.Take(3)], MinQuorum = 3 }), ""),
        ["five are fewer than min_quorum"] = (Reporting(report => report with { MinQuorum = 7 }), "warning quorum : 5 servers of the 7"),
        ["a new server cannot verify the leader"] = (Facts("s5", s_well with { Symptoms = [new(SymptomKind.Unverified, "s1")] }), ""),
        ["a later release has more symptoms"] = (Facts("s1", s_well with { Symptoms = [new((SymptomKind)200, "s1")] }), ""),
        ["a proxy inside an agent is refused"] = (Facts("s1", s_well with { Symptoms = [new(SymptomKind.RefusedAgentProxy, "c1", "db")] }),
            "critical mesh c1: a proxy inside an agent is refused: db."),
        ["a connect proxy is refused"] = (Facts("s1", s_well with { Symptoms = [new(SymptomKind.RefusedProxyCommand, "c1", "db")] }),
            "critical mesh c1: `connect proxy` is refused: db."),
        ["the sidecar of a pod is refused"] = (Facts("s1", s_well with { Symptoms = [new(SymptomKind.RefusedPodProxy, "c1", "db")] }),
            "critical mesh c1: a pod's sidecar is refused: db."),
        ["an Envoy is refused, and another is outdated"] = (Facts("s1", s_well with
        {
            Symptoms = [new(SymptomKind.RefusedEnvoy, "c1", "db"), new(SymptomKind.OutdatedEnvoy, "c1", "web")],
        }), "critical mesh c1: an Envoy is refused: db.|warning mesh c1: old intentions: web."),
        ["the token of a proxy ends"] = (Facts("s1", s_well with { Symptoms = [new(SymptomKind.EndingProxyToken, "c1", "db")] }),
            "warning mesh c1: expires soon: db."),
        ["a listener is left closed"] = (Facts("s1", s_well with { Symptoms = [new(SymptomKind.ClosedListener, "c1", "db")] }),
            "critical mesh c1: is left closed, and takes no call: db."),
        ["a Docker check hangs"] = (Facts("c1", s_well with { Symptoms = [new(SymptomKind.OverdueCheck, "c1", "db")] }),
            "warning catalog c1: keeps its last status: db."),
        ["an address is lost"] = (Facts("c1", s_well with { Symptoms = [new(SymptomKind.LostAddress, "c1", "10.0.0.7")] }),
            "critical members c1: no longer on any interface: 10.0.0.7."),
        ["a WAN address is lost"] = (Facts("s2", s_well with { Symptoms = [new(SymptomKind.LostWanAddress, "s2", "10.0.0.7")] }),
            "warning members s2: 10.0.0.7. Other datacenters"),
        ["only this agent cannot reach the leader"] = (Only("s1", Silent), "warning ports s1: s1:8300 does not answer this agent: refused"),
        ["gossip ports are closed"] = (Only("s2 c2", static agent => agent with { ClosedPort = 8301 }), "warning ports s2 c2: port 8301"),
        ["an agent has failed"] = (Only("c2", static agent => agent with { HasFailed = true, Release = "old" }),
            "warning members c2: 1 agent has failed"),
        ["its name may not be read"] = (Only("c2", static agent => agent with { HasFailed = true, IsHidden = true }),
            "warning members : 1 agent has failed"),
        ["a foreign server has joined"] = (Only("c2", static agent => agent with { IsServer = true, IsForeign = true }),
            "critical members c2: another cluster"),
        ["ACLs are off"] = (Only("c1 c2", static agent => agent with { HasAcls = false }), "warning acl c1 c2: off on 2 agents"),
        ["ACLs allow"] = (Facts("s1 s2", s_well with { AllowsByDefault = true }), "warning acl s1 s2: allow whatever"),
        ["a clock is ahead"] = (Facts("s1", s_well with { Now = s_now.AddSeconds(3) }), "warning clock s1: 3s ahead"),
        ["the own clock is far behind"] = (Facts("s1 s2 s3 s4 s5", s_well with { Now = s_now.AddHours(1) }),
            "critical clock c1: 1h0m0s behind"),
        ["an answer was slow"] = (Only("s1", agent => Facts("s1", s_well with { Now = s_now.AddSeconds(3) })(agent)! with
        {
            Answered = s_now.AddSeconds(3),
        }), ""),
        ["a disk is short"] = (Facts("s2", s_well with { FreeBytes = 4L << 30 }), "warning disk s2: 4096 MiB of 1000 GiB"),
        ["a small disk is half empty"] = (Facts("s2", s_well with { DiskBytes = 2L << 30, FreeBytes = 1L << 30 }), ""),
        ["disks are full"] = (Facts("s2 c1", s_well with { FreeBytes = 0 }), "critical disk s2: 0 MiB|warning disk c1: 0 MiB"),
        ["disks have lost data"] = (Damaged("s1 s2", DiskDamage.LostData), "warning disk s1 s2: its vote was gone"),
        ["a disk has damaged two files"] = (Damaged("s1", DiskDamage.DroppedWrite | DiskDamage.Snapshot),
            "warning disk s1: an acknowledged write may be lost|warning disk s1: one of its snapshots"),
        ["syncs are slow"] = (Facts("s2", s_well with { SyncMs = 1500 }), "critical sync s2: 1500 ms"),
        ["a disk hangs"] = (Facts("s2", s_well with { Holdup = new(9000, 9000, 2, false) }),
            "critical sync s2: waited 9s for its fsync|warning quorum s2: 9s old: its disk holds it up"),
        ["a disk has turned slow, and there is no leader"] = (agent => Facts("s2", s_well with { Holdup = new(9000, 0, 400, false) })(
            Reporting(report => report with { LeaderId = "" })(agent)!),
            "critical quorum s1 s2 s3 s4 s5: which is enough|warning sync s2: each waited 400 ms"),
        ["a server applies nothing"] = (Facts("s2", s_well with { Holdup = new(6000, 0, 2, true) }), "warning quorum s2: does not apply"),
        ["a link loses entries"] = (Facts("s2", s_well with { Holdup = new(6000, 0, 2, false) }), "warning quorum s2: do not arrive"),
        ["a server is busy"] = (Facts("s2", s_well with { Holdup = new(4000, 1500, 250, true) }), ""),
        ["a server has no gossip"] = (Only("s2", static agent => agent with { HasFailed = true }), "warning members s2: not get through"),
        ["the asked server has no gossip"] = (Only("s1 s2 s3 s4", static agent => agent with { HasFailed = true }),
            "warning members s5: The gossip of the asked agent"),
        ["memory is full"] = (Facts("s2", s_well with { HeapBytes = 1000 }), "critical memory s2: takes no more data"),
        ["pauses are short"] = (Facts("s2", s_well with { PauseMs = 299, ElectionTimeoutMs = 600 }), ""),
        ["a pause nears the election timeout"] = (Facts("s2", s_well with { PauseMs = 300, ElectionTimeoutMs = 600 }),
            "warning memory s2: for 300 ms. A leader that is silent for the election timeout of 600 ms"),
        ["a client agent pauses"] = (Facts("c1", s_well with { PauseMs = 5000 }), ""),
        ["a certificate has a month"] = (Ending(CertificateUse.File, 31 * 24), ""),
        ["a certificate has weeks"] = (Ending(CertificateUse.File, 20 * 24), "warning certificates s1 s2: expires at 2027-01-21 00:00"),
        ["the CA has days"] = (Ending(CertificateUse.Authority, 48), "critical certificates s1 s2: The CA of tls.https expires"),
        ["the root has ended"] = (Ending(CertificateUse.MeshRoot, -1), "critical certificates : of the mesh expired"),
        ["a renewal is due"] = (Ending(CertificateUse.Renewed, 7), ""),
        ["a renewal is overdue"] = (Ending(CertificateUse.Renewed, 2), "warning certificates s1 s2: was not renewed"),
        ["nothing is encrypted"] = (Facts("s3", s_well with { EncryptsGossip = false, VerifiesRpc = false }),
            "warning encryption s3: Gossip|warning encryption s3: lack TLS"),
        ["a server makes no backups"] = (Facts("s3", s_well with { MakesBackups = false }), "warning backups s3: while one of these"),
        ["a snapshot agent makes them"] = (Facts("s1 s2 s3 s4 s5", s_well with { MakesBackups = false, HasBackupAgent = true }), ""),
        ["backups are late"] = (Facts("s1 s2", s_well with { BackupAgeMs = 3 * Hour, BackupError = "full" }),
            "critical backups s1: for 3h0m0s. The last backup failed: full"),
        ["only a follower thinks so"] = (agent => Facts("s2 s3 s4 s5", s_well with { BackupAgeMs = 3 * Hour })(
            Only("s1", static leader => Silent(leader) with { Silence = "" })(agent)!), ""),
        ["a server does not vote yet"] = (Reporting(report => report with
        {
            Peers = [.. report.Peers.Select(peer => peer with { IsVoter = peer.Id != "s5" })],
        }), "warning quorum s5: Not voting yet"),
        ["a new connection is refused"] = (Only("s2", static agent => agent with { RefusedHandshake = "x509: unknown" }),
            "critical certificates s2: Only the open connection works"),
        ["a failed agent has missed a rotation"] =
            (agent => Facts("s1", s_well with { Symptoms = [new(SymptomKind.MissedRotation, "c2")] })(
            Only("c2", static failed => failed with { HasFailed = true })(agent)!), "warning members c2: missed a rotation"),
        ["one follower refuses a client"] = (Refusing("s4", RefusalCause.UntrustedCertificate),
            "critical certificates c2: 1 client agent is alive in gossip, but cut off from the servers: the servers do not trust"),
        ["another server has accepted it"] = (agent => Refusing("s4", RefusalCause.Handshake)(
            Contacts("s2", new([ClientContacts.MarkOf("c2", "c2")], []))(agent)!), ""),
        ["its enrollment is refused, too"] = (agent => Refusing("s4", RefusalCause.UntrustedCertificate)(
            Refusing("s2", RefusalCause.Enrollment)(agent)!), "critical certificates c2: the request for a new certificate is refused"),
        ["it has failed since"] = (agent => Refusing("s4", RefusalCause.Hello)(
            Only("c2", static failed => failed with { HasFailed = true })(agent)!), "warning members c2: 1 agent has failed"),
        ["the name of a refused client may not be read"] = (agent => Refusing("s4", RefusalCause.Hello)(
            Only("c2", static hidden => hidden with { IsHidden = true })(agent)!), "critical certificates : 1 client agent is"),
        ["a later release has more causes"] = (Refusing("s4", (RefusalCause)200), "critical certificates c2: refuse the connection"),
        ["a restore is due"] = (Facts("s1", s_well with { Unrestored = "a.snap" }), "critical backups s1: a.snap"),
        ["a move is left to finish"] = (Reporting(report => OverTheWire(report with { AwaitsFinish = true })),
            "warning move : is not finished"),
        ["development mode is one finding"] = (Only("s1", static agent => agent with
        {
            HasAcls = false,
            Facts = new AgentFacts { Now = s_now, IsDev = true, PauseMs = 300, ElectionTimeoutMs = 600 },
        }), "warning settings s1: Development mode"),
        ["the worst comes first"] = (Facts("s1", s_well with { SyncMs = 300, HeapBytes = 1000, IdleSettings = ["x has no effect"] }),
            "critical memory s1: in use|warning sync s1: 300 ms|warning settings s1: x has no effect."),
    };

    public static TheoryData<string> Rows => [.. s_rows.Keys];

    [Theory]
    [MemberData(nameof(Rows))]
    public void A_change_gives_exactly_its_findings(string row)
    {
        (Func<SeenAgent, SeenAgent?> change, string expected) = s_rows[row];
        string[][] wanted = [.. expected.Split('|', StringSplitOptions.RemoveEmptyEntries).Select(static each => each.Split(": ", 2))];

        List<Finding> found = Diagnosis.Of([.. Healthy().Select(change).OfType<SeenAgent>()]);

        Assert.Equal(wanted.Select(static each => each[0]),
            found.Select(static each => $"{(each.IsCritical ? "critical" : "warning")} {each.Topic} {string.Join(' ', each.Nodes)}"));
        Assert.All(found, (finding, i) => Assert.Contains(wanted[i][1], finding.Text, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(SymptomKind.LostAddress, "lost address")]
    [InlineData(SymptomKind.LostWanAddress, "check its disk")]
    public void A_lost_address_replaces_the_advice_for_what_it_causes(SymptomKind kind, string remedy)
    {
        AgentFacts facts = s_well with { FreeBytes = 1L << 30, Symptoms = [new(kind, "s2", "10.0.0.7")] };
        IEnumerable<SeenAgent?> agents = Healthy().Select(Faulty("s1", "s2", ServerFaults.NotAdvancing));

        List<Finding> found = Diagnosis.Of([.. agents.OfType<SeenAgent>().Select(Facts("s2", facts)).OfType<SeenAgent>()]);

        Assert.Contains(remedy, found.Single(static each => each.Topic == "quorum").Remedy, StringComparison.Ordinal);
        Assert.DoesNotContain("lost address", found.Single(static each => each.Topic == "disk").Remedy, StringComparison.Ordinal);
    }

    [Fact]
    public void A_lost_address_is_told_when_no_server_can_check_the_token()
    {
        List<Finding> found = Diagnosis.WithoutRights([.. Healthy().Take(5).Select(Silent)], 0, [new(SymptomKind.LostAddress, "", "x")]);

        Assert.Contains("no longer on any interface", found.Single(static each => each.Topic == "members").Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(365, 13, "", 1)]
    [InlineData(365, 15, "", 0)]
    [InlineData(365, -1, "", 0)]
    [InlineData(365, 13, "kubernetes", 0)]
    [InlineData(8, 3, "", 0)]
    [InlineData(8, 1, "", 1)]
    [InlineData(1, 0.1, "", 0)]
    public void A_token_counts_near_the_end_of_a_long_life(int lifeDays, double leftDays, string login, int expected)
    {
        DateTimeOffset end = s_now.AddDays(leftDays);
        var token = new AclToken { AuthMethod = login, CreateTime = end.AddDays(-lifeDays), ExpirationTime = end };

        Assert.Equal(expected, Expiries.WithTokens(s_well, [token], mayRead: true).EndingTokens);
    }

    [Theory]
    [InlineData(10, 9, true)]
    [InlineData(10, -1, false)]
    [InlineData(24 * 60, 7 * 60, false)]
    [InlineData(24 * 60, 5 * 60, true)]
    [InlineData(365 * 24 * 60, 15 * 24 * 60, false)]
    [InlineData(365 * 24 * 60, 13 * 24 * 60, true)]
    public void The_token_of_a_proxy_counts_early_enough_for_any_life(int lifeMinutes, int leftMinutes, bool expected)
    {
        DateTimeOffset end = s_now.AddMinutes(leftMinutes);
        var token = new AclToken { AuthMethod = "ci", CreateTime = end.AddMinutes(-lifeMinutes), ExpirationTime = end };

        Assert.Equal(expected, Expiries.EndsSoonForProxy(token, s_now));
    }

    [Fact]
    public void A_report_survives_the_wire_and_fields_of_later_releases()
    {
        ServerReport report = Healthy().First().Report! with { Facts = Ending(CertificateUse.File, 1)(Healthy().First())!.Facts };
        report = report with { MinQuorum = 5, Facts = report.Facts! with { Symptoms = [new(SymptomKind.DeadToken, "c1", "dns")] } };
        report = report with { Facts = report.Facts with { PauseMs = 7, ElectionTimeoutMs = 600, Holdup = new(1, 2, 3, true) } };
        report = report with { Facts = report.Facts with { LargestAccount = AccountKind.Views, LargestAccountBytes = 9 } };
        report = report with { Clients = new([long.MinValue, 4], [new(-5, RefusalCause.Hello)]) };

        Assert.Equivalent(report, ServerReport.Decode([.. report.Encode(), 1, 2, 3]), strict: true);
    }

    private static IEnumerable<SeenAgent> Healthy()
    {
        string[] servers = ["s1", "s2", "s3", "s4", "s5"];
        ServerMember[] peers = [.. servers.Select(static name => new ServerMember(name, $"{name}:8300", IsVoter: true))];
        return servers.Append("c1").Append("c2").Select((name, i) => new SeenAgent(name, name)
        {
            IsServer = i < 5,
            Address = $"{name}:8300",
            Release = "new",
            HasAcls = true,
            Expect = i < 5 ? 5 : 0,
            Report = i < 5 ? new ServerReport("s1", 1, i + 1, peers, []) { Standing = StandingOf(Likeness.Equal) } : null,
            Facts = i < 6 ? s_well : null,
            Asked = s_now,
            Answered = s_now,
        });
    }

    private static Standing StandingOf(Likeness likeness, params string[] tables) => new(new(likeness, 7, tables, []), 0, false);

    private static Func<SeenAgent, SeenAgent?> Compared(string names, Standing? standing) =>
        Only(names, Reporting(report => report with { Standing = standing }));

    private static SeenAgent Silent(SeenAgent agent) => agent with { Report = null, Facts = null, Silence = "refused" };

    private static Func<SeenAgent, SeenAgent?> Only(string names, Func<SeenAgent, SeenAgent?> change) =>
        agent => names.Contains(agent.Name, StringComparison.Ordinal) ? change(agent) : agent;

    private static Func<SeenAgent, SeenAgent?> Facts(string names, AgentFacts facts) => Only(names, agent => agent with { Facts = facts });

    private static Func<SeenAgent, SeenAgent?> Reporting(Func<ServerReport, ServerReport> change) =>
        agent => agent.Report is null ? agent : agent with { Report = change(agent.Report) };

    private static Func<SeenAgent, SeenAgent?> Faulty(string reporter, string id, ServerFaults faults) =>
        Only(reporter, Reporting(report => OverTheWire(report with { Faults = [new(id, faults)] })));

    private static Func<SeenAgent, SeenAgent?> Damaged(string names, DiskDamage damage) =>
        Only(names, Reporting(report => OverTheWire(report with { Damage = damage })));

    private static Func<SeenAgent, SeenAgent?> Contacts(string server, ClientContacts clients) =>
        Only(server, Reporting(report => OverTheWire(report with { Clients = clients })));

    private static Func<SeenAgent, SeenAgent?> Refusing(string server, RefusalCause cause) =>
        Contacts(server, new([], [new(ClientContacts.MarkOf("c2", "c2"), cause)]));

    private static ServerReport OverTheWire(ServerReport report) => ServerReport.Decode((report with { Facts = s_well }).Encode());

    private static Func<SeenAgent, SeenAgent?> Gone(string names) =>
        agent => Only(names, Silent)(Reporting(report => report with { Unheard = names.Split(' ') })(agent)!);

    /// <summary>A certificate that was made for 72 hours.</summary>
    private static Func<SeenAgent, SeenAgent?> Ending(CertificateUse use, int hours) =>
        Facts("s1 s2", s_well with { Certificates = [new(use, "https", s_now.AddHours(hours - 72), s_now.AddHours(hours))] });
}
