using System.Text;
using Praetor.Core.Acl;
using Praetor.Core.Background;
using Praetor.Core.Consensus;
using Praetor.Core.Doctor;
using Praetor.Core.State;
using Praetor.Core.State.Move;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Backups;
using Praetor.Runtime.Comparison;
using Praetor.Runtime.Server;
using Praetor.Runtime.Telemetry;

namespace Praetor.Api.Http.Doctor;

/// <summary>A server's answer to the doctor of any agent. It checks the token in its own state, and needs no leader. Thread-safe.</summary>
/// <param name="server">The server.</param>
/// <param name="callers">Resolves tokens; null while access control is off.</param>
/// <param name="syncs">The syncs of its log; null without a disk.</param>
/// <param name="backups">Returns what it knows of backups.</param>
/// <param name="own">Returns the facts that every agent has, given the median time of a sync.</param>
/// <param name="time">Clock.</param>
internal sealed class ServerReporter(ServerRuntime server, ICallerResolver? callers, SyncTimes? syncs, Func<BackupStatus> backups,
    Func<Authorizer, TimeSpan?, AgentFacts> own, TimeProvider time)
{
    /// <summary>A secondary datacenter may have to ask the primary. The answer must still come before the asking agent gives up.</summary>
    private static readonly TimeSpan s_tokenPatience = TimeSpan.FromSeconds(2);

    /// <summary>Returns the faults that the server sees, as far as some rights may know them.</summary>
    public required Func<Authorizer, Task<List<Symptom>>> Symptoms { get; init; }

    /// <summary>Returns the client agents that it serves, and those that it refuses.</summary>
    public required Func<ClientContacts> Clients { get; init; }

    /// <summary>Compares its state with that of the others.</summary>
    public required StateComparison Comparison { get; init; }

    /// <summary>Answers the call, whose request is the token.</summary>
    public async ValueTask<ReadOnlyMemory<byte>> AnswerAsync(ReadOnlyMemory<byte> request, CancellationToken cancellation)
    {
        long begun = time.GetTimestamp();
        Task<TokenVerdict> judged = TokenVerdict.OfAsync(callers, Encoding.UTF8.GetString(request.Span), !server.HasHadLeader);
        TokenVerdict verdict = await TokenVerdict.WithinAsync(judged, s_tokenPatience, time).ConfigureAwait(false);
        cancellation.ThrowIfCancellationRequested();
        if (verdict.IsAdmitted)
        {
            server.CheckSnapshot();
            await Comparison.CompareAsync(s_tokenPatience - time.GetElapsedTime(begun), cancellation).ConfigureAwait(false);
        }

        List<Symptom> symptoms = verdict.IsAdmitted ? await Symptoms(verdict.Caller!.Authorizer).ConfigureAwait(false) : [];
        var lately = TimeSpan.FromSeconds(Thresholds.UnheardSeconds);
        List<string> answering = await server.AnsweringAsync(lately).ConfigureAwait(false);
        Holdup holdup = await server.Freshness.HoldupAsync().ConfigureAwait(false);
        ConsensusStatus status = server.Status;
        string[] unheard = [.. status.Servers.Select(static peer => peer.Id)
            .Where(id => id != status.ServerId && !answering.Contains(id) && !server.HasHeardFrom(id, lately))];
        return new ServerReport(server.LeaderId ?? "", status.Term, status.LastLogIndex, status.Servers, unheard)
        {
            Faults = await server.FaultsAsync().ConfigureAwait(false),
            Damage = verdict.IsAdmitted ? server.Damage : DiskDamage.None,
            AwaitsFinish = verdict.IsAdmitted && server.Root.Move?.Phase == MovePhase.Switched,
            Refusal = verdict.Denial?.Message ?? "",
            Facts = verdict.IsAdmitted ? FactsFor(verdict.Caller!.Authorizer) with { Symptoms = symptoms, Holdup = holdup } : null,
            Standing = verdict.IsAdmitted ? Comparison.Standing : null,
            Clients = verdict.IsAdmitted ? Clients() : ClientContacts.None,
            MinQuorum = verdict.IsAdmitted ? (int)Math.Min(server.Root.Autopilot?.MinQuorum ?? 0, int.MaxValue) : 0,
        }.Encode();
    }

    private AgentFacts FactsFor(Authorizer rights)
    {
        StateRoot state = server.Root;
        BackupStatus saved = backups();
        AgentFacts facts = Expiries.WithTokens(own(rights, syncs?.Median), callers is null ? [] : state.Acl.Expiring(), rights.AclRead) with
        {
            MakesBackups = saved.IsConfigured,
            HasBackupAgent = saved.IsExternal,
            BackupIntervalMs = (long)saved.Interval.TotalMilliseconds,
            BackupAgeMs = (long)(saved.Age?.TotalMilliseconds ?? 0),
            BackupError = Shown(saved.LastError),
            Unrestored = Shown(saved.Unrestored),
        };
        return state.CertificateAuthority.ActiveRoot is { } root
            ? facts with { Certificates = [.. facts.Certificates, new(CertificateUse.MeshRoot, "", root.NotBefore, root.NotAfter)] }
            : facts;

        // These texts name paths of any server.
        string Shown(string? text) => text is null ? ""
            : rights.Allows(new AclRight(AclResource.Agent, AclLevel.Read, Scope: AclScope.All)) ? text
            : "a token with agent:read on all nodes shows the details";
    }
}
