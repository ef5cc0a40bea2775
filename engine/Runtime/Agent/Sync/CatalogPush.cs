using Microsoft.Extensions.Logging;
using Praetor.Core;
using Praetor.Core.Background;
using Praetor.Core.Codec;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Agent.Store;
using static Praetor.Runtime.Agent.Sync.ParallelRequests;

namespace Praetor.Runtime.Agent.Sync;

/// <summary>
/// Writes to the catalog what it lacks, in this order (http-agent 4.1): the node, deregistrations, services with their checks, other checks. The requests of a step
/// run in parallel, so that they share a disk write. A refusal does not stop the others, and is not retried before the next full sync.
/// </summary>
internal sealed class CatalogPush(LocalState state, AgentParts parts, SyncRefusals refusals, StatusCeilings ceilings)
{
    private readonly DutyState _node = new("node registration");
    private readonly ILogger _logger = parts.Logger;
    private readonly Demotion _demotion = new(parts, refusals, ceilings);

    /// <summary>False if a request failed in a way that may pass. Throws if there is no use in going on.</summary>
    public async Task<bool> PushAsync(CancellationToken cancellation)
    {
        PendingSync pending = state.TakePending();
        (NodeRecord node, LocalSnapshot local) = (pending.Node, pending.Local);
        bool nodeInSync = pending.NodeInSync || await PushNodeAsync(node, cancellation).ConfigureAwait(false);
        if (nodeInSync)
            _node.Set(null);
        if (!nodeInSync && await IsOfAnotherAgentAsync(node, cancellation).ConfigureAwait(false))
            return false;

        await ForEachAsync(pending.DepartedServices, id => DropServiceAsync(node.Name, id, local, cancellation)).ConfigureAwait(false);
        await ForEachAsync(pending.DepartedChecks, id => DropCheckAsync(node.Name, id, local, cancellation)).ConfigureAwait(false);

        var handled = new HashSet<string>(StringComparer.Ordinal);
        var refused = new Refused([], []);
        await ForEachAsync(local.UnsyncedServices.Where(local.IsShown), service =>
        {
            List<LocalCheck> checks = [.. local.ChecksOfService(service.Record.Id).Where(local.IsShown)];
            // If the catalog lacks that check, the service would pass without it, unless another one has failed. That must not wait.
            bool waits = checks.Exists(static check => check.IsUndecided)
                && !checks.Exists(static check => check is { HasResult: true, InSync: false, Record.Status: CheckStatus.Critical });
            checks.RemoveAll(check => !waits && (check.InSync || check.IsUndecided || TokenOf(check) != TokenOf(service)));
            handled.UnionWith(checks.Select(static check => check.Record.CheckId));
            return waits ? Task.CompletedTask : PushServiceAsync(node, nodeInSync, service, checks, refused, cancellation);
        }, service => BytesOf(node, service.Record, local.ChecksOfService(service.Record.Id))).ConfigureAwait(false);

        await ForEachAsync(local.UnsyncedChecks.Where(check => !check.IsUndecided && local.IsShown(check)
            && !handled.Contains(check.Record.CheckId)),
            check => PushCheckAsync(node, nodeInSync, check, refused, cancellation), check => BytesOf(node, null, [check]))
            .ConfigureAwait(false);
        await _demotion.RunAsync(node, refused.Services, refused.Checks, cancellation).ConfigureAwait(false);
        // Not before the demotion: the update of a TTL waits only for a check that is out of sync.
        refused.Checks.ForEach(state.CheckPushed);
        return nodeInSync;
    }

    private static int BytesOf(NodeRecord node, ServiceRecord? service, IEnumerable<LocalCheck> checks)
    {
        var request = new RegisterRequest { Node = node, Service = service, Checks = [.. checks.Select(static check => check.Record)] };
        return FieldWriter.ToBytes(request.Write).Length;
    }

    private string TokenOf(LocalService service) => parts.Tokens.OfRegistration(service.Token, service.Source);

    private string TokenOf(LocalCheck check) => parts.Tokens.OfRegistration(check.Token, check.Source);

    private async Task<bool> PushNodeAsync(NodeRecord node, CancellationToken cancellation)
    {
        var refusal = await parts.Catalog.RegisterAsync(new RegisterRequest { Node = node }, parts.Tokens.OfAgent, cancellation)
            .ConfigureAwait(false);
        if (IsAccepted(new(SyncSubject.Node, node.Name), "registration", refusal))
            AgentLog.NodeSynced(_logger);
        else if (!refusal!.IsOfToken)
        {
            _node.Set(refusal.Text);
            return false;
        }

        state.NodePushed(node);
        return true;
    }

