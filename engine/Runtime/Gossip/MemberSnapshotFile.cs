using System.Globalization;
using System.Net;
using System.Text;
using Microsoft.Extensions.Logging;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Core.Gossip;
using Praetor.Storage;

namespace Praetor.Runtime.Gossip;

/// <summary>
/// A text file with the members that were alive last, so that the agent finds its pool again after a restart
/// (gossip-raft 3). Thread-safe.
/// <code>
///  alive: name host:port
///  tag: key value
///  leave
/// </code>
/// Tags belong to the member above them. Release 0.5.0 writes none, and skips them.
/// </summary>
public sealed class MemberSnapshotFile : IAsyncDisposable
{
    private const string Alive = "alive: ";

    /// <summary>The file is written whole, so a larger pool waits longer: one more delay for this many members.</summary>
    private const int MembersPerDelay = 250;

    /// <summary>Delay of writing after the first change.</summary>
    private static readonly TimeSpan s_flushDelay = TimeSpan.FromMilliseconds(500);

    /// <summary>Delay before a failed write is retried.</summary>
    private static readonly TimeSpan s_retryDelay = TimeSpan.FromSeconds(30);

    /// <summary>The tags by which a member and its cluster are recognized.</summary>
    private static readonly string[] s_keptTags = ["id", "role", PoolClusters.Tag];

    private readonly DutyState _saving;
    private readonly Duties _duties;
    private readonly string _path;
    private readonly Func<IReadOnlyList<Member>> _members;
    private readonly string _self;
    private readonly ILogger _log;
    private readonly ITimer _timer;
    private readonly SemaphoreSlim _writing = new(1);
    private int _isDirty;
    private bool _hasLeft;

    /// <summary>Creates the file and keeps it up to date.</summary>
    /// <param name="path">Path of the file; missing folders are created.</param>
    /// <param name="self">Name of this node, which is omitted from the file.</param>
    /// <param name="members">Returns the current members.</param>
    /// <param name="time">Clock.</param>
    /// <param name="log">Log.</param>
    public MemberSnapshotFile(string path, string self, Func<IReadOnlyList<Member>> members, TimeProvider time, ILogger log)
    {
        _duties = new Duties(time);
        _saving = _duties.State("member list");
        _path = path;
        _self = self;
        _members = members;
        _log = log;
        _timer = _duties.Timer("member file", () => _duties.Track("member file", FlushAsync()));
    }

    /// <summary>
    /// Returns the members to try after a restart. The list is empty after a graceful leave, unless <paramref name="rejoinAfterLeave"/>,
    /// and if the file is unreadable.
    /// </summary>
    public static IReadOnlyList<Member> Load(string path, bool rejoinAfterLeave, ILogger log)
    {
        try
        {
            if (!File.Exists(path))
                return [];
            string[] lines = File.ReadAllLines(path);
            return lines.Contains("leave") && !rejoinAfterLeave ? [] : Parse(lines);
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            GossipLog.NotLoaded(log, unreadable.Message);
            return [];
        }
    }

    /// <summary>Called when a member has changed.</summary>
    public void OnChange()
    {
        if (Interlocked.Exchange(ref _isDirty, 1) == 0)
            _timer.Change(s_flushDelay * (1 + (_members().Count / MembersPerDelay)), Timeout.InfiniteTimeSpan);
    }

    /// <summary>Called when the agent leaves on purpose.</summary>
    public Task OnLeaveAsync()
    {
        _hasLeft = true;
        Volatile.Write(ref _isDirty, 1);
        return FlushAsync();
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _duties.DisposeAsync().ConfigureAwait(false);
        await FlushAsync().ConfigureAwait(false);
    }

    private static List<Member> Parse(string[] lines)
    {
        var found = new List<Member>();
        Dictionary<string, string> tags = [];
        foreach (string line in lines)
        {
            if (line.Split(' ') is ["tag:", string key, string value])
            {
                tags[key] = value;
                continue;
            }

            tags = [];
            // The name may contain spaces, but the address cannot: it follows the last space.
            int space = line.LastIndexOf(' ');
            if (line.StartsWith(Alive, StringComparison.Ordinal) && space > Alive.Length
                && GoAddress.TryParseEndPoint(line.AsSpan(space + 1), out IPEndPoint? address))
            {
                string name = line[Alive.Length..space];
                found.Add(new Member { Name = name, Addr = address.Address.ToString(), Port = address.Port, Tags = tags });
            }
        }

        return found;
    }

    private static void Append(StringBuilder text, Member member, IPAddress address)
    {
        text.Append(CultureInfo.InvariantCulture, $"{Alive}{member.Name} {new IPEndPoint(address, member.Port)}\n");
        foreach (string key in s_keptTags)
        {
            // Tags come from other hosts, and a line break in one would forge a line.
            if (member.Tags.TryGetValue(key, out string? value) && !value.Any(char.IsWhiteSpace))
                text.Append(CultureInfo.InvariantCulture, $"tag: {key} {value}\n");
        }
    }

    private async Task FlushAsync()
    {
        await _writing.WaitAsync().ConfigureAwait(false);
        try
        {
            if (Interlocked.Exchange(ref _isDirty, 0) == 0)
                return;
            IReadOnlyList<Member> members = _members();
            bool hasJoined = members.Any(member => member.Name != _self);
            // Keep the members of the previous run until this one has joined, because the next start may have no other address to join.
            if (!hasJoined && !_hasLeft && Load(_path, rejoinAfterLeave: true, _log).Count > 0)
                return;
            var text = new StringBuilder();
            foreach (Member member in members)
            {
                if (member.Status == MemberStatus.Alive && member.Name != _self && GoAddress.TryParse(member.Addr, out IPAddress? address))
                    Append(text, member, address);
            }

            if (_hasLeft)
                text.Append("leave\n");
            DurableFile.Replace(_path, Encoding.UTF8.GetBytes(text.ToString()));
            _saving.Set(null);
        }
        catch (Exception failed) when (failed is IOException or UnauthorizedAccessException)
        {
            GossipLog.NotSaved(_log, failed.Message);
            _saving.Set(failed.Message);
            Volatile.Write(ref _isDirty, 1);
            _timer.Change(s_retryDelay, Timeout.InfiniteTimeSpan);
        }
        finally
        {
            _writing.Release();
        }
    }
}
