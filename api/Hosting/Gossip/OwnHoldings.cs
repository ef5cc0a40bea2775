using Praetor.Core.Acl;
using Praetor.Core.Gossip;
using Praetor.Runtime.Agent;

namespace Praetor.Api.Hosting.Gossip;

/// <summary>Collects the tokens that this agent holds outside of <c>acl.tokens</c>, and those of its askers. One call at a time.</summary>
internal sealed class OwnHoldings(AgentContext context, LocalAgent agent, GossipPools pools)
{
    private readonly HoldingsReport _report = new();
    private KeptAskers? _kept;

    /// <summary>Marks by secret, so that a token is hashed once.</summary>
    private Dictionary<string, string> _marks = [];

    /// <summary>The marks of the <c>acl.tokens</c> of <see cref="_members"/>.</summary>
    private HashSet<string> _ofMembers = [];
    private IReadOnlyList<Member>? _members;
    private bool _hasHadAskers;

    /// <summary>Returns the value of the tag <see cref="UsedSecrets.HoldingsTag"/>.</summary>
    /// <param name="own">What this agent tells of its other secrets.</param>
    public string Report(UsedSecrets own)
    {
        _kept ??= Recall();
        List<Asker> askers = context.Askers.Present();
        _hasHadAskers |= askers.Count > 0;
        HashSet<Holding> held = Configured();
        held.UnionWith(askers.Select(static each => each.Holding));
        string tag = _report.Next(held, [.. own.Tokens.Values, .. OfMembers()]);
        _kept.Write(Holding.In(tag).Where(static each => each.IsAsker).Select(listed => KeptOf(listed, askers)));
        return tag;
    }

    private static Holder HolderOf(DefinitionSource source) => source == DefinitionSource.File ? Holder.File : Holder.Api;

    private KeptAskers Recall()
    {
        var kept = new KeptAskers(context.Config.DataDirectory, context.Log);
        foreach (KeptAsker each in kept.Read())
        {
            context.Askers.Expect(each.Asker);
            if (each.IsOfAgents)
                _report.Remember(each.Asker.Holding.Mark);
        }

        return kept;
    }

    private KeptAsker KeptOf(Holding listed, List<Asker> askers) =>
        new(askers.FindAll(each => each.Holding == listed) is [Asker only] ? only : new(listed, ""), _report.IsOfAgents(listed));

    private HashSet<Holding> Configured()
    {
        Dictionary<string, string> known = _marks;
        _marks = [];
        HashSet<Holding> held = [];
        void Add(Holder holder, string secret)
        {
            if (secret is not ("" or AclBuiltIn.AnonymousSecret))
                held.Add(new(holder, _marks[secret] = known.GetValueOrDefault(secret) ?? UsedSecrets.MarkIfRandom(secret)));
        }

        Add(Holder.Recovery, context.Tokens.OfRecovery);
        Add(Holder.Sync, context.Config.Kubernetes.SyncToken);
        foreach (string token in context.Watches?.Tokens ?? [])
            Add(Holder.Watch, token);
        LocalSnapshot local = agent.Snapshot;
        foreach (LocalService service in local.Services.Values)
            Add(HolderOf(service.Source), service.Token);
        foreach (LocalCheck check in local.Checks.Values)
            Add(HolderOf(check.Source), check.Token);
        return held;
    }

    /// <summary>A server serves the proxies of any node, which may have the token of the clients. Others need only the servers'.</summary>
    private HashSet<string> OfMembers()
    {
        IReadOnlyList<Member> members = _hasHadAskers && context.Config.Server ? pools.Lan.Loop.Members : pools.Lan.Loop.Servers;
        if (!ReferenceEquals(members, _members))
            _ofMembers = [.. members.SelectMany(static each => UsedSecrets.Of(name => each.Tags.GetValueOrDefault(name)).Tokens.Values)];
        _members = members;
        return _ofMembers;
    }
}
