using System.Text;
using Praetor.Core.Acl;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Core.Doctor;
using Praetor.Core.Gossip;
using Praetor.Core.Ports;
using Praetor.Runtime.Cluster;
using Praetor.Runtime.Routing;

namespace Praetor.Api.Http.Doctor;

/// <summary>Sends the doctor's question to one server, which may be this agent.</summary>
internal delegate ValueTask<ReadOnlyMemory<byte>> DoctorCall(ServerAddress to, byte[] token, CancellationToken cancellation);

/// <summary>Gathers the facts of a datacenter: one call to each server, gossip for the others, and a few ports. Thread-safe.</summary>
/// <param name="ownId">Node id of this agent.</param>
/// <param name="members">The LAN pool.</param>
/// <param name="call">Asks a server.</param>
/// <param name="own">Returns this agent's facts, as far as some rights may know them.</param>
/// <param name="ports">Tries gossip ports.</param>
/// <param name="gauges">The time of day, and the deadline.</param>
/// <param name="time">Timers.</param>
internal sealed class Examination(string ownId, Func<IReadOnlyList<Member>> members, DoctorCall call, Func<Authorizer, AgentFacts> own,
    PortProbes ports, DoctorGauges gauges, TimeProvider time)
{
    /// <summary>Far more than a cluster has. It bounds the calls where gossip remembers many failed servers.</summary>
    private const int MaxAskedServers = 32;

    /// <summary>Returns the faults that a client agent sees. Those of a server are in its report.</summary>
    public Func<Authorizer, Task<List<Symptom>>>? Symptoms { get; init; }

    /// <summary>Returns the symptoms of this agent's lost addresses, for a caller without rights.</summary>
    public Func<List<Symptom>> LostAddresses { get; init; } = static () => [];

    /// <summary>Returns why a new connection to a server is refused, or null. Open ones hide a broken trust. Optional.</summary>
    public Func<ServerAddress, CancellationToken, Task<string?>>? Handshake { get; init; }

    /// <summary>What this agent's clock is ahead of those of the servers; 0 if that is little or unknown.</summary>
    public long OwnSkewMs => Present().Find(member => member.Id == ownId) is { } self ? ClockSkew.MsIn(self.Tags) : 0;

    /// <summary>Lets the ports be tried while the servers are asked.</summary>
    public void BeginProbes() => Duties.OfProcess.Track("port probes", ports.ClosedAsync(Present()));

    /// <summary>Asks all servers at once. Returns each with its answer or silence, at the latest at the deadline.</summary>
    public async Task<List<SeenAgent>> AskServersAsync(string token, CancellationToken cancellation)
    {
        List<Member> servers = Present().FindAll(static member => DatacenterServer.Of(member) is not null);
        string cluster = ClusterOf(servers);
        using var deadline = time.Deadline(gauges.ServerPatience);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellation);
        List<Task<SeenAgent>> asked = [];
        Member[] livingFirst = [.. servers.Where(IsAlive), .. servers.Where(static member => !IsAlive(member))];
        foreach (Member member in livingFirst.Take(MaxAskedServers))
        {
            DatacenterServer server = DatacenterServer.Of(member)!;
            SeenAgent seen = Seen(member) with { IsServer = true, Address = server.Address, Expect = server.Expect };
            // The token must not go to another cluster.
            asked.Add(server.ClusterId.Length > 0 && server.ClusterId != cluster
                ? Task.FromResult(seen with { IsForeign = true })
                : AskAsync(seen, server.Target, Encoding.UTF8.GetBytes(token), either.Token));
        }

        List<SeenAgent> answered = [.. await Task.WhenAll(asked).ConfigureAwait(false)];
        cancellation.ThrowIfCancellationRequested();
        return answered;
    }

    /// <summary>Returns all members, sorted by name. operator:read shows the names of servers; those of others need node:read.</summary>
    public async Task<List<SeenAgent>> CompleteAsync(List<SeenAgent> servers, Authorizer rights)
    {
        List<Member> present = Present();
        Task<List<Member>> probes = ports.ClosedAsync(present);
        List<Symptom> symptoms = Symptoms is null ? [] : await Symptoms(rights).ConfigureAwait(false);
        List<Member> closed = await probes.ConfigureAwait(false);
        List<SeenAgent> all = [];
        foreach (Member member in present)
        {
            SeenAgent seen = servers.Find(server => server.Name == member.Name)
                ?? Seen(member) with { IsHidden = !rights.NodeRead(member.Name) };
            if (seen.Id == ownId && !seen.IsServer && own(rights) is { } facts)
                seen = seen with { Facts = facts with { Symptoms = symptoms }, Asked = facts.Now, Answered = facts.Now };
            bool isClosed = closed.Exists(each => each.Name == member.Name && each.Addr == member.Addr);
            all.Add(isClosed ? seen with { ClosedPort = member.Port } : seen);
        }

        return all;
    }

    private static bool IsAlive(Member member) => member.Status == MemberStatus.Alive;

    private static SeenAgent Seen(Member member) => new(member.Name, member.Id)
    {
        HasFailed = !IsAlive(member),
        Release = GoQuote.Printable(OwnMember.ReleaseOf(member.Tags)),
        HasAcls = member.Tags.GetValueOrDefault("acls") != "0",
        SkewMs = ClockSkew.MsIn(member.Tags),
    };

    /// <summary>This server's cluster; for a client agent the one with the most alive servers, as for its other calls.</summary>
    private string ClusterOf(List<Member> servers)
    {
        static string Of(Member member) => member.Tags.GetValueOrDefault(PoolClusters.Tag, "");
        (string best, int most) = ("", 0);
        foreach (Member server in servers.Where(static member => Of(member).Length > 0))
        {
            int count = server.Id == ownId ? int.MaxValue : 1 + servers.Count(other => Of(other) == Of(server) && IsAlive(other));
            if (count > most || (count == most && string.CompareOrdinal(Of(server), best) < 0))
                (best, most) = (Of(server), count);
        }

        return best;
    }

    private List<Member> Present()
    {
        List<Member> present =
            [.. FormerNames.Without(members()).Where(static member => member.Status is MemberStatus.Alive or MemberStatus.Failed)];
        present.Sort(static (one, other) => string.CompareOrdinal(one.Name, other.Name));
        return present;
    }

    private async Task<SeenAgent> AskAsync(SeenAgent server, ServerAddress to, byte[] token, CancellationToken deadline)
    {
        DateTimeOffset asked = gauges.Now(time);
        try
        {
            ReadOnlyMemory<byte> answer = await call(to, token, deadline).ConfigureAwait(false);
            var report = ServerReport.Decode(answer.Span);
            server = server with { Report = report, Facts = report.Facts, Asked = asked, Answered = gauges.Now(time) };
            // A caller without a token that counts must not cause handshakes.
            Task<string?>? fresh = report.Facts is null || to.Id == ownId ? null : Handshake?.Invoke(to, deadline);
            await ((Task?)fresh ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            string? refusal = fresh is { IsCompletedSuccessfully: true } ? await fresh.ConfigureAwait(false) : null;
            return server with { RefusedHandshake = GoQuote.Printable(refusal ?? "") };
        }
        catch (Exception lost)
            when (lost is ServerCallException or ServerErrorException or InvalidDataException or OperationCanceledException)
        {
            string cause = lost is OperationCanceledException ? "no answer in time" : (lost.InnerException ?? lost).Message;
            return server with { Silence = GoQuote.Printable(cause) };
        }
    }
}
