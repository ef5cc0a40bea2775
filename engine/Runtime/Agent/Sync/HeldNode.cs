using Praetor.Core.Acl;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Acl;

namespace Praetor.Runtime.Agent.Sync;

/// <summary>This node in the catalog, as far as the agent token may read it. Immutable.</summary>
internal sealed class HeldNode(NodeView? view, Authorizer rights)
{
    private readonly ILookup<string, ServiceRecord> _services =
        (view?.Services ?? []).ToLookup(static service => service.Id, StringComparer.OrdinalIgnoreCase);

    private readonly ILookup<string, CheckRecord> _checks =
        (view?.Checks ?? []).ToLookup(static check => check.CheckId, StringComparer.OrdinalIgnoreCase);

    /// <summary>What a token sees that does not exist.</summary>
    public static HeldNode Unseen { get; } = new(null, Caller.None.Authorizer);

    /// <summary>The rights of the agent token.</summary>
    public Authorizer Rights => rights;

    /// <summary>Adds to an answer the rights with which it was read.</summary>
    public static async Task<HeldNode> OfAsync(NodeView? view, AgentParts parts, CancellationToken cancellation)
    {
        try
        {
            return new(view, (await parts.Callers.CallerAsync(parts.Tokens.OfAgent, cancellation).ConfigureAwait(false)).Authorizer);
        }
        catch (UnknownTokenException)
        {
            return new(view, Caller.None.Authorizer);
        }
    }

    /// <summary>The service with an id; null if it is missing or hidden.</summary>
    public ServiceRecord? FindService(string id) => _services[id].FirstOrDefault();

    /// <summary>The catalog's copy of a check; null if it is missing, hidden, or belongs to another service.</summary>
    public CheckRecord? Find(CheckRecord check) =>
        _checks[check.CheckId].FirstOrDefault(held => held.ServiceId.Equals(check.ServiceId, StringComparison.OrdinalIgnoreCase));

    /// <summary>True if the token may read a check. If it is not found then, the catalog lacks it.</summary>
    public bool WouldShow(CheckRecord check) => rights.NodeRead(check.Node) && CatalogRights.MayRead(rights, check);
}
