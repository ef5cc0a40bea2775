using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.Gossip;
using Praetor.Core.Json;
using Praetor.Core.Mesh.Xds;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.Rows;
using Praetor.Core.State.Move;
using Praetor.Core.State.Restore;
using Praetor.Runtime.Cluster;

namespace Praetor.Api.Move.Servers;

/// <summary>A member, its state, and before the switch the version of its Consul (move 2).</summary>
internal sealed record MovedHost(string Node, string Address, bool IsServer, string State, string Version = "");

/// <summary>Something that stops the next step.</summary>
internal sealed record Obstacle(string Subject, string Text, string Remedy, bool CanGiveUp = false)
{
    /// <summary>True if the subject is a node, whose name not every token may read.</summary>
    public bool IsOfNode { get; init; }

    /// <summary>True if the host has found it. Its text may name services, and the switch has the host look again.</summary>
    public bool IsObjection { get; init; }

    public override string ToString() => $"{Subject}: {Text}. {Remedy}";
}

/// <summary>How far the move has come, and what stops it (move 2).</summary>
internal sealed record MoveStatus(MoveState? Move, List<MovedHost> Hosts, List<Obstacle> Obstacles)
{
    /// <summary>The subject of <see cref="OfEnvoysAsync"/>.</summary>
    public const string OldEnvoys = "old-envoys";

    private const long EnvoyDrainSeconds = 600;

    /// <summary>The last release of Consul for which the assumptions of README.md were read.</summary>
    private static readonly Version s_newestRead = new(2, 1);

    /// <summary>The status of a cluster that no move has touched.</summary>
    public static MoveStatus None => new(null, [], []);

    /// <summary>How long the last attempt held writes.</summary>
    public long HoldMs { get; init; }

    /// <summary>When Envoys cut the connections that were open at the switch, as a sentence; empty without proxies.</summary>
    public string Drain { get; private init; } = "";

    /// <summary>Returns the status before the switch, from Consul's members.</summary>
    public static MoveStatus Before(StateRoot root, IEnumerable<Member> members, HostTable reports, IReadOnlyCollection<string> voters)
    {
        var status = new MoveStatus(root.Move, [], []);
        foreach (Member member in members)
        {
            string id = member.Tags.GetValueOrDefault("id", "");
            bool isServer = member.Tags.GetValueOrDefault("role") == "consul";
            bool isNeeded = isServer && Array.Exists(root.Move!.Servers, each => each.Id == id);
            string state = member.Status != MemberStatus.Alive ? "down"
                : (isServer ? reports.HasServer(id) : reports.HasClient(member.Name)) ? "front"
                : "consul";
            string version = member.Tags.GetValueOrDefault("build", "").Split(':')[0];
            status.Hosts.Add(new MovedHost(member.Name, member.Addr, isServer, state, version));
            if (state == "consul")
            {
                status.AddNode(member.Name, "no Praetor reports from there", canGiveUp: !isServer,
                    "Install it, or look for \"cannot take part in the move\" in its log. It must reach the extra port of the servers."
                    + " A new agent token counts from the next import, as by `praetor move start` or the switch");
            }
            else if (state == "down" && isNeeded)
            {
                status.AddNode(member.Name, "this server is down", canGiveUp: false, "Start it, or remove it from Consul's servers");
            }
            else if (state == "front" && isServer && !voters.Contains(id))
            {
                status.AddNode(member.Name, "this server is not yet one of Praetor's", canGiveUp: false, "Wait until it has the copy");
            }
        }

        if (status.Hosts.Find(static each => each.State != "down" && !IsKnown(each.Version)) is { } newer)
        {
            status.Obstacles.Add(new Obstacle("consul-version",
                $"Consul {GoQuote.Quote(newer.Version)} is unknown, or newer than {s_newestRead}, the last that this Praetor is made for",
                "Upgrade Praetor. Or move a test cluster of that version first, and give this up", CanGiveUp: true));
        }

        foreach (string peer in root.Peerings.All().Where(static each => !each.HasEnded).Select(static each => each.Name))
        {
            status.Obstacles.Add(new Obstacle(peer, "this peering would end, and the services that it imports would be gone",
                "Delete it, or give it up: it resumes when the peer has moved, too", CanGiveUp: true));
        }

        return status;
    }

