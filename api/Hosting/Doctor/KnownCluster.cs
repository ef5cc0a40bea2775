using System.Globalization;
using System.Text;
using Microsoft.Extensions.Logging;
using Praetor.Api.Hosting.Gossip;
using Praetor.Core.Doctor;
using Praetor.Core.Gossip;
using Praetor.Core.State;
using Praetor.Core.State.Restore;
using Praetor.Runtime.Archives;
using Praetor.Runtime.Routing;
using Praetor.Storage;

namespace Praetor.Api.Hosting.Doctor;

/// <summary>
/// Servers that have all lost their disks cannot tell that from a first start, but their client agents can. Each remembers the id of its
/// cluster, and says in a tag when another one took its place, until the earlier one returns. One call at a time.
/// </summary>
/// <param name="path">Keeps id and time across restarts. Optional.</param>
/// <param name="time">Clock.</param>
/// <param name="log">Log.</param>
internal sealed class KnownCluster(string? path, TimeProvider time, ILogger log)
{
    /// <summary>Its value is the time of the replacement, in Unix seconds.</summary>
    public const string Tag = "cluster_changed";

    private string? _id;
    private string _before = "";
    private string _changed = "";

    /// <summary>What the tags of the members say about the state of their servers.</summary>
    public static IEnumerable<Symptom> Judge(IReadOnlyList<Member> members, StateRoot root, int configuredEntries, DateTimeOffset now)
    {
        List<Member> witnesses = Witnesses(members, now);
        bool isEmpty = witnesses.Count > 0 && UnusedState.Is(root, configuredEntries);
        return isEmpty || root.LastRestore.Length == 0
            ? witnesses.Select(each => new Symptom(isEmpty ? SymptomKind.StartedEmpty : SymptomKind.NotRestored, each.Name))
            : [];
    }

    /// <summary>The client agents that knew another cluster, if most did. Single hosts also come from other clusters on purpose.</summary>
    private static List<Member> Witnesses(IReadOnlyList<Member> members, DateTimeOffset now)
    {
        List<Member> clients = [.. members.Where(static each => each.Status == MemberStatus.Alive && DatacenterServer.Of(each) is null)];
        List<Member> witnesses = clients.FindAll(each => IsRecent(each.Tags.GetValueOrDefault(Tag), now));
        return witnesses.Count * 2 > clients.Count ? witnesses : [];
    }

    /// <summary>Makes the jobs for a server's archives, which note whether its client agents knew another cluster.</summary>
    public static ArchiveJobs ArchivesOf(AgentContext context, GossipPools pools, ILogger log) => new(context.Time, log)
    {
        ConfiguredEntries = context.Config.Mesh.Entries.Count,
        IsReplacement = () => !context.Config.DevMode && Witnesses(pools.LanMembers, context.Time.GetUtcNow()).Count > 0,
    };

    /// <summary>Takes the servers that gossip shows now. Returns the value of the tag; empty for none.</summary>
    public string Observe(IReadOnlyList<DatacenterServer> servers)
    {
        List<DatacenterServer> alive = [.. servers.Where(static each => each is { Status: MemberStatus.Alive, ClusterId.Length: > 0 })];
        DateTimeOffset now = time.GetUtcNow();
        try
        {
            if (_id is null)
                Load();
            if (alive.Count > 0 && !alive.Exists(each => each.ClusterId == _id))
            {
                bool isReplaced = _id is not "" && alive[0].ClusterId != _before;
                _changed = isReplaced ? now.ToUnixTimeSeconds().ToString(CultureInfo.InvariantCulture) : "";
                _before = isReplaced ? _id! : "";
                _id = alive[0].ClusterId;
                if (path is not null)
                    DurableFile.Replace(path, Encoding.UTF8.GetBytes($"{_id}\n{_changed}\n{_before}\n"));
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            HostLog.ClusterNotKept(log, failure.Message);
        }

        return IsRecent(_changed, now) ? _changed : "";
    }

    private static bool IsRecent(string? tag, DateTimeOffset now) =>
        long.TryParse(tag, NumberStyles.None, CultureInfo.InvariantCulture, out long seconds)
        && Math.Abs(now.ToUnixTimeSeconds() - seconds) < Thresholds.DamageHours * TimeSpan.SecondsPerHour;

    private void Load()
    {
        _id = "";
        if (File.Exists(path) && File.ReadAllLines(path) is [var id, var changed, var before, ..] && Guid.TryParse(id, out _))
            (_id, _changed, _before) = (id, changed, before);
    }
}
