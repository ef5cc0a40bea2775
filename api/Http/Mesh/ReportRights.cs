using Praetor.Core.Acl;
using Praetor.Core.State;
using Praetor.Runtime.Server;

namespace Praetor.Api.Http.Mesh;

/// <summary>Who may report about a proxy whose own token is refused (mesh 14).</summary>
internal static class ReportRights
{
    /// <summary>True for the agent of a node, and for a server, which holds the streams of proxies that have no agent.</summary>
    /// <param name="root">The whole state.</param>
    /// <param name="rights">Of the sender.</param>
    /// <param name="node">Of the proxy.</param>
    /// <param name="serverIds">Of the Raft servers.</param>
    public static bool IsOfAgent(StateRoot root, Authorizer rights, string node, IEnumerable<string> serverIds) =>
        MayWrite(rights, node) || serverIds.Any(id => root.Catalog.FindNodeById(id) is { } server && MayWrite(rights, server.Name));

    /// <summary>Lists the ids of the Raft servers. It reads them only when it is enumerated, which ordinary reports never do.</summary>
    public static IEnumerable<string> ServerIdsOf(ServerRuntime server)
    {
        foreach (Core.Consensus.ServerMember member in server.Status.Servers)
            yield return member.Id;
    }

    private static bool MayWrite(Authorizer rights, string node) => rights.Allows(new AclRight(AclResource.Node, AclLevel.Write, node));
}