    /// <summary>Returns the obstacle of a mesh whose Envoys may be too old, or null. Consul does not tell which ones run.</summary>
    public static async Task<Obstacle?> OfEnvoysAsync(StateRoot root, ConsulApi consul, string token, CancellationToken cancellation)
    {
        if (!HasProxies(root) || !await consul.TakesOldEnvoysAsync(token, cancellation).ConfigureAwait(false))
            return null;
        return new(OldEnvoys, $"this Consul supports Envoys below {XdsNode.OldestEnvoy}, which would miss every new deny",
            $"Upgrade each Envoy to {XdsNode.OldestEnvoy} or later, and state the oldest with -envoy-version", CanGiveUp: true);
    }

    /// <summary>Returns the status after the switch. An imported node keeps a mark until its agent has joined.</summary>
    public static MoveStatus After(StateRoot root)
    {
        var status = new MoveStatus(root.Move, [], []);
        bool isFinished = root.Move!.Phase == MovePhase.Finished;
        foreach (NodeRecord node in root.Catalog.Nodes())
        {
            if (root.Catalog.FindCheck(node.Name, MemberReconciliation.SerfCheckId) is not { } check)
                continue;
            bool isServer = root.Catalog.FindService(node.Name, ServiceRecord.OfServers) is not null;
            string state = check.Status != CheckStatus.Passing ? "down"
                : AwaitedAgents.DueBy(check) is not null ? "consul"
                : isFinished ? "finished"
                : "praetor";
            status.Hosts.Add(new MovedHost(node.Name, node.Address, isServer, state));
            // Consul's catalog may still have a server that was replaced before the switch.
            bool isMissed = state == "down"
                && Array.Exists(root.Move.OwnServers, each => each.Name.Equals(node.Name, StringComparison.OrdinalIgnoreCase));
            if (!isFinished && (state == "consul" || isMissed))
                status.AddNode(node.Name, "no Praetor runs there", canGiveUp: true, "Start it with PRAETOR_MOVE_FROM");
        }

        // Autopilot removes a server that stays down.
        foreach (MoveServer gone in Array.FindAll(root.Move.OwnServers, each => !isFinished && root.Catalog.FindNode(each.Name) is null))
        {
            status.Hosts.Add(new MovedHost(gone.Name, ExtraPort.Parse(gone.Address).Address.ToString(), IsServer: true, "down"));
            status.AddNode(gone.Name, "this server is no longer one of Praetor's", canGiveUp: true, "Start Praetor there");
        }

        return status;
    }

    /// <summary>Returns the next step as a sentence.</summary>
    public static string NextOf(MoveState? move) => move?.Phase switch
    {
        null => "Run Praetor in front of Consul on all servers. Then run `praetor move start` on one of them",
        MovePhase.Copying => "Consul is the authority. Run `praetor move rehearse`, and then `praetor move switch`",
        MovePhase.Switched => "Praetor is the authority. When you are sure, run `praetor move finish`",
        MovePhase.Finished => "The move is finished. PRAETOR_MOVE_FROM and the kept Consul can be removed from each finished host",
        _ => "A switch is under way. Wait for its outcome",
    };

    /// <summary>Refuses a step while it has obstacles that the request does not give up.</summary>
    public void Refuse(MoveRequest request)
    {
        if (Refusal(request) is { } text)
            throw new MoveRefusedException(text);
    }

    /// <summary>Adds <see cref="Drain"/> after the switch, whose time is that of the last import.</summary>
    public MoveStatus WithDrain(StateRoot root) => Move is not { IsCopy: false } || !HasProxies(root) ? this : this with
    {
        Drain = "Envoys cut the connections that were open at the switch when their drain time ends, by default at "
            + GoTime.Format(DateTimeOffset.FromUnixTimeSeconds((Move.CopiedAtMs / 1000) + EnvoyDrainSeconds)),
    };

