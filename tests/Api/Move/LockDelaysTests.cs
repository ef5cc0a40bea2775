using System.Text;
using System.Text.Json.Nodes;
using Praetor.Api.Move.Copy;
using Praetor.Core.Import;
using Praetor.Core.State;
using Praetor.Runtime.Datacenters;
using Praetor.Storage.Heap;
using static Praetor.Tests.Import.ConsulArchives;

namespace Praetor.Tests.Move;

/// <summary>Lock-delays come along, although no snapshot has them.</summary>
public sealed class LockDelaysTests
{
    private const string Id = "11111111-2222-3333-4444-555555555555";
    private const string Guard = """{"Verb":"delete"}""";
    private const long Second = 1_000_000_000;

    private readonly List<string[]> _asked = [];

    [Fact]
    public async Task Consul_is_asked_for_locked_and_deleted_keys_and_names_the_delayed_ones()
    {
        StateRoot copy = Import(new ImportOptions(), Record(2, new { Key = "lost", LockIndex = 1, ModifyIndex = 3 }), Key("plain", []),
            Record(5, new { Key = "gone", ModifyIndex = 4 }), Record(5, new { Key = "lost/", ModifyIndex = 5 }));

        List<byte[]> delayed = await FindAsync(copy, "failed to lock key due to lock delay");

        Assert.Equal([[Guard], [Guard, "lost", "gone", "lost/"]], _asked);
        Assert.Equal(["lost", "lost/"], delayed.ConvertAll(Encoding.UTF8.GetString));
    }

    [Fact]
    public async Task Only_the_newest_keys_are_asked_for_and_no_transaction_is_valid()
    {
        IEnumerable<byte[]> deleted = Enumerable.Range(1, 5000).Select(static i => Record(5, new { Key = $"{i}", ModifyIndex = i }));

        await FindAsync(Import(new ImportOptions(), deleted), "");

        Assert.Equal((65, "969", "5000"), (_asked.Count, _asked[1][1], _asked[^1][^1]));
        Assert.All(_asked.Skip(1), static keys => Assert.Equal((64, Guard), (keys.Length, keys[0])));
    }

    [Fact]
    public async Task A_refusal_is_not_taken_for_an_answer()
    {
        StateRoot copy = Import(new ImportOptions(), Record(5, new { Key = "lost" }));

        Assert.EndsWith("Permission denied", (await Assert.ThrowsAsync<IOException>(() => FindAsync(copy, "Permission denied"))).Message);
    }

    [Fact]
    public async Task A_key_whose_name_is_refused_counts_as_delayed_and_fails_no_other()
    {
        string[] keys = ["a", "/odd", "b", "lost", "c"];
        StateRoot copy = Import(new ImportOptions(), keys.Select(static (key, i) => Record(5, new { Key = key, ModifyIndex = i + 1 })));

        Assert.Equal(["/odd", "lost"], (await FindAsync(copy, "due to lock delay")).ConvertAll(Encoding.UTF8.GetString));
    }

    [Fact]
    public Task A_Consul_that_refuses_the_question_itself_has_told_nothing() => Assert.ThrowsAsync<IOException>(() => LockDelays.FindAsync(
        static (_, _) => new(new DatacenterAnswer(400, 0, default)), "", StateRoot.Empty, TestContext.Current.CancellationToken));

    [Fact]
    public void A_delay_whose_rest_is_unknown_is_the_longest() =>
        Assert.Equal(60, SecondsOfDelay(Import(new ImportOptions { DelayedKeys = ["lock"u8.ToArray()] })));

    [Theory]
    [InlineData("release", 1, 8, 20)]
    [InlineData("delete", 0, 0, 20)]
    // Written after the last end of a session, locked by another, and deleted by a client.
    [InlineData("release", 1, 9, 0)]
    [InlineData("release", 2, 8, 0)]
    [InlineData("release", 0, 0, 0)]
    public void A_key_whose_holder_has_ended_since_the_copy_gets_its_delay(string behavior, int locks, int modified, int seconds)
    {
        byte[] key = Record(2, new { Key = locks > 0 ? "lock" : "other", LockIndex = locks, ModifyIndex = modified });

        StateRoot root = Import(new ImportOptions { Earlier = Holding(behavior) }, key, Record(16, new { Key = "sessions", Value = 8 }));

        Assert.Equal(seconds, SecondsOfDelay(root));
    }

    [Fact]
    public void A_key_that_a_living_session_has_released_gets_no_delay()
    {
        StateRoot root = Import(new ImportOptions { Earlier = Holding("release") },
            Record(0, new { Node = "n" }), Record(3, new { ID = Id, Node = "n" }), Record(2, new { Key = "lock", LockIndex = 1 }));

        Assert.Empty(root.Sessions.LockDelays());
    }

    private static StateRoot Holding(string behavior) => Import(new ImportOptions(), Record(0, new { Node = "n" }),
        Record(3, new { ID = Id, Node = "n", Behavior = behavior, LockDelay = 20 * Second }),
        Record(2, new { Key = "lock", LockIndex = 1, Session = Id }));

    private static long SecondsOfDelay(StateRoot root) => root.Sessions.LockDelays().SingleOrDefault().Value.DelayNs / Second;

    private static StateRoot Import(ImportOptions options, params IEnumerable<byte[]> records) =>
        Read(Archive(records), options).Load(new MemoryRecordHeap());

    /// <summary>Asks a Consul that checks names, and has this error for the node and the lost keys.</summary>
    private Task<List<byte[]>> FindAsync(StateRoot copy, string error) => LockDelays.FindAsync((request, _) =>
    {
        string[] keys = [.. JsonNode.Parse(request.Body.Span)!.AsArray()
            .Select(static each => each!["Node"]?.ToJsonString() ?? (string)each["KV"]!["Key"]!)];
        _asked.Add(keys);
        if (keys.Any(static key => key is "" or ['/', ..]))
            return new(new DatacenterAnswer(400, 0, default));
        IEnumerable<string> errors = keys.Index().Where(static key => key.Item is Guard or "lost" or "lost/")
            .Select(key => $$"""{"OpIndex":{{key.Index}},"What":"{{error}}"}""");
        return new(new DatacenterAnswer(409, 0, Encoding.UTF8.GetBytes($$"""{"Errors":[{{string.Join(',', errors)}}]}""")));
    }, "", copy, TestContext.Current.CancellationToken);
}
