using System.Text;
using Praetor.Core.Mesh.Intentions;
using Praetor.Core.State;
using Praetor.Core.State.Kv;
using Praetor.Core.State.Sessions;
using Praetor.Runtime.Changes;
using Praetor.Runtime.Server;

namespace Praetor.Api.Http.Ui.Live;

/// <summary>Finds a topic by its name in the request (ui 2.1).</summary>
internal static class LiveTopics
{
    private const char Separator = ':';

    private static readonly string[] s_sessionColumns = ["id", "name", "node", "ttl", "ttlMs", "since", "behavior", "checks", "statuses", "keys"];

    /// <summary>Returns the topic, or null if there is none of this name.</summary>
    public static LiveTopic? Find(string name, ApiServices services, IntentionDecision otherwise)
    {
        ServerRuntime server = services.Runtime;
        string[] parts = name.Split(Separator, 2);
        return parts switch
        {
            ["cluster"] => new ClusterTopic(server, services) { Name = name },
            ["overview"] => new OverviewTopic(new MeshCalls(services.Options.Datacenter, otherwise)) { Name = name },
            ["calls"] => new CallsTopic(new MeshCalls(services.Options.Datacenter, otherwise)) { Name = name },
            ["services"] => new ServicesTopic { Name = name },
            ["troubled"] => new ServicesTopic { Name = name, IsOnlyTroubled = true },
            ["service-details"] => new ServiceDetailsTopic { Name = name },
            ["nodes"] => new NodesTopic(server) { Name = name },
            ["failing"] => new FailingTopic { Name = name },
            ["sessions"] => new ListTopic([WatchTopic.Table(WatchTable.Sessions), WatchTopic.Table(WatchTable.Checks), WatchTopic.KvPrefix([])], s_sessionColumns, static root => root.Index, Sessions) { Name = name },
            ["locks"] => LocksTopic.Named(name),
            ["changes"] => new ChangesTopic(services.Options) { Name = name },
            ["folded-changes"] => new ChangesTopic(services.Options) { Name = name, IsFolded = true },
            ["intentions" or "config"] => IndexOnly(name, WatchTable.ConfigEntries, static root => root.ConfigEntries.Index),
            ["acl"] => IndexOnly(name, WatchTable.AclTokens, static root => Math.Max(root.Acl.Tokens.Index, Math.Max(root.Acl.Policies.Index, root.Acl.Roles.Index))),
            ["queries"] => IndexOnly(name, WatchTable.PreparedQueries, static root => root.Queries.Index),
            ["peers"] => IndexOnly(name, WatchTable.Peerings, static root => root.Peerings.Index),
            // The events of an agent are not part of the state.
            ["events"] => new ListTopic([WatchTopic.Table(WatchTable.Nodes)], [], static _ => 1, static (_, _) => []) { Name = name },
            ["service", { Length: > 0 } service] => new InstancesTopic(service, isNode: false) { Name = name },
            ["node", { Length: > 0 } node] => new InstancesTopic(node, isNode: true) { Name = name },
            ["peer", var rest] when rest.Split(Separator, 3) is [var peer, var kind and ("service" or "node"), { Length: > 0 } thing] => new InstancesTopic(thing, kind == "node", peer) { Name = name },
            ["kv", var prefix] => new ListTopic([WatchTopic.KvPrefix(Encoding.UTF8.GetBytes(prefix))], [], root => root.Kv.PrefixIndex(Encoding.UTF8.GetBytes(prefix)), static (_, _) => []) { Name = name },
            ["key", { Length: > 0 } key] => KeyOf(name, key),
            _ => null,
        };
    }

    /// <summary>A topic without rows: the page reads again when its index has changed.</summary>
    private static ListTopic IndexOnly(string name, WatchTable table, Func<StateRoot, long> indexOf) => new([WatchTopic.Table(table)], [], indexOf, static (_, _) => []) { Name = name };

    private static IEnumerable<(byte[] Key, LiveRow Row)> Sessions(StateRoot root, RecentChanges changes) => root.Sessions.All().Select(session => (Encoding.UTF8.GetBytes(session.Id), LiveRow.Of(session.Id, json =>
    {
        json.String(session.Name);
        json.String(session.Node);
        json.String(session.Ttl);
        json.Number(session.TtlNs / 1_000_000);
        json.Number(changes.SessionSince(session.Id));
        json.String(session.Behavior == SessionBehavior.Delete ? "delete" : "release");
        string[] checks = [.. session.BoundChecks.Distinct()];
        json.StringListOrEmpty(checks);
        json.StringListOrEmpty([.. checks.Select(id => root.Catalog.FindCheck(session.Node, id)?.Status ?? "")]);
        json.StringListOrEmpty([.. root.Kv.HeldBy(session.Id).Where(key => root.Viewer?.Rights.KeyRead(key) != false).Select(Encoding.UTF8.GetString)]);
    })));

    private static ListTopic KeyOf(string name, string key)
    {
        byte[] bytes = Encoding.UTF8.GetBytes(key);
        return new ListTopic([WatchTopic.KvKey(bytes)], ["key", "bytes", "flags", "session", "created", "index", "since", "by"], root => root.Kv.PrefixIndex(bytes), RowsOf) { Name = name, NeededKey = bytes };

        IEnumerable<(byte[] Key, LiveRow Row)> RowsOf(StateRoot root, RecentChanges changes)
        {
            if (!root.Kv.TryGet(bytes, out KvEntry? entry))
                yield break;
            yield return (bytes, LiveRow.Of(key, json =>
            {
                json.Number(entry.ValueLength);
                json.Number(entry.Flags);
                json.String(entry.Session ?? "");
                json.Number(entry.CreateIndex);
                json.Number(entry.ModifyIndex);
                json.Number(entry.Writer.IsKnown ? new DateTimeOffset(entry.Writer.Time).ToUnixTimeMilliseconds() : 0);
                json.String(entry.Writer.AccessorId ?? "");
            }));
        }
    }
}