    /// <summary>While another node holds the name, its services and checks are not this agent's to remove or demote.</summary>
    private async Task<bool> IsOfAnotherAgentAsync(NodeRecord node, CancellationToken cancellation)
    {
        var held = await parts.Catalog.ReadNodeAsync(node.Name, 0, TimeSpan.Zero, parts.Tokens.OfAgent, cancellation).ConfigureAwait(false);
        return held.View?.Node.Id is { Length: > 0 } id && !id.Equals(node.Id, StringComparison.OrdinalIgnoreCase);
    }

    private async Task PushServiceAsync(
        NodeRecord node, bool skipNode, LocalService service, List<LocalCheck> checks, Refused refused, CancellationToken cancellation)
    {
        var request = new RegisterRequest
        {
            Node = node,
            SkipNodeUpdate = skipNode,
            Service = service.Record,
            Checks = [.. checks.Select(check => check.Record)],
        };
        var refusal = await parts.Catalog.RegisterAsync(request, TokenOf(service), cancellation).ConfigureAwait(false);
        if (IsAccepted(SyncSubject.Of(service), "registration", refusal))
        {
            AgentLog.ServiceSynced(_logger, service.Record.Id);
            checks.ForEach(check => refusals.Forget(SyncSubject.Of(check)));
            checks.ForEach(NoteWritten);
        }
        else
        {
            refused.Add(refusal!.IsOfToken ? service : null, checks);
        }

        state.ServicePushed(service);
    }

    private async Task PushCheckAsync(NodeRecord node, bool skipNode, LocalCheck check, Refused refused, CancellationToken cancellation)
    {
        var request = new RegisterRequest { Node = node, SkipNodeUpdate = skipNode, Checks = [check.Record] };
        var refusal = await parts.Catalog.RegisterAsync(request, TokenOf(check), cancellation).ConfigureAwait(false);
        if (IsAccepted(SyncSubject.Of(check), "registration", refusal))
        {
            AgentLog.CheckSynced(_logger, check.Record.CheckId);
            NoteWritten(check);
        }
        else
        {
            refused.Add(null, [check]);
        }
    }

    private void NoteWritten(LocalCheck check)
    {
        _demotion.NoteWrittenByOwner(check.Record);
        state.CheckPushed(check);
    }

    private async Task DropServiceAsync(string node, string id, LocalSnapshot local, CancellationToken cancellation)
    {
        var request = new DeregisterRequest(node, id, "");
        if (await DropAsync(new(SyncSubject.Service, id), request, local.ShownService(id) is not null, cancellation).ConfigureAwait(false))
            AgentLog.ServiceDeregistered(_logger, id);
        state.ServiceGone(id);
    }

    private async Task DropCheckAsync(string node, string id, LocalSnapshot local, CancellationToken cancellation)
    {
        var request = new DeregisterRequest(node, "", id);
        if (await DropAsync(new(SyncSubject.Check, id), request, local.ShownCheck(id) is not null, cancellation).ConfigureAwait(false))
            AgentLog.CheckDeregistered(_logger, id);
        ceilings.Remove(id);
        state.CheckGone(id);
    }

    /// <summary>With a twin no request is needed: it replaces the record, and a deregistration could remove the twin.</summary>
    private async Task<bool> DropAsync(SyncSubject subject, DeregisterRequest request, bool hasTwin, CancellationToken cancellation) =>
        IsAccepted(subject, "deregistration",
            hasTwin ? null : await parts.Catalog.DeregisterAsync(request, parts.Tokens.OfAgent, cancellation).ConfigureAwait(false));

    private bool IsAccepted(SyncSubject subject, string action, RequestFailure? refusal)
    {
        if (refusal is null)
            refusals.Forget(subject);
        else
            refusals.Handle(subject, action, refusal);
        return refusal is null;
    }

    /// <summary>What one push has left for the <see cref="Demotion"/>.</summary>
    private sealed record Refused(List<LocalService> Services, List<LocalCheck> Checks)
    {
        public void Add(LocalService? service, List<LocalCheck> checks)
        {
            lock (Checks)
            {
                if (service is not null)
                    Services.Add(service);
                Checks.AddRange(checks);
            }
        }
    }
}
