using System.Net;
using Praetor.Core.Doctor;
using Praetor.Core.Gossip;
using Praetor.Core.Ports;
using Praetor.Transport.Rpc;

namespace Praetor.Api.Hosting.Doctor;

/// <summary>
/// The client agents that this server keeps refusing. Strangers cause refusals, too, so it only keeps those of live members. Thread-safe.
/// </summary>
/// <param name="members">The LAN pool. It stays the same object until a member changes.</param>
/// <param name="hasState">False while the server starts. It refuses all certificates of the mesh then, which alone tells nothing.</param>
/// <param name="time">Clock.</param>
internal sealed class ClientRefusals(Func<IReadOnlyList<Member>> members, Func<bool> hasState, TimeProvider time)
{
    /// <summary>A refused agent calls again within 4 s, but not always the same server.</summary>
    private static readonly TimeSpan s_kept = TimeSpan.FromSeconds(20);

    /// <summary>Longer than news of a server or a certificate takes to arrive.</summary>
    private static readonly TimeSpan s_lasting = TimeSpan.FromSeconds(3);

    private readonly Lock _gate = new();
    private readonly Dictionary<(string Node, RefusalCause Cause), Streak> _streaks = [];
    private IReadOnlyList<Member>? _listed;
    private Dictionary<string, Member> _byName = [];
    private ILookup<string, Member>? _byAddress;

    /// <summary>Notes a refused connection. Without a name, it counts for all client agents of its address.</summary>
    public void Note(RefusedCaller caller)
    {
        if (caller.NodeName.Length > 0)
        {
            Note(caller.NodeName, caller.Cause);
            return;
        }

        IPAddress source = caller.Source.IsIPv4MappedToIPv6 ? caller.Source.MapToIPv4() : caller.Source;
        lock (_gate)
        {
            FollowMembers();
            _byAddress ??= _byName.Values.ToLookup(static member => member.Addr);
            foreach (Member member in _byAddress[source.ToString()])
                Extend(member.Name, caller.Cause);
        }
    }

    public void Note(string node, RefusalCause cause)
    {
        lock (_gate)
        {
            if (IsLiveClient(node))
                Extend(node, cause);
        }
    }

    public bool IsLiveClient(string node)
    {
        lock (_gate)
        {
            FollowMembers();
            return _byName.ContainsKey(node);
        }
    }

    /// <summary>The refusals that have recurred, and have not ended.</summary>
    public List<RefusedClient> Lasting()
    {
        List<(Member Member, RefusalCause Cause)> lasting = [];
        lock (_gate)
        {
            FollowMembers();
            foreach (((string node, RefusalCause cause), Streak streak) in _streaks)
            {
                if (streak.HadState && !HasEnded(streak) && time.GetElapsedTime(streak.First, streak.Last) >= s_lasting)
                    lasting.Add((_byName[node], cause));
            }
        }

        return lasting.ConvertAll(static each => new RefusedClient(ClientContacts.MarkOf(each.Member.Id, each.Member.Name), each.Cause));
    }

    private bool HasEnded(Streak streak) => time.GetElapsedTime(streak.Last) >= s_kept;

    private void Extend(string node, RefusalCause cause)
    {
        long now = time.GetTimestamp();
        bool goesOn = _streaks.TryGetValue((node, cause), out Streak streak) && !HasEnded(streak);
        _streaks[(node, cause)] = new Streak(goesOn ? streak.First : now, now, hasState());
    }

    private void FollowMembers()
    {
        IReadOnlyList<Member> now = members();
        if (ReferenceEquals(now, _listed))
            return;
        _listed = now;
        _byAddress = null;
        _byName = [];
        foreach (Member member in now)
        {
            if (member.Status == MemberStatus.Alive && member.Tags.GetValueOrDefault("role") != "consul")
                _byName[member.Name] = member;
        }

        foreach (((string Node, RefusalCause) key, Streak streak) in _streaks)
        {
            if (HasEnded(streak) || !_byName.ContainsKey(key.Node))
                _streaks.Remove(key);
        }
    }

    /// <summary>The first and the last refusal, and whether the server had its state at the last.</summary>
    private readonly record struct Streak(long First, long Last, bool HadState);
}
