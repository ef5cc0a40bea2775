using Praetor.Api.Config;
using Praetor.Api.Hosting.Gossip;
using Praetor.Api.Http.Doctor;
using Praetor.Api.Http.Mesh.Troubles;
using Praetor.Core.Acl;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Core.Consensus;
using Praetor.Core.Doctor;
using Praetor.Core.Gossip;
using Praetor.Core.State;
using Praetor.Core.State.Acl;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Restore;
using Praetor.Runtime;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Routing;
using Praetor.Runtime.Server;
using Praetor.Transport.Tls;

namespace Praetor.Api.Hosting.Doctor;

/// <summary>Collects the <see cref="Symptom"/>s that this agent sees, for one answer to the doctor.</summary>
internal sealed class OwnSymptoms(AgentContext context, IDatacenter datacenter)
{
    /// <summary>Each sender is a finding of its own.</summary>
    private const int MaxSenders = 5;

    private const int MaxOfClients = 4 * Thresholds.NamedNodes;

    /// <summary>A token that no server judges in this time is not reported.</summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromMilliseconds(500);

    private readonly GossipPools _pools = datacenter.Pools;

    /// <summary>True for a secondary datacenter whose copy of the tokens is current.</summary>
    public bool HasCopiedTokens { get; init; }

    public async Task<List<Symptom>> OfClientAsync(Authorizer rights)
    {
        string name = rights.NodeRead(context.Config.NodeName) ? context.Config.NodeName : "";
        return [.. OfGossip(name, rights), .. await OfTokensAsync(name).ConfigureAwait(false),
            .. RegistrationTroubles.Own(context, name, rights), .. context.Kubernetes.Symptoms(name, rights),
            .. DeadTargets.Own(context, name, rights)];
    }

    public async Task<List<Symptom>> OfServerAsync(ServerRuntime server, CallFault calls, TlsContext tls, Authorizer rights)
    {
        string name = context.Config.NodeName;
        List<Symptom> found =
            [.. OfGossip(name, rights), .. RegistrationTroubles.Own(context, name, rights), .. context.Kubernetes.Symptoms(name, rights)];
        found.AddRange(DeadTargets.Own(context, name, rights));
        if (calls != CallFault.None && _pools.Lan.Loop.Servers.FirstOrDefault(member => member.Id == server.LeaderId) is { } leader)
            found.Add(new(SymptomKind.CannotCallLeader, name, leader.Name));
        foreach (Member member in _pools.Lan.Loop.Servers)
        {
            if (_pools.Verified!.FailureOf(member) is { } failure)
                found.Add(new(SymptomKind.Unverified, member.Name, $"{DatacenterServer.Of(member)!.Address}: {failure}"));
        }

        // The rest is judged by the state, which must be current.
        if (!server.HasHadLeader || server.LeaderId is null)
            return found;
        found.AddRange(await OfTokensAsync(name).ConfigureAwait(false));
        if (server.Root.Catalog.FindNode(name) is { } node && WrongAddressOf(node) is { } wrong)
            found.Add(new(SymptomKind.Redirected, name, GoQuote.Quote(wrong[..Math.Min(wrong.Length, 255)])));
        if (server.IsReadyLeader && await ChangeEntry.JudgeAsync(server).ConfigureAwait(false) is { } unfinished)
            found.Add(unfinished);
        if (server.IsReadyLeader)
            found.AddRange(context.Kubernetes.ReplacedTokens(server.Root.Acl, rights));
        IEnumerable<Symptom> ofClients = Stopped(context.StoppedByClock, SymptomKind.StoppedByClock)
            .Concat(Stopped(context.StoppedByToken, SymptomKind.StoppedByToken))
            .Concat(server.IsReadyLeader ? JudgeMembers(server.Root, tls) : [])
            .Concat(server.IsReadyLeader
                ? RegistrationTroubles.OfClients(_pools.LanMembers, server.Root.Catalog, rights).Take(MaxOfClients) : [])
            .Concat(server.IsReadyLeader || server.LeaderId is null ? DeadTargets.OfClients(_pools.LanMembers) : [])
            .Concat(server.IsReadyLeader ? OfProxies(server, rights).Take(MaxOfClients) : []);
        return [.. found, .. ofClients.Select(each => rights.NodeRead(each.Node) ? each : each with { Node = "" })];
    }

