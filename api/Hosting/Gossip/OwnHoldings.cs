using Praetor.Runtime.Agent;

namespace Praetor.Api.Hosting.Gossip;

/// <summary>Collects the tokens that this agent holds outside of <c>acl.tokens</c>. One call at a time.</summary>
internal sealed class OwnHoldings(AgentContext context, LocalAgent agent, GossipPools pools)
{
    private readonly HoldingsReport _report = new();

    /// <summary>Marks by secret, so that a token is hashed once.</summary>
    private Dictionary<string, string> _marks = [];

    /// <summary>Returns the value of the tag <see cref="UsedSecrets.HoldingsTag"/>.</summary>
    /// <param name="own">What this agent tells of its other secrets.</param>
    public string Report(UsedSecrets own)
    {
        Dictionary<string, string> known = _marks;
        _marks = [];
        HashSet<Holding> held = [];
        void Add(Holder holder, string secret)
        {
            if (secret.Length == 0)
                return;
            string mark = known.GetValueOrDefault(secret) ?? (UsedSecrets.IsRandom(secret) ? UsedSecrets.MarkOf(secret) : "");
            _marks[secret] = mark;
            if (mark.Length > 0 || holder == Holder.Recovery)
                held.Add(new(holder, mark));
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
        IEnumerable<string> ofServers =
            pools.Lan.Loop.Servers.SelectMany(static server => UsedSecrets.Of(name => server.Tags.GetValueOrDefault(name)).Tokens.Values);
        return held.Count == 0 ? "" : _report.Next(held, own.Tokens.Values.Concat(ofServers));
    }

    private static Holder HolderOf(DefinitionSource source) => source == DefinitionSource.File ? Holder.File : Holder.Api;
}
