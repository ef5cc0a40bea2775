using Praetor.Api.Config;
using Praetor.Runtime.Acl;

namespace Praetor.Api.Hosting;

/// <summary>Resolves tokens that this agent has to ask others for.</summary>
internal static class RemoteTokens
{
    /// <summary>Creates a resolver with the times and the down policy of the configuration.</summary>
    /// <param name="context">The agent.</param>
    /// <param name="ask">Asks for the token with a secret.</param>
    /// <param name="hasServers">On a client agent, tells whether a server is alive.</param>
    public static RemoteCallers Of(AgentContext context, Func<string, Task<TokenAnswer>> ask, Func<bool>? hasServers = null)
    {
        AclSettings acl = context.Config.Acl;
        DownPolicy downPolicy = acl.DownPolicy switch
        {
            "allow" => DownPolicy.Allow,
            "deny" => DownPolicy.Deny,
            "async-cache" => DownPolicy.AsyncCache,
            _ => DownPolicy.ExtendCache,
        };
        // One answer holds the token with its policies and roles, so the shortest of the three times counts. Roles have none by default.
        TimeSpan ttl = new[] { acl.TokenTtl, acl.PolicyTtl, acl.RoleTtl > TimeSpan.Zero ? acl.RoleTtl : acl.PolicyTtl }.Min();
        return new RemoteCallers(ask, new RemoteCallerOptions(acl.DefaultPolicy == "allow", downPolicy, ttl),
            context.Time, context.LogOf("agent.acl"))
        {
            // Local calls must answer while the servers cannot. Whatever a client agent passes on, a server checks again.
            Patience = hasServers is null ? null : TimeSpan.FromMilliseconds(400),
            HasServers = hasServers ?? (static () => true),
        };
    }
}