    private IEnumerable<Symptom> OfProxies(ServerRuntime server, Authorizer rights)
    {
        VisibleReports reports =
            context.LiveProxies.VisibleTo(server.Root, server.ReadyTerm, Caller.Unrestricted.Authorizer, Moment.Of(context.Time));
        return new ProxySymptoms(reports, rights).All();
    }

    private IEnumerable<Symptom> JudgeMembers(StateRoot root, TlsContext tls)
    {
        AgentConfig config = context.Config;
        AclTables? acl = config.Acl.Enabled && (config.IsPrimary || HasCopiedTokens) ? root.Acl : null;
        IEnumerable<Symptom> replaced =
            config.DevMode ? [] : KnownCluster.Judge(_pools.LanMembers, root, config.Mesh.Entries.Count, context.Time.GetUtcNow());
        return new MemberSecrets(_pools.LanMembers, _pools.Lan.Keys, acl, tls).Judge().GroupBy(static each => $"{each.Kind} {each.Detail}")
            .SelectMany(static alike => alike.Take(Thresholds.NamedNodes)).Concat(replaced.Take(Thresholds.NamedNodes))
            .Concat(AwaitedAgents.InUse(root).Take(Thresholds.NamedNodes).Select(each => new Symptom(SymptomKind.AwaitedAgent, each)));
    }

    private IEnumerable<Symptom> Stopped(Sightings nodes, SymptomKind kind) =>
        nodes.Lasting(node => _pools.LanMembers.Any(member => member.Name == node && member.Status == MemberStatus.Alive))
            .Select(node => new Symptom(kind, node));

    /// <summary>DNS also answers with tagged addresses.</summary>
    private string? WrongAddressOf(NodeRecord node)
    {
        if (_pools.Lan.Loop.Servers.FirstOrDefault(member => member.Name == node.Name) is { } own && own.Addr != node.Address)
            return node.Address;
        return node.TaggedAddresses?.Values.FirstOrDefault(address =>
            address != node.Address && !context.Config.Addresses.Tagged.Values.Contains(address));
    }

    private List<Symptom> OfGossip(string name, Authorizer rights)
    {
        // The WAN pool may have a key of its own.
        List<Symptom> found = _pools.Lan.Lacks(context.Current) ? [new(SymptomKind.StaleKey, name)] : [];
        found.AddRange(context.Addresses.Lost(name));
        bool mayRead = rights.Allows(new AclRight(AclResource.Node, AclLevel.Read, Scope: AclScope.All));
        foreach (GossipService pool in _pools.All)
        {
            bool IsAlive(string address) => pool.Loop.Members.Any(member => member.Addr == address && member.Status == MemberStatus.Alive);
            foreach (string sender in pool.Undecryptable.Lasting(IsAlive).Take(MaxSenders))
                found.Add(new(SymptomKind.Undecryptable, name, mayRead ? sender : "a host (node:read on all nodes shows which)"));
        }

        return found;
    }

    private async Task<IEnumerable<Symptom>> OfTokensAsync(string node)
    {
        AgentTokens tokens = context.Tokens;
        string replication = context.Config is { Server: true, IsPrimary: false } ? tokens[AgentTokens.Replication] : "";
        Symptom?[] dead = await Task.WhenAll(JudgeAsync(AgentTokens.Agent, tokens.OfAgent), JudgeAsync(AgentTokens.Dns, tokens.OfDns),
            JudgeAsync(AgentTokens.Replication, replication)).ConfigureAwait(false);
        return dead.OfType<Symptom>();

        async Task<Symptom?> JudgeAsync(string name, string secret)
        {
            if (secret.Length == 0)
                return null;
            Task<TokenVerdict> judged = TokenVerdict.OfAsync(datacenter.Callers, secret, isRecovering: false);
            TokenVerdict verdict = await TokenVerdict.WithinAsync(judged, s_patience, context.Time).ConfigureAwait(false);
            return verdict.Denial is UnknownTokenException ? new(SymptomKind.DeadToken, node, name) : null;
        }
    }
}
