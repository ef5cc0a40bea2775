using Microsoft.Extensions.Logging;
using Praetor.Core;
using Praetor.Core.State.Catalog;

namespace Praetor.Runtime.Agent.Sync;

/// <summary>
/// Writes to the catalog what it lacks, in this order (http-agent 4.1): the node, deregistrations, services with their checks, other checks. The requests of a step
/// run in parallel, so that they share a disk write. A refusal does not stop the others, and is not retried before the next full sync.
/// </summary>
internal sealed class CatalogPush(LocalState state, AgentParts parts)
{
    private const int MaxUnderWay = 64;

    private readonly ILogger _logger = parts.Logger;
    private readonly SyncRefusals _refusals = new(parts.Logger, parts.Meter);

    /// <summary>Handles the refusal of a read of this agent's node.</summary>
    public void Refused(RequestFailure refusal) => _refusals.Handle("node", "registration", state.Node.Name, refusal);

    /// <summary>False if a request failed in a way that may pass. Throws if there is no use in going on.</summary>
    public async Task<bool> PushAsync(CancellationToken cancellation)
    {
        PendingSync pending = state.TakePending();
        bool done = true;
        bool nodeInSync = pending.NodeInSync;
        if (!nodeInSync)
            done = nodeInSync = await PushNodeAsync(pending.Node, cancellation).ConfigureAwait(false);

        await ForEachAsync(pending.DepartedServices, id => DropServiceAsync(pending.Node.Name, id, cancellation)).ConfigureAwait(false);
        await ForEachAsync(pending.DepartedChecks, id => DropCheckAsync(pending.Node.Name, id, cancellation)).ConfigureAwait(false);

        LocalSnapshot local = pending.Local;
        var pushed = new HashSet<string>(StringComparer.Ordinal);
        await ForEachAsync(local.UnsyncedServices, service =>
        {
            List<LocalCheck> checks =
                [.. local.ChecksOfService(service.Record.Id).Where(check => !check.InSync && TokenOf(check) == TokenOf(service))];
            pushed.UnionWith(checks.Select(static check => check.Record.CheckId));
            return PushServiceAsync(pending.Node, nodeInSync, service, checks, cancellation);
        }).ConfigureAwait(false);

        await ForEachAsync(local.UnsyncedChecks.Where(check => !pushed.Contains(check.Record.CheckId)),
            check => PushCheckAsync(pending.Node, nodeInSync, check, cancellation)).ConfigureAwait(false);
        return done;
    }

    private string TokenOf(LocalService service) => parts.Tokens.OfRegistration(service.Token, service.Source);

    private string TokenOf(LocalCheck check) => parts.Tokens.OfRegistration(check.Token, check.Source);

    private async Task<bool> PushNodeAsync(NodeRecord node, CancellationToken cancellation)
    {
        var refusal = await parts.Catalog.RegisterAsync(new RegisterRequest { Node = node }, parts.Tokens.OfAgent, cancellation)
            .ConfigureAwait(false);
        if (refusal is null)
            AgentLog.NodeSynced(_logger);
        else if (!_refusals.Handle("node", "registration", node.Name, refusal))
            return false;

        state.NodePushed(node);
        return true;
    }

    private async Task PushServiceAsync(NodeRecord node, bool skipNode, LocalService service, List<LocalCheck> checks, CancellationToken cancellation)
    {
        var request = new RegisterRequest
        {
            Node = node,
            SkipNodeUpdate = skipNode,
            Service = service.Record,
            Checks = [.. checks.Select(check => check.Record)],
        };
        var refusal = await parts.Catalog.RegisterAsync(request, TokenOf(service), cancellation).ConfigureAwait(false);
        if (refusal is null)
            AgentLog.ServiceSynced(_logger, service.Record.Id);
        else
            _refusals.Handle("service", "registration", service.Record.Id, refusal);
        state.ServicePushed(service);
        foreach (LocalCheck check in checks)
            state.CheckPushed(check);
    }

    private async Task PushCheckAsync(NodeRecord node, bool skipNode, LocalCheck check, CancellationToken cancellation)
    {
        var request = new RegisterRequest { Node = node, SkipNodeUpdate = skipNode, Checks = [check.Record] };
        var refusal = await parts.Catalog.RegisterAsync(request, TokenOf(check), cancellation).ConfigureAwait(false);
        if (refusal is null)
            AgentLog.CheckSynced(_logger, check.Record.CheckId);
        else
            _refusals.Handle("check", "registration", check.Record.CheckId, refusal);
        state.CheckPushed(check);
    }

    private async Task DropServiceAsync(string node, string id, CancellationToken cancellation)
    {
        var refusal = await parts.Catalog.DeregisterAsync(new DeregisterRequest(node, id, ""), parts.Tokens.OfAgent, cancellation)
            .ConfigureAwait(false);
        if (refusal is null)
            AgentLog.ServiceDeregistered(_logger, id);
        else
            _refusals.Handle("service", "deregistration", id, refusal);
        state.ServiceGone(id);
    }

    private async Task DropCheckAsync(string node, string id, CancellationToken cancellation)
    {
        var refusal = await parts.Catalog.DeregisterAsync(new DeregisterRequest(node, "", id), parts.Tokens.OfAgent, cancellation)
            .ConfigureAwait(false);
        if (refusal is null)
            AgentLog.CheckDeregistered(_logger, id);
        else
            _refusals.Handle("check", "deregistration", id, refusal);
        state.CheckGone(id);
    }

    private static async Task ForEachAsync<T>(IEnumerable<T> items, Func<T, Task> push)
    {
        foreach (T[] some in items.Chunk(MaxUnderWay))
            await Task.WhenAll(some.Select(push)).ConfigureAwait(false);
    }
}
