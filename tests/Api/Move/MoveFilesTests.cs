using Praetor.Api.Hosting;
using Praetor.Api.Hosting.Move;
using Praetor.Core.State.Move;
using Praetor.Tests.Storage;

namespace Praetor.Tests.Move;

/// <summary>The files of a move, and the starts that they refuse (move 5, 6).</summary>
public sealed class MoveFilesTests : IDisposable
{
    private const string Revision = "praetor-move/revision";

    private readonly TemporaryDirectory _data = new();
    private readonly MoveFiles _files;

    public MoveFilesTests() => _files = new MoveFiles(_data.Path);

    public void Dispose() => _data.Dispose();

    [Fact]
    public void A_revision_is_stored_with_its_fence_and_without_its_token()
    {
        _files.Store(MoveUnderWay.First.Next(MovePhase.Fencing) with { Fenced = ["id-s1"] });

        MoveState move = _files.Load()!;

        Assert.Equal((2, MovePhase.Fencing, "id-s1"), (move.Revision, move.Phase, Assert.Single(move.Fenced)));
        Assert.DoesNotContain("secret", File.ReadAllText(PathOf(Revision)), StringComparison.Ordinal);
    }

    [Fact]
    public void A_revision_that_is_cut_short_or_of_another_version_stops_the_start()
    {
        _files.Store(MoveUnderWay.First);
        byte[] whole = File.ReadAllBytes(PathOf(Revision));

        foreach (byte[] damaged in Enumerable.Range(0, whole.Length).Select(length => whole[..length]).Append([2, .. whole[1..]]))
        {
            File.WriteAllBytes(PathOf(Revision), damaged);
            Assert.StartsWith("cannot read ", Assert.Throws<AgentStartException>(_files.Load).Message, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("", "", "")]
    [InlineData("", "AB\n", "ab")]
    [InlineData("CD", "AB", "cd")]
    public void The_agent_has_the_id_of_its_Consul(string configured, string ofConsul, string id)
    {
        Write("node-id", ofConsul);

        Assert.Equal((id, id), (_files.Prepare(configured), _files.StoredNodeId()));
    }

    [Theory]
    [InlineData("acl-tokens.json")]
    [InlineData("serf/local.keyring")]
    [InlineData("serf/remote.keyring")]
    public void The_switch_takes_the_secrets_that_Consul_had_last(string name)
    {
        Write(name, "old");
        _files.Prepare("id");
        Write(name, "new");

        Switch();

        Assert.Equal("new", File.ReadAllText(Path.Join(_files.Own, name)));
    }

    [Fact]
    public void A_host_may_go_without_its_front_before_the_start_and_after_the_switch()
    {
        _files.Prepare("id");
        _files.RefuseOrdinaryStart();

        Switch();
        _files.RefuseOrdinaryStart();
    }

    [Theory]
    [InlineData(MovePhase.Copying)]
    [InlineData(MovePhase.Fencing)]
    [InlineData(MovePhase.Switched)]
    public void A_host_that_has_not_taken_over_needs_its_front(MovePhase phase)
    {
        _files.Store(MoveUnderWay.First.Next(phase));

        Assert.Contains("Set PRAETOR_MOVE_FROM", Refusal(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("raft/raft.db")]
    [InlineData("raft/wal/1.wal")]
    public void Raft_files_that_are_newer_than_the_switch_stop_the_start(string name)
    {
        Write(name);
        Switch();
        DateTime switched = File.GetLastWriteTimeUtc(PathOf("praetor-move/switched"));
        File.SetLastWriteTimeUtc(PathOf(name), switched);
        _files.RefuseOrdinaryStart();

        File.SetLastWriteTimeUtc(PathOf(name), switched.AddSeconds(1));

        Assert.Contains($"after the switch to Praetor ({Path.GetFullPath(PathOf(name))})", Refusal(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(-1, false)]
    public void A_peers_file_at_the_usual_place_is_taken_if_it_is_newer_than_the_switch(int seconds, bool isTaken)
    {
        Array.ForEach(["raft/raft.db", "praetor-move/raft/peers.info"], name => Write(name));
        File.SetLastWriteTimeUtc(PathOf("raft/raft.db"), DateTime.UnixEpoch);
        Switch();
        Write("raft/peers.json");
        File.SetLastWriteTimeUtc(PathOf("raft/peers.json"), File.GetLastWriteTimeUtc(PathOf("praetor-move/switched")).AddSeconds(seconds));

        _files.RefuseOrdinaryStart();
        _files.PrepareOrdinaryStart();

        Assert.Equal((isTaken, !isTaken), (File.Exists(PathOf("praetor-move/raft/peers.json")), File.Exists(PathOf("raft/peers.json"))));
    }

    [Fact]
    public void A_server_that_an_earlier_release_has_finished_gets_its_id_and_an_empty_Raft_directory_at_the_usual_places()
    {
        Array.ForEach(["consul-before-move/raft/raft.db", "praetor-move/raft/peers.info"], name => Write(name));
        Write("praetor-move/node-id", "id");
        Switch();
        _files.Store(MoveUnderWay.First.Next(MovePhase.Finished));

        _files.OfferUsualPaths();

        Assert.Equal("id", File.ReadAllText(PathOf("node-id")));
        Assert.Empty(NamesIn("raft"));
    }

    [Fact]
    public void The_finish_sets_aside_what_is_of_Consul_and_nothing_else()
    {
        Array.ForEach(["raft/raft.db", "serf/local.snapshot", "node-id", "notes.txt"], name => Write(name));
        Switch();

        _files.SetConsulAside();

        Assert.Equal(["consul-before-move", "notes.txt", "praetor-move"], NamesIn(""));
        Assert.Equal(["node-id", "raft", "serf"], NamesIn("consul-before-move"));
    }

    [Fact]
    public void Nothing_that_was_set_aside_earlier_is_replaced()
    {
        Write("consul-before-move/node-id", "first");
        Write("node-id", "second");

        _files.SetConsulAside();

        Assert.Equal(["first", "second"], Directory.GetFiles(PathOf("consul-before-move")).Select(File.ReadAllText).Order());
    }

    [Fact]
    public void A_host_is_unfinished_from_the_switch_until_the_files_are_aside()
    {
        Write("serf/local.snapshot");
        Assert.False(_files.IsUnfinished);
        Switch();
        _files.Store(MoveUnderWay.First.Next(MovePhase.Finished));
        Assert.True(_files.IsUnfinished);

        _files.SetConsulAside();

        Assert.False(_files.IsUnfinished);
    }

    [Fact]
    public void A_host_whose_revision_was_deleted_after_the_switch_is_an_ordinary_one()
    {
        Switch();

        File.Delete(PathOf(Revision));

        Assert.Equal((true, false), (_files.HasTakenOver, _files.IsUnfinished));
    }

    private string PathOf(string name) => Path.Join(_data.Path, name);

    private IEnumerable<string?> NamesIn(string folder) => Directory.GetFileSystemEntries(PathOf(folder)).Select(Path.GetFileName).Order();

    private string Refusal() => Assert.Throws<AgentStartException>(_files.RefuseOrdinaryStart).Message;

    private void Write(string name, string text = "")
    {
        Directory.CreateDirectory(Path.GetDirectoryName(PathOf(name))!);
        File.WriteAllText(PathOf(name), text);
    }

    private void Switch()
    {
        _files.Store(MoveUnderWay.First.Next(MovePhase.Switched));
        _files.TakeOver([], DateTimeOffset.UnixEpoch);
        _files.Seal();
    }
}