    /// <summary>Returns the obstacles that a request does not give up, as a text; null if there are none.</summary>
    public string? Refusal(MoveRequest request)
    {
        const int named = 20;
        List<Obstacle> left = Remaining(request);
        if (left.Count == 0)
            return null;
        string more = left.Count > named ? $"\n  and {left.Count - named} more: see `praetor move status`" : "";
        string giveUp = left.Exists(static each => each.CanGiveUp) ? "\nTo go on without one of them, name it with -give-up." : "";
        return $"this stands against it:\n  {string.Join("\n  ", left.Take(named))}{more}{giveUp}";
    }

    /// <summary>Returns the obstacles that a request does not give up.</summary>
    public List<Obstacle> Remaining(MoveRequest request) =>
        Obstacles.FindAll(each => !(each.CanGiveUp && (request.GivesUp(each.Subject) || (each.IsOfNode && request.AreClientsChecked))));

    /// <summary>Returns the JSON, without the names of nodes that the caller may not read.</summary>
    public MoveAnswer AnswerFor(Authorizer rights) => new(200, CompactJson.BytesOf(json =>
    {
        bool MayRead(string node) => rights.Allows(new AclRight(AclResource.Node, AclLevel.Read, node));
        json.BeginObject();
        json.Member("Phase"u8, Move is null ? "none" : Move.IsSwitching ? "switching" : Move.Phase.ToString().ToLowerInvariant());
        json.Member("CopyIndex"u8, Move?.CopyIndex ?? 0);
        json.Member("CopiedAt"u8, Move is null ? "" : GoTime.Format(DateTimeOffset.FromUnixTimeSeconds(Move.CopiedAtMs / 1000)));
        json.Member("Attempt"u8, Move?.Attempt ?? 0);
        json.Member("Abort"u8, Move?.Abort ?? "");
        json.Member("HoldMs"u8, HoldMs);
        json.Member("Drain"u8, Drain);
        json.Name("Hosts"u8);
        json.BeginArray();
        foreach (MovedHost host in Hosts.Where(each => MayRead(each.Node)).OrderBy(static each => each.Node, StringComparer.Ordinal))
        {
            json.BeginObject();
            json.Member("Node"u8, host.Node);
            json.Member("Address"u8, host.Address);
            json.Member("Server"u8, host.IsServer);
            json.Member("State"u8, host.State);
            json.Member("Version"u8, host.Version);
            json.EndObject();
        }

        json.EndArray();
        json.Name("Obstacles"u8);
        json.BeginArray();
        foreach (Obstacle obstacle in Obstacles.OrderBy(static each => each.Subject, StringComparer.Ordinal))
        {
            json.BeginObject();
            json.Member("Subject"u8, obstacle.IsOfNode && !MayRead(obstacle.Subject) ? "(hidden by ACLs)" : obstacle.Subject);
            bool isHidden = obstacle.IsObjection && !rights.Allows(new AclRight(AclResource.Acl, AclLevel.Write));
            json.Member("Text"u8, isHidden ? "it could not take over as it is. A management token sees why" : obstacle.Text);
            json.Member("Remedy"u8, obstacle.Remedy);
            json.Member("CanGiveUp"u8, obstacle.CanGiveUp);
            json.EndObject();
        }

        json.EndArray();
        json.Member("Next"u8, Obstacles.Count > 0 ? "Remove the obstacles, and look again" : NextOf(Move));
        json.EndObject();
    }));

    private static bool IsKnown(string version) => ConsulApi.ReleaseOf(version) is { } release && release <= s_newestRead;

    private static bool HasProxies(StateRoot root) => root.Catalog.CountInstances(static each => each.Kind.Length > 0) > 0;

    private void AddNode(string node, string text, bool canGiveUp, string remedy) =>
        Obstacles.Add(new Obstacle(node, text, remedy, canGiveUp) { IsOfNode = true });
}
