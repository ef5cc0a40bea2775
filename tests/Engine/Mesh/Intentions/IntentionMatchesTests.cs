using System.Text;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Intentions;
using Praetor.Core.State.ConfigEntries;
using Praetor.Tests.State;

namespace Praetor.Tests.Mesh.Intentions;

/// <summary>Precedence, matching and reasons (mesh 1.7, 2).</summary>
public class IntentionMatchesTests
{
    private static readonly IntentionDecision s_default = IntentionDecision.Default("", aclAllows: false);

    private static readonly EntryTable s_entries = Stored(
        """{"Kind":"service-intentions","Name":"db","Meta":{"team":"data"},"Sources":[{"Name":"*","Action":"deny"},{"Name":"web","Action":"allow"},{"Name":"web","Peer":"east","Action":"deny"}]}""",
        """{"Kind":"service-intentions","Name":"*","Sources":[{"Name":"*","Action":"allow"},{"Name":"cron","Action":"deny"}]}""",
        """{"Kind":"service-intentions","Name":"api","Sources":[{"Name":"web","Permissions":[{"Action":"allow","HTTP":{"PathPrefix":"/"}}]},{"Name":"old","Action":"allow","LegacyID":"7e6d6e7a-1111-2222-3333-444455556666"}]}""");

    private static EntryTable Stored(params string[] documents)
    {
        var state = new StateHarness();
        foreach (string document in documents)
            state.Write(document);
        return state.Root.ConfigEntries;
    }

    private static string Names(IEnumerable<Intention> intentions) => string.Join(", ", intentions.Select(static i => $"{i.SourcePeer}{(i.SourcePeer.Length > 0 ? ":" : "")}{i.SourceName}>{i.DestinationName} {i.Precedence}"));

    [Theory]
    [InlineData("db", "web>db 9, east:web>db 9, *>db 8, cron>* 6, *>* 5")]
    [InlineData("DB", "web>db 9, east:web>db 9, *>db 8, cron>* 6, *>* 5")]
    [InlineData("unknown", "cron>* 6, *>* 5")]
    [InlineData("*", "cron>* 6, *>* 5")]
    public void A_destination_has_its_own_intentions_and_then_those_for_all(string destination, string expected) =>
        Assert.Equal(expected, Names(IntentionMatches.OfDestination(s_entries, destination)));

    [Theory]
    [InlineData("web", "web>api 9, web>db 9, *>db 8, *>* 5")]
    [InlineData("cron", "*>db 8, cron>* 6, *>* 5")]
    [InlineData("*", "*>db 8, *>* 5")]
    public void A_source_has_intentions_of_all_destinations_but_none_for_peers(string source, string expected) =>
        Assert.Equal(expected, Names(IntentionMatches.OfSource(s_entries, source)));

    [Fact]
    public void All_intentions_are_listed_in_the_order_in_which_they_are_tried() =>
        Assert.Equal("old>api 9, web>api 9, web>db 9, east:web>db 9, *>db 8, cron>* 6, *>* 5", Names(IntentionMatches.All(s_entries)));

    [Theory]
    [InlineData("web", "db", true, "Matched L4 intention: default/web => default/db (Precedence: 9, Action: ALLOW)")]
    [InlineData("cron", "db", false, "Matched L4 intention: default/* => default/db (Precedence: 8, Action: DENY)")]
    [InlineData("cron", "cache", false, "Matched L4 intention: default/cron => default/* (Precedence: 6, Action: DENY)")]
    [InlineData("web", "cache", true, "Matched L4 intention: default/* => default/* (Precedence: 5, Action: ALLOW)")]
    [InlineData("web", "api", false, "Matched L7 intention: default/web => default/api (Precedence: 9, Permissions: 1)")]
    [InlineData("old", "api", true, "Matched L4 intention: default/old => default/api (ID: 7e6d6e7a-1111-2222-3333-444455556666, Precedence: 9, Action: ALLOW)")]
    public void The_first_intention_that_matches_both_services_decides(string source, string destination, bool isAllowed, string reason)
    {
        IntentionDecision decision = IntentionMatches.Decide(IntentionMatches.OfDestination(s_entries, destination), source, s_default);
        Assert.Equal((isAllowed, reason), (decision.IsAllowed, decision.Reason));
        Assert.Equal(reason, IntentionMatches.Decide(s_entries, source, destination, s_default).Reason);
    }

    [Theory]
    [InlineData("allow", false, true, "Default intention policy")]
    [InlineData("deny", true, false, "Default intention policy")]
    [InlineData("", true, true, "Default behavior configured by ACLs")]
    [InlineData("", false, false, "Default behavior configured by ACLs")]
    public void Without_a_matching_intention_the_default_decides(string policy, bool aclAllows, bool isAllowed, string reason)
    {
        IntentionDecision decision = IntentionMatches.Decide([], "web", IntentionDecision.Default(policy, aclAllows));
        Assert.Equal((isAllowed, reason, null), (decision.IsAllowed, decision.Reason, decision.Intention));
    }

    [Fact]
    public void An_intention_of_a_peer_never_decides_about_a_service_of_this_cluster()
    {
        var entries = new TestEntries("""{"Kind":"service-intentions","Name":"db","Sources":[{"Name":"web","Peer":"east","Action":"allow"}]}""");
        Assert.Same(s_default, IntentionMatches.Decide(IntentionMatches.OfDestination(entries, "db"), "web", s_default));
        Assert.Same(s_default, IntentionMatches.Decide(entries, "web", "db", s_default));
        Assert.True(IntentionMatches.Decide(entries, "web", "db", s_default, peer: "east").IsAllowed);
    }

    [Fact]
    public void An_intention_without_id_shows_the_fields_of_its_entry() => Assert.Equal(
        """{"SourceNS":"default","SourceName":"web","DestinationNS":"default","DestinationName":"db","SourceType":"consul","Action":"allow","Meta":{"team":"data"},"Precedence":9,"CreateIndex":3,"ModifyIndex":5}""",
        CompactJson.Of(IntentionMatches.OfDestination(s_entries, "db")[0].At(3, 5).Write));

    [Fact]
    public void Agents_decide_from_the_answer_of_a_server()
    {
        string answer = CompactJson.Of(static json =>
        {
            json.BeginArray();
            foreach (Intention intention in IntentionMatches.OfDestination(s_entries, "api"))
                intention.Write(json);
            json.EndArray();
        });
        var read = new GoJsonReader(Encoding.UTF8.GetBytes(answer));
        IntentionDecision decision = IntentionMatches.Decide(Intention.ReadAll(read.ReadAny()), "web", s_default);
        Assert.Equal("Matched L7 intention: default/web => default/api (Precedence: 9, Permissions: 1)", decision.Reason);
    }
}
