using Praetor.Api.ProxyConfig.Refusals;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Agent;

namespace Praetor.Api.Hosting.Proxies;

/// <summary>Joins an <see cref="AccessJudge"/> to the parts of an agent.</summary>
internal static class ProxyJudge
{
    /// <summary>The servers share the signing key of the mesh, so a proxy's mark is known at all of them without a new record.</summary>
    public static AccessJudge Of(AgentContext context, IDatacenter datacenter, LocalAgent agent)
    {
        var keys = new AccessKeys(
            context.Config.DataDirectory, () => datacenter.Server?.Root.CertificateAuthority.SigningKey ?? default, context.LogOf("proxy"));
        return new AccessJudge(keys, datacenter.Subscriptions, () => context.Tokens.OfAgent, Find);

        ServiceRecord? Find(string node, string id)
        {
            bool isOwn = node.Equals(context.Config.NodeName, StringComparison.OrdinalIgnoreCase);
            ServiceRecord? local = isOwn ? agent.Snapshot.Services.GetValueOrDefault(id)?.Record : null;
            return local ?? datacenter.Server?.Root.Catalog.FindService(node, id);
        }
    }
}
