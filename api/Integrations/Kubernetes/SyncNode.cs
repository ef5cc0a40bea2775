using System.Text.Json;
using Praetor.Api.Client;
using Praetor.Core.Codec;
using Praetor.Core.Json;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Agent.Sync;
using Praetor.Runtime.Datacenters;

namespace Praetor.Api.Integrations.Kubernetes;

/// <summary>Reads the node of the sync. Unless it is asked for as a whole, its services and checks may be missing.</summary>
internal delegate ValueTask<NodeReading> NodeReader(bool isWhole, CancellationToken cancellation);

/// <summary>Who owns the node of a sync (kubernetes 3.3). A refusal is an <see cref="IOException"/>.</summary>
/// <param name="rules">The settings, whose owner begins with the UID of the cluster.</param>
/// <param name="ask">Asks the servers.</param>
/// <param name="writer">The lock of the node.</param>
internal sealed class SyncNode(SyncRules rules, DatacenterCall ask, SyncLock writer)
{
    private const string WriterKey = "external-k8s-writer", Servers = "servers";
    private const string Address = "127.0.0.1";

    private Dictionary<string, string> Meta => rules.IsInServers
        ? new(SyncedInstance.MetaOf(rules.Owner)) { [WriterKey] = Servers }
        : SyncedInstance.MetaOf(rules.Owner);

    /// <summary>Comes before the lock. A writer without an agent needs the node for its session.</summary>
    public async Task PrepareAsync(NodeRecord? node, CancellationToken cancellation)
    {
        RefuseForeign(node);
        if (node is not null || writer.HasAgent)
            return;
        byte[] body = CompactJson.ObjectBytesOf(json =>
        {
            json.Member("Node"u8, rules.NodeName);
            json.Member("Address"u8, Address);
            json.Member("SkipNodeUpdate"u8, true);
            json.Name("NodeMeta"u8);
            json.StringMap(Meta);
        });
        (await ask(new("PUT", "/v1/catalog/register") { Body = body }, cancellation)).Json();
    }

    /// <summary>Creates or adopts the node, unless it is marked as ours.</summary>
    public async Task ClaimAsync(NodeRecord? node, CancellationToken cancellation)
    {
        RefuseForeign(node);
        if (MetaOf(node, SyncedInstance.OwnerKey) == rules.Owner && (MetaOf(node, WriterKey) == Servers) == rules.IsInServers)
            return;
        NodeRecord ours = (node ?? new() { Name = rules.NodeName, Address = Address }) with { Meta = Meta };
        if (await writer.WriteAsync([SyncOperations.Of(ours)], cancellation) is { } refusal)
            throw new IOException(refusal);
    }

    /// <summary>Removes the nodes that this sync has written under another name, once they have no writer.</summary>
    public async Task RemoveFormerAsync(CancellationToken cancellation)
    {
        string mark = Uri.EscapeDataString($"{SyncedInstance.OwnerKey}:{rules.Owner}");
        JsonElement nodes = (await ask(new("GET", $"/v1/catalog/nodes?node-meta={mark}"), cancellation)).Json();
        foreach (string name in nodes.Elements().Select(static node => node.Text("Node")))
        {
            if (!name.Equals(rules.NodeName, StringComparison.OrdinalIgnoreCase))
                await RemoveAsync(name, cancellation);
        }
    }

    private static string? MetaOf(NodeRecord? node, string key) => node?.Meta?.GetValueOrDefault(key);

    private async Task RemoveAsync(string name, CancellationToken cancellation)
    {
        SyncLock former = writer.Of(name);
        try
        {
            byte[] removal = SyncOperations.Of(new NodeRecord { Name = name, Address = Address }, "delete");
            if (await former.TakeIfFreeAsync(cancellation) && await former.WriteAsync([removal], cancellation) is { } refusal)
                throw new IOException(refusal);
        }
        catch (IOException failure)
        {
            throw new IOException($"its former node {GoQuote.Quote(name)} is still there, so deregister it: {failure.Message}");
        }
        finally
        {
            await former.ReleaseAsync();
        }
    }

    /// <summary>A free lock does not make a node ours: a second cluster would delete the instances of the first in an outage.</summary>
    private void RefuseForeign(NodeRecord? node)
    {
        string? owner = MetaOf(node, SyncedInstance.OwnerKey);
        bool isOfHashiCorp = owner is null && MetaOf(node, SyncedInstance.SourceKey) == SyncedInstance.Source;
        bool isOfServers = rules.IsInServers && MetaOf(node, WriterKey) == Servers;
        if (node is null || owner == rules.Owner || isOfServers || (isOfHashiCorp && rules.TakesOver))
            return;
        throw new IOException($"the node {GoQuote.Quote(node.Name)} " + (isOfHashiCorp
            ? "belongs to HashiCorp's sync: stop that, and set kubernetes.sync.take_over"
            : $"belongs to {(owner is null ? "another writer" : $"the sync of {GoQuote.Quote(owner)}")}: "
                + "if that is gone, deregister the node; otherwise choose another kubernetes.sync.node_name"));
    }
}
