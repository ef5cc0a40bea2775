using System.Globalization;
using System.Net;
using Praetor.Api.Move;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Core.Gossip;
using Praetor.Core.State;
using Praetor.Core.State.Move;
using Praetor.Runtime.Gossip;
using Praetor.Runtime.Routing;

namespace Praetor.Api.Hosting.Move;

/// <summary>Stands in for gossip until the servers of a move have joined it. Thread-safe.</summary>
/// <param name="known">Returns the move.</param>
/// <param name="gossip">Returns the members that the pool knows.</param>
/// <param name="isWan">True for the servers of other datacenters.</param>
internal sealed class MoveMembers(Func<MoveState?> known, Func<IReadOnlyList<Member>> gossip, bool isWan)
{
    private static readonly Backoff s_backoff = new(TimeSpan.FromMilliseconds(20), TimeSpan.FromSeconds(30));

    private volatile Listing _last = new(null, [], []);

    /// <summary>Returns the members, and the servers that are not among them. It is the same list until one changes.</summary>
    public IReadOnlyList<Member> All()
    {
        (MoveState? move, IReadOnlyList<Member> members, Listing last) = (known(), gossip(), _last);
        if (ReferenceEquals(last.Move, move) && ReferenceEquals(last.Members, members))
            return last.All;
        int offset = move?.Phase == MovePhase.Finished ? 0 : ExtraPort.Offset;
        return (_last = new Listing(move, members, [.. members, .. Missing(move, members).Select(each => MemberOf(each, offset))])).All;
    }

    /// <summary>Joins the servers until the pool has them all. Some may still run Consul at that port.</summary>
    public async Task JoinAsync(GossipLoop pool, TimeProvider time, CancellationToken cancellation)
    {
        for (int round = 1; Missing(known(), gossip()) is { Length: > 0 } missing; round++)
        {
            // One that has joined tells of the others.
            MoveServer server = missing[Random.Shared.Next(missing.Length)];
            pool.Recall([MemberOf(server, offset: 0)]);
            await time.Delay(s_backoff.After(round), cancellation).ConfigureAwait(false);
        }
    }

    private static Member MemberOf(MoveServer server, int offset)
    {
        IPEndPoint address = ExtraPort.Parse(server.Address);
        return new Member
        {
            Name = server.Name,
            Addr = address.Address.ToString(),
            Port = server.GossipPort,
            Status = MemberStatus.Alive,
            Tags = new Dictionary<string, string>
            {
                ["role"] = "consul",
                ["dc"] = server.Datacenter,
                ["id"] = server.Id,
                ["port"] = (address.Port + offset).ToString(CultureInfo.InvariantCulture),
                ["vsn"] = "2",
                ["build"] = ProductVersion.ConsulLevel,
                [FeatureLevel.Tag] = FeatureLevel.Supported.ToString(CultureInfo.InvariantCulture),
                [DatacenterServer.ViewsTag] = "1",
                [DatacenterServer.LeaderWatchTag] = "1",
            },
        };
    }

    /// <summary>After the finish, only an agent that knows no other member needs them.</summary>
    private MoveServer[] Missing(MoveState? move, IReadOnlyList<Member> members)
    {
        MoveServer[] listed = Array.FindAll(move?.Servers ?? [], each => each.Datacenter.Length > 0 == isWan);
        MoveServer[] missing = Array.FindAll(listed, each => !members.Any(member => member.Tags.GetValueOrDefault("id") == each.Id));
        return move?.Phase == MovePhase.Finished && members.Count > 1 ? [] : missing;
    }

    private sealed record Listing(MoveState? Move, IReadOnlyList<Member> Members, IReadOnlyList<Member> All);
}
