using Praetor.Core;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Agent.Store;

namespace Praetor.Runtime.Agent.Sync;

/// <summary>
/// Takes back the good news that a refused update would leave in the catalog, and restores it when the check recovers (http-agent 4.2).
/// It uses the agent token, within the <see cref="StatusCeilings"/>, so the owner of a token that has ended gains nothing. Thread-safe.
/// </summary>
internal sealed class Demotion(AgentParts parts, SyncRefusals refusals, StatusCeilings ceilings)
{
    /// <summary>Without ACLs no token ends, so no ceiling is stored and no status is restored.</summary>
    private bool HasAcls => parts.Callers is not null;

    /// <summary>Notes that the catalog has accepted a check with its own token.</summary>
    public void NoteWrittenByOwner(CheckRecord check)
    {
        if (HasAcls)
            ceilings.Set(check);
        else
            ceilings.Remove(check.CheckId);
    }

    /// <summary>Handles what one push was refused.</summary>
    /// <param name="node">This node.</param>
    /// <param name="services">Services whose token was refused.</param>
    /// <param name="checks">Checks that were refused, for any reason.</param>
    /// <param name="cancellation">Ends it.</param>
    public async Task RunAsync(NodeRecord node, List<LocalService> services, List<LocalCheck> checks, CancellationToken cancellation)
    {
        foreach (LocalCheck check in checks.Where(static check => !IsFailing(check)))
            refusals.NoteLeftHealthy(SyncSubject.Of(check), null);
        if (services.Count == 0 && !checks.Exists(IsFailing) && !checks.Exists(MayHaveRecovered))
            return;
        HeldNode held = await ReadAsync(node.Name, cancellation).ConfigureAwait(false);

        // No check looks at the old address any more.
        List<string> moved = [.. services.Where(service => HasMoved(service.Record, held)).Select(static service => service.Record.Id)];
        await ParallelRequests.ForEachAsync(services, async service => refusals.NoteLeftHealthy(SyncSubject.Of(service),
            moved.Contains(service.Record.Id) ? await WithdrawAsync(node, service.Record.Id, cancellation).ConfigureAwait(false) : null))
            .ConfigureAwait(false);
        await ParallelRequests.ForEachAsync(checks.Where(check => IsFailing(check) && !moved.Contains(check.Record.ServiceId)),
            async check => refusals.NoteLeftHealthy(SyncSubject.Of(check),
                await DemoteAsync(node, check.Record, held, cancellation).ConfigureAwait(false))).ConfigureAwait(false);
        await ParallelRequests.ForEachAsync(checks.Where(check => MayHaveRecovered(check) && !moved.Contains(check.Record.ServiceId)),
            check => RestoreAsync(node, check.Record, held, cancellation)).ConfigureAwait(false);
    }

    private bool MayHaveRecovered(LocalCheck check) => HasAcls && check.HasResult && ceilings.Limit(check.Record) != CheckStatus.Critical;

    /// <summary>True if a check does not pass by a result, or means maintenance. An initial status says nothing of a service.</summary>
    private static bool IsFailing(LocalCheck check) =>
        check.Record.Status != CheckStatus.Passing && (check.HasResult || check.Spec is null);

    private static bool HasMoved(ServiceRecord service, HeldNode held) => held.FindService(service.Id) is { } old
        && (old.Port != service.Port || old.Address != service.Address || old.SocketPath != service.SocketPath
            || !old.Name.Equals(service.Name, StringComparison.OrdinalIgnoreCase));

    private async Task<HeldNode> ReadAsync(string node, CancellationToken cancellation)
    {
        try
        {
            NodeReading reading = await parts.Catalog.ReadNodeAsync(node, 0, TimeSpan.Zero, parts.Tokens.OfAgent, cancellation)
                .ConfigureAwait(false);
            return await HeldNode.OfAsync(reading.View, parts, cancellation).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure.ToFailure().IsOfToken)
        {
            return HeldNode.Unseen;
        }
    }

    /// <returns>Null, or why the catalog may still say something better.</returns>
    private async Task<RequestFailure?> DemoteAsync(NodeRecord node, CheckRecord check, HeldNode held, CancellationToken cancellation)
    {
        bool takesServiceOut = check.ServiceId.Length > 0 && check.Status == CheckStatus.Critical;
        if (held.Find(check) is { } before)
        {
            if (!CheckStatus.IsWorse(check.Status, before.Status))
                return null;
            // The catalog is above the ceiling if the answer to the owner's last write was lost.
            if (ceilings.Limit(before) != before.Status)
                ceilings.Set(before);
            check = before with { Status = check.Status, Output = check.Output };
        }
        else if (held.WouldShow(check))
        {
            // It is not added: nothing could make it pass again, and one of the node would hide all its services.
            return takesServiceOut && held.FindService(check.ServiceId) is not null
                ? await WithdrawAsync(node, check.ServiceId, cancellation).ConfigureAwait(false)
                : null;
        }
        else if (!takesServiceOut && CatalogRights.OfCheck(held.Rights, check) is null)
        {
            // This token would add the check if the catalog lacks it. With any other, the server only updates one that exists.
            return null;
        }

        var refusal = await WriteStatusAsync(node, check, cancellation).ConfigureAwait(false);
        if (refusal is null)
            AgentLog.CheckDemoted(parts.Logger, check.CheckId, check.Status);
        // If the status is refused, the instance must not stay healthy.
        return refusal is not null && takesServiceOut
            ? await WithdrawAsync(node, check.ServiceId, cancellation).ConfigureAwait(false) : refusal;
    }

    /// <summary>Takes a demotion back. If that is refused, each full sync tries again.</summary>
    private async Task RestoreAsync(NodeRecord node, CheckRecord check, HeldNode held, CancellationToken cancellation)
    {
        if (held.Find(check) is { } before)
        {
            CheckRecord restored = before with { Status = ceilings.Limit(check), Output = check.Output };
            if (CheckStatus.IsWorse(before.Status, restored.Status)
                && await WriteStatusAsync(node, restored, cancellation).ConfigureAwait(false) is null)
                AgentLog.CheckRestored(parts.Logger, check.CheckId, restored.Status);
        }
        else if (check.Status == CheckStatus.Passing && !held.WouldShow(check) && CatalogRights.OfCheck(held.Rights, check) is not null)
        {
            // The check is hidden, so only the server knows if it differs. A warning has already gone there as a demotion.
            await WriteStatusAsync(node, check, cancellation).ConfigureAwait(false);
        }
    }

    private ValueTask<RequestFailure?> WriteStatusAsync(NodeRecord node, CheckRecord check, CancellationToken cancellation)
    {
        // Without the name of the service, the server asks only for node:write.
        CheckRecord written = check with { ServiceName = "", Status = ceilings.Limit(check) };
        var request = new RegisterRequest { Node = node, SkipNodeUpdate = true, Checks = [written] };
        return parts.Catalog.RegisterAsync(request, parts.Tokens.OfAgent, cancellation);
    }

    private async Task<RequestFailure?> WithdrawAsync(NodeRecord node, string serviceId, CancellationToken cancellation)
    {
        var refusal = await parts.Catalog
            .DeregisterAsync(new DeregisterRequest(node.Name, serviceId, ""), parts.Tokens.OfAgent, cancellation)
            .ConfigureAwait(false);
        if (refusal is null)
            AgentLog.ServiceWithdrawn(parts.Logger, serviceId);
        return refusal;
    }
}
