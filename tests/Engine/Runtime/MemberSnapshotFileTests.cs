using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core.Gossip;
using Praetor.Runtime.Gossip;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime;

/// <summary>An agent finds its pool again after a restart (gossip-raft 3).</summary>
public sealed class MemberSnapshotFileTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly ManualTime _time = new();
    private readonly List<Member> _members = [Of("self", "10.0.0.1"), Of("other", "10.0.0.2"), Of("gone", "10.0.0.3", MemberStatus.Failed), Of("six", "fd00::6")];

    private string FilePath => Path.Combine(_directory.Path, "serf", "local.snapshot");

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task The_file_contains_all_alive_members_except_the_local_node()
    {
        await using (MemberSnapshotFile known = Open())
            known.OnChange();

        Assert.Equal([IPEndPoint.Parse("10.0.0.2:8301"), IPEndPoint.Parse("[fd00::6]:8301")], Load());
    }

    [Fact]
    public async Task A_run_that_ends_before_it_has_joined_keeps_the_members_of_the_run_before()
    {
        await using (MemberSnapshotFile known = Open())
            known.OnChange();
        _members.RemoveAll(static member => member.Name != "self");

        await using (MemberSnapshotFile known = Open())
            known.OnChange();

        Assert.Equal(2, Load().Count);
    }

    [Fact]
    public async Task Changes_are_written_together_after_a_short_delay()
    {
        await using MemberSnapshotFile known = Open();
        known.OnChange();
        known.OnChange();
        Assert.False(File.Exists(FilePath));

        _time.Advance(TimeSpan.FromMilliseconds(500));

        SpinWait.SpinUntil(() => File.Exists(FilePath), TimeSpan.FromSeconds(10));
        Assert.Equal(2, Load().Count);
    }

    [Fact]
    public async Task A_large_pool_is_written_less_often()
    {
        _members.AddRange(Enumerable.Range(0, 10_000).Select(static i => Of($"n{i}", "10.0.0.4")));
        await using MemberSnapshotFile known = Open();
        known.OnChange();

        _time.Advance(TimeSpan.FromSeconds(20));
        Assert.False(File.Exists(FilePath));

        _time.Advance(TimeSpan.FromSeconds(1));
        SpinWait.SpinUntil(() => File.Exists(FilePath), TimeSpan.FromSeconds(60));
        Assert.Equal(10_002, Load().Count);
    }

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 2)]
    public async Task After_a_leave_saved_members_are_contacted_only_with_rejoin_after_leave(bool rejoinAfterLeave, int expected)
    {
        await using (MemberSnapshotFile known = Open())
            await known.OnLeaveAsync();

        Assert.Equal(expected, MemberSnapshotFile.Load(FilePath, rejoinAfterLeave, NullLogger.Instance).Count);
    }

    [Theory]
    [InlineData("")]
    [InlineData("alive: \nalive: x\nalive: x y\nnonsense\n\0\0\0")]
    [InlineData("alive: name 10.0.0.1:99999")]
    public void A_damaged_file_yields_no_members(string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(FilePath)!);
        File.WriteAllText(FilePath, text);

        Assert.Empty(Load());
    }

    [Fact]
    public void A_missing_file_yields_no_members() => Assert.Empty(Load());

    [Fact]
    public void A_member_name_may_contain_spaces()
    {
        Directory.CreateDirectory(Path.GetDirectoryName(FilePath)!);
        File.WriteAllText(FilePath, "alive: my good node 10.0.0.7:8301\n");

        Assert.Equal([IPEndPoint.Parse("10.0.0.7:8301")], Load());
    }

    [Fact]
    public async Task The_tags_that_identify_a_member_and_its_cluster_are_kept()
    {
        var kept = new Dictionary<string, string> { ["id"] = "7", ["role"] = "consul", ["cluster"] = "a" };
        _members[1] = _members[1] with { Tags = new Dictionary<string, string>(kept) { ["build"] = "2" } };

        await using (MemberSnapshotFile known = Open())
            known.OnChange();

        Assert.Equal([kept, []], LoadMembers().Select(static member => member.Tags.ToDictionary()));
    }

    [Fact]
    public async Task A_tag_with_a_line_break_forges_no_line()
    {
        _members[1] = _members[1] with { Tags = new Dictionary<string, string> { ["id"] = "7\nleave" } };

        await using (MemberSnapshotFile known = Open())
            known.OnChange();

        Assert.Equal(2, Load().Count);
    }

    private MemberSnapshotFile Open() => new(FilePath, "self", () => _members, _time, NullLogger.Instance);

    private IReadOnlyList<Member> LoadMembers() => MemberSnapshotFile.Load(FilePath, rejoinAfterLeave: false, NullLogger.Instance);

    private List<IPEndPoint> Load() =>
        [.. LoadMembers().Select(static member => new IPEndPoint(IPAddress.Parse(member.Addr), member.Port))];

    private static Member Of(string name, string address, MemberStatus status = MemberStatus.Alive) =>
        new() { Name = name, Addr = address, Port = 8301, Tags = new SortedList<string, string>(), Status = status };
}
