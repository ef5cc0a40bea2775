using System.Runtime.CompilerServices;
using System.Text;
using Praetor.Core.Json;
using Praetor.Core.Memory;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Fields;
using Praetor.Core.Mesh.Graph;
using Praetor.Core.Mesh.Intentions;
using Praetor.Core.State;
using Praetor.Core.State.ConfigEntries;
using Praetor.Core.State.Limits;
using Praetor.Storage.Heap;
using Praetor.Tests.State;
using Praetor.Tests.Support;

namespace Praetor.Tests.Mesh.Intentions;

/// <summary>One intention of a destination with many: what it costs, and that its entry is the same as if it were written whole.</summary>
public sealed class SingleIntentionTests
{
    private const string Allow = """{"Action":"allow"}""";

    private static readonly IntentionDecision s_default = IntentionDecision.Default("", aclAllows: false);

    [Slow]
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Random_edits_give_the_entries_refusals_and_wakes_of_whole_writes(bool hasIds)
    {
        var random = new Random(1);
        StateHarness whole = Filled(60, hasIds);
        StateHarness single = Filled(60, hasIds);
        string[] bodies =
        [
            Allow,
            """{"Action":"deny","Description":"<\u00e4\"],"}""",
            """{"Action":"maybe"}""",
            """{"Permissions":[{"Action":"allow","HTTP":{"Methods":["get"]}}]}""",
            """{"Permissions":[{"Action":"allow","HTTP":{"PathRegex":"/a.*"}}]}""",
            """{"Permissions":[{"Action":"allow","HTTP":{"PathExact":"/"},"JWT":{"Providers":[{"Name":"missing"}]}}]}""",
        ];
        int commands = 0;
        for (int step = 0; step < 400; step++)
        {
            (int number, int sort) = (random.Next(80), random.Next(3));
            string name = random.Next(8) switch { 0 => "*", 1 => $"S{number}", 2 => $"p{number % 3}", _ => $"s{number}" };
            Intention wanted = Read(bodies[random.Next(hasIds ? 3 : bodies.Length)]).Named(name, "db");
            Func<StateRoot, IntentionEdit> edit = (hasIds && step < 380, sort) switch
            {
                (false, 0) => root => IntentionEdits.Remove(root, name, "DB"),
                (false, _) => root => IntentionEdits.Put(root, wanted),
                (true, 0) => root => IntentionEdits.Remove(root, $"id{number}"),
                (true, 1) => root => IntentionEdits.Update(root, wanted.Identified($"id{number}", $"t{step}")),
                _ => root => IntentionEdits.Create(root, wanted.Identified($"new{step}", $"t{step}")),
            };
            commands += edit(single.Root).Command is null ? 0 : 1;

            ReadWhole(whole.Root.ConfigEntries.Find("service-intentions", "db")!);
            Assert.Null(edit(whole.Root).Command);
            Assert.Equal(Apply(whole, edit), Apply(single, edit));
            Assert.Equal(Seen(whole.Root, name, $"id{number}"), Seen(single.Root, name, $"id{number}"));
            if (step % 50 == 0)
                single = StateHarness.Restored(new MemoryStream(single.Snapshot()), new MemoryRecordHeap());
        }

        Assert.InRange(commands, 80, 400);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_write_costs_about_the_same_among_ten_times_the_sources(bool hasIds)
    {
        long CostAmong(int sources)
        {
            StateHarness state = Filled(sources, hasIds);
            Intention wanted = Read(Allow).Named("new", "db").Identified("new", "t");
            return AllocatedBytes.InSteadyState(() =>
            {
                Apply(state, root => hasIds ? IntentionEdits.Create(root, wanted) : IntentionEdits.Put(root, wanted));
                Apply(state, root => hasIds ? IntentionEdits.Remove(root, "new") : IntentionEdits.Remove(root, "new", "db"));
            });
        }

        Assert.InRange(CostAmong(3000), 1, 2 * CostAmong(300));
    }

    [Fact]
    public void A_check_a_match_by_source_and_a_lookup_by_id_cost_the_same_among_ten_times_the_intentions()
    {
        static long CostAmong(int count)
        {
            StateHarness state = Filled(count, hasIds: true);
            for (int i = 0; i < count; i++)
                state.Write($$"""{"Kind":"service-intentions","Name":"a{{i}}","Sources":[{"Name":"job","Action":"deny"}]}""");
            EntryTable entries = state.Root.ConfigEntries;
            return AllocatedBytes.InSteadyState(() =>
            {
                Assert.True(IntentionMatches.Decide(entries, "s7", "db", s_default).IsAllowed);
                Assert.Single(IntentionMatches.OfSource(entries, "s7"));
                Assert.Equal("s7", IntentionMatches.Find(entries, "id7")!.SourceName);
            });
        }

        Assert.InRange(CostAmong(1000), 1, 2 * CostAmong(100));
    }

    [Fact]
    public void Fields_of_a_newer_release_stay_and_a_short_entry_is_changed_like_a_long_one()
    {
        const string Before = """{"Kind":"service-intentions","Name":"db","New":[1],"Sources":[{"Name":"a","New":{"b":"]"}}""";
        const string Behind = """{"Name":"*"}],"Last":1}""";
        var state = new StateHarness();
        state.Apply(new SetEntry(new EntryRecord("service-intentions", "db", Bytes($"{Before},{Behind}")), 0).Encode());

        state.Apply(new SetIntention("DB", "c", Bytes("""{"Name":"c"}"""), state.Root.ConfigEntries.Index).Encode());

        Assert.Equal($$"""{{Before}},{"Name":"c"},{{Behind}}""", DocumentOf(state.Root));
    }

    [Theory]
    [InlineData("other", "a", """{"Name":"a"}""")]
    [InlineData("db", "a", """{"Name":"b"}""")]
    [InlineData("db", "a", """{"Name":"a","Peer":"east"}""")]
    [InlineData("db", "a", """{"Name":"a"},{"Name":"b"}""")]
    [InlineData("db", "a", """{"Name":"a","Permissions":7}""")]
    [InlineData("db", "a", "{")]
    [InlineData("db", "only", "")]
    public void A_command_that_does_not_fit_its_entry_is_refused_and_changes_nothing(string destination, string source, string text)
    {
        var state = new StateHarness();
        state.Write("""{"Kind":"service-intentions","Name":"db","Sources":[{"Name":"only","Action":"allow"}]}""");
        (string before, long index) = (DocumentOf(state.Root), state.Root.ConfigEntries.Index);

        Assert.Equal(CommandOutcome.Refused, state.Apply(new SetIntention(destination, source, Bytes(text), index).Encode()).Outcome);
        Assert.Equal((before, index), (DocumentOf(state.Root), state.Root.ConfigEntries.Index));
    }

    [Fact]
    public void A_command_is_not_applied_after_another_entry_has_changed()
    {
        StateHarness state = Filled(60, hasIds: false);
        SetIntention command = IntentionEdits.Put(state.Root, Read(Allow).Named("new", "db")).Command!;
        state.Write("""{"Kind":"service-defaults","Name":"db"}""");

        Assert.Equal(CommandOutcome.NotApplied, state.Apply(command.Encode()).Outcome);
    }

    [Theory]
    [InlineData("new", true)]
    [InlineData("s1", false)]
    public void The_limit_of_a_destination_refuses_only_a_new_source(string source, bool isRefused)
    {
        StateRoot root = Filled(60, hasIds: false).Root;
        using CommandBuffer command = IntentionEdits.Put(root, Read("""{"Action":"deny"}""").Named(source, "db")).Command!.EncodeFor("a");
        var growth = new Growth(command.Span, root, new StateLimits(static limit => limit == StateLimit.Intentions ? 63 : 0));

        Assert.Equal(isRefused ? (StateLimit.Intentions, MemoryNeed.Ordinary) : (null, MemoryNeed.None), (growth.Exceeded, growth.Need));
    }

    /// <summary>A state in which <c>db</c> has this many sources. Without ids, it also has three of a peer.</summary>
    private static StateHarness Filled(int count, bool hasIds)
    {
        var state = new StateHarness();
        state.Write("""{"Kind":"service-defaults","Name":"db","Protocol":"http"}""");
        IEnumerable<string> sources = Enumerable.Range(0, count)
            .Select(i => $$"""{"Name":"s{{i}}","Action":"allow","LegacyID":"{{(hasIds ? $"id{i}" : "")}}"}""")
            .Concat(Enumerable.Range(0, hasIds ? 0 : 3).Select(static i => $$"""{"Name":"p{{i}}","Peer":"east","Action":"deny"}"""));
        state.Write($$"""{"Kind":"service-intentions","Name":"db","Meta":{"a":"b"},"Sources":[{{string.Join(',', sources)}}]}""");
        return state;
    }

    /// <summary>Gives a long entry the form of a short one, which is always written whole.</summary>
    private static void ReadWhole(EntryRecord record) =>
        EntryOf(record) = EntryKinds.Read(new GoJsonReader(record.Document.Span).ReadAny(), DocumentSource.State, out _);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_entry")]
    private static extern ref ConfigEntry? EntryOf(EntryRecord record);

    /// <summary>Validates and applies an edit. Returns its refusal, or the topics that it wakes.</summary>
    private static string Apply(StateHarness state, Func<StateRoot, IntentionEdit> make)
    {
        EntryTable entries = state.Root.ConfigEntries;
        IntentionEdit edit = make(state.Root);
        if (edit.Entry is { } entry
            && (EntryKinds.Refusal(entry) ?? EntryGraph.Refusal(entries, entry.Kind, "db", entry, "dc1", entries.Links)) is { } text)
            return text;
        if (edit is { Entry: null, Command: null })
            return edit.Refusal ?? "";
        Assert.True(state.Apply(edit.Command?.Encode() ?? new SetEntry(EntryRecord.Of(edit.Entry!), entries.Index).Encode()).IsApplied);
        return string.Join(' ', state.Changes.Names.Select(static each => $"{each.Kind}:{each.Name}").Order(StringComparer.Ordinal));
    }

    private static string Seen(StateRoot root, string source, string id)
    {
        EntryTable entries = root.ConfigEntries;
        EntryRecord record = entries.Find("service-intentions", "db")!;
        Assert.Equal(record.Document.Length, record.DocumentLength);
        return string.Join('\n', DocumentOf(root), CompactJson.Of(record.Show), IntentionMatches.Find(entries, id),
            string.Join(' ', IntentionMatches.OfSource(entries, source)), IntentionMatches.Decide(entries, source, "db", s_default).Reason);
    }

    private static string DocumentOf(StateRoot root) =>
        Encoding.UTF8.GetString(root.ConfigEntries.Find("service-intentions", "db")!.Document.Span);

    private static Intention Read(string body) =>
        Intention.Read(new GoJsonReader(Bytes(body)).ReadAny(), new DocumentReader(DocumentSource.StrictBody));

    private static byte[] Bytes(string text) => StateHarness.Bytes(text);
}
