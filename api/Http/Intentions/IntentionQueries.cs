using Praetor.Api.Http.Reads;
using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.Filtering;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Entries;
using Praetor.Core.Mesh.Intentions;
using Praetor.Core.State;
using Praetor.Core.State.ConfigEntries;
using Praetor.Core.Views.Topics;
using Praetor.Runtime.Mesh.Local;

namespace Praetor.Api.Http.Intentions;

/// <summary>The reads of intentions that can wait (mesh 2.2).</summary>
internal abstract class IntentionQuery : BlockingQuery
{
    protected static readonly string Kind = ServiceIntentions.Description.Name;

    public override WatchTopic Topic => WatchTopic.Named(WatchKind.ConfigEntryKind, Kind);

    public override long IndexOf(StateRoot root) => root.ConfigEntries.IndexOf(Kind);

    /// <summary>Writes an intention with the indexes of its entry.</summary>
    public static void Write(GoJsonWriter json, Intention intention, StateRoot root)
    {
        EntryRecord? entry = root.ConfigEntries.Find(Kind, intention.DestinationName);
        intention.At(entry?.CreateIndex ?? 0, entry?.ModifyIndex ?? 0).Write(json);
    }
}

/// <summary>All intentions that the caller may read.</summary>
/// <param name="filter">Selects intentions.</param>
/// <param name="rights">The caller's rights when the request begins.</param>
internal sealed class IntentionListQuery(Filter<Intention> filter, Authorizer rights) : IntentionQuery
{
    public override bool EffectiveConsistencyHeader => false;

    /// <summary>Changes of hidden intentions do not end a wait. Each entry has a different index.</summary>
    public override object ContentOf(StateRoot root)
    {
        HashCode content = default;
        foreach (Intention intention in IntentionMatches.All(root.ConfigEntries).Where(new Visibility(rights).Sees))
            content.Add(root.ConfigEntries.Find(Kind, intention.DestinationName)?.ModifyIndex);
        return content.ToHashCode();
    }

    /// <summary>Rights count first, so that a filter finds nothing hidden (acl 7).</summary>
    public override RowList Rows(StateRoot root) => RowList.Of(
        IntentionMatches.All(root.ConfigEntries).Where(intention => root.Viewer?.Sees(intention) != false),
        filter.Matches,
        (json, intention) => Write(json, intention, root));
}

/// <summary>The intentions that apply to some services, by the names as the client gave them. Agents also ask for the trust domains of peers (mesh 14).</summary>
internal sealed class IntentionMatchQuery(SortedList<string, string> services, bool isByDestination, bool withPeerDomains) : IntentionQuery
{
    public override bool Cacheable => true;

    /// <summary>Intentions of a destination are in two entries. Those of a source can be in any.</summary>
    public override WatchTopic Topic => isByDestination ? TopicOf(ServiceIntentions.Wildcard) : base.Topic;

    public override IReadOnlyList<WatchTopic> FurtherTopics(StateRoot root) =>
        [.. isByDestination ? services.Values.Distinct().Select(TopicOf) : [], .. withPeerDomains ? new[] { WatchTopic.Table(WatchTable.Peerings) } : []];

    public override long IndexOf(StateRoot root) => Math.Max(base.IndexOf(root), withPeerDomains ? root.Peerings.Index : 0);

    public override object ContentOf(StateRoot root) => Convert.ToBase64String(Blake2b.Hash256(CompactJson.BytesOf(json => WriteAll(json, root, hasIndexes: false))));

    public override ReadOutcome Render(StateRoot root, GoJsonWriter json)
    {
        WriteAll(json, root, hasIndexes: true);
        return ReadOutcome.Found;
    }

    private static WatchTopic TopicOf(string destination) => WatchTopic.Named(WatchKind.ConfigEntry, $"{Kind}/{destination}");

    private void WriteAll(GoJsonWriter json, StateRoot root, bool hasIndexes)
    {
        json.BeginObject();
        if (withPeerDomains)
        {
            json.Name(ConnectionDecisions.PeerDomainsMember);
            json.StringList(InboundIntentions.PeerDomainsOf(root));
        }

        foreach ((string given, string service) in services)
        {
            json.Name(given);
            IReadOnlyList<Intention> matches = isByDestination ? IntentionMatches.OfDestination(root.ConfigEntries, service) : IntentionMatches.OfSource(root.ConfigEntries, service);
            json.List(matches.Count == 0 ? null : matches, (json, intention) =>
            {
                if (hasIndexes)
                    Write(json, intention, root);
                else
                    intention.Write(json);
            });
        }

        json.EndObject();
    }
}
