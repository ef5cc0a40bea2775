using Praetor.Core;
using Praetor.Core.Acl;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Leases;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Server;
using Praetor.Runtime.Watches;

namespace Praetor.Runtime.Agent.Sync;

/// <summary>The catalog as a server reaches it: for its own agent, for client agents, and for its duties as leader.</summary>
/// <param name="server">The server.</param>
/// <param name="callers">Resolves the tokens of requests. Null allows everything: access control is off, or the leader writes for itself.</param>
public sealed class ServerCatalogAccess(ServerRuntime server, ICallerResolver? callers = null) : ICatalogAccess
{
    /// <summary>True for the duties of the leader. Their writes never wait for another leader, which knows the members better.</summary>
    /// <remarks>Of a node they read only <see cref="ViewOfMember"/>.</remarks>
    public bool WritesAsLeader { get; init; }

    /// <summary>Setting the server aside ends all waits. Their callers must ask another server.</summary>
    private StateRoot Newest => server.Freshness.IsSetAside ? throw new NoLeaderException() : server.Root;

    /// <inheritdoc/>
    public async ValueTask<NodeReading> ReadNodeAsync(string node, long afterIndex, TimeSpan limit, string token, CancellationToken cancellation)
    {
        StateRoot root = await server.ReadAsync(ReadConsistency.Default, cancellation).ConfigureAwait(false);
        Authorizer rights = await RightsAsync(token, cancellation).ConfigureAwait(false);
        if (WritesAsLeader)
            return new NodeReading(Math.Max(1, root.Catalog.NodeIndex(node)), ViewOfMember(root.Catalog, node));
        if (afterIndex <= 0)
            return Reading(root, rights, node);
        using WatchTicket ticket = server.Watches.Register(WatchTopic.Node(node));
        NodeReading reading = Reading(Newest, rights, node);
        if (reading.Index > afterIndex)
            return reading;
        await ticket.WaitAsync(limit, cancellation).ConfigureAwait(false);
        rights = await RightsAsync(token, cancellation).ConfigureAwait(false);
        return Reading(Newest, rights, node);
    }

    /// <inheritdoc/>
    public async ValueTask<NodeReading> ReadInstanceAsync(
        string node, string serviceId, long afterIndex, TimeSpan limit, string token, CancellationToken cancellation)
    {
        StateRoot root = await server.ReadAsync(ReadConsistency.Default, cancellation).ConfigureAwait(false);
        Authorizer rights = await RightsAsync(token, cancellation).ConfigureAwait(false);
        NodeReading first = Reading(root, rights, node, serviceId);
        if (first.Index > afterIndex)
            return first;
        long begun = server.Watches.Time.GetTimestamp();
        // Changes of other instances on the node do not end the wait.
        while (true)
        {
            using WatchTicket ticket = server.Watches.Register(WatchTopic.Node(node));
            NodeReading reading = Reading(Newest, rights, node, serviceId);
            TimeSpan left = limit - server.Watches.Time.GetElapsedTime(begun);
            if (left <= TimeSpan.Zero || !IsSame(first.View, reading.View))
                return reading;
            WakeReason reason = await ticket.WaitAsync(left, cancellation).ConfigureAwait(false);
            rights = await RightsAsync(token, cancellation).ConfigureAwait(false);
            if (reason != WakeReason.Changed)
                return Reading(Newest, rights, node, serviceId);
        }
    }

    /// <inheritdoc/>
    /// <remarks>
    /// An agent may have a proxy with patches from its files, or from a release that asked for no mesh:write. Without that right the proxy
    /// is registered without them, so that its service stays reachable. The agent logs the refusal, which says so.
    /// </remarks>
    public async ValueTask<RequestFailure?> RegisterAsync(RegisterRequest request, string token, CancellationToken cancellation)
    {
        var refusal = await WriteAsync(request, catalog => catalog.IsUnchangedBy(request), token, cancellation).ConfigureAwait(false);
        if (refusal is { Kind: FailureKind.Denied } && request.Service is null)
            return await TrySetStatusAsync(request, token, cancellation).ConfigureAwait(false) ? null : refusal;
        if (refusal is not { IsOfToken: true } || request.Service is not { } service
            || ProxyPatch.WithoutAdded(service, server.Root.Catalog.FindService(request.Node.Name, service.Id)) is not { } permitted)
            return refusal;
        RegisterRequest plain = request with { Service = permitted };
        return await WriteAsync(plain, catalog => catalog.IsUnchangedBy(plain), token, cancellation).ConfigureAwait(false)
            ?? refusal with { Text = $"registered without its Envoy overrides, Lua and Wasm: {refusal.Text}" };
    }

    /// <inheritdoc/>
    public ValueTask<RequestFailure?> DeregisterAsync(DeregisterRequest request, string token, CancellationToken cancellation) =>
        WriteAsync(request, catalog => catalog.IsUnchangedBy(request), token, cancellation);

    /// <summary>Checks the rights of a caller and writes a command, unless it would change nothing. Returns null or the refusal of the state.</summary>
    /// <param name="server">The server.</param>
    /// <param name="root">A root that is new enough.</param>
    /// <param name="caller">The caller.</param>
    /// <param name="command">The command.</param>
    /// <param name="isUnchanged">True if the command would change nothing in the catalog.</param>
    /// <param name="cancellation">Ends the wait for a leader.</param>
    /// <exception cref="PermissionDeniedException">The caller lacks a right.</exception>
    public static async ValueTask<string?> WriteAsync<T>(ServerRuntime server, StateRoot root, Caller caller, T command, Func<CatalogTables, bool> isUnchanged, CancellationToken cancellation)
        where T : IClientCommand<T>
    {
        caller.RefuseIfMissing(command.MissingRight(caller.Authorizer, root));
        return isUnchanged(root.Catalog) ? null
            : (await server.ProposeAsync(command.EncodeFor(caller.AccessorId), cancellation).ConfigureAwait(false)).Refusal;
    }

    private async ValueTask<Authorizer> RightsAsync(string token, CancellationToken cancellation) =>
        (await callers.CallerAsync(token, cancellation).ConfigureAwait(false)).Authorizer;

    private async ValueTask<RequestFailure?> WriteAsync<T>(
        T command, Func<CatalogTables, bool> isUnchanged, string token, CancellationToken cancellation) where T : IClientCommand<T>
    {
        if (WritesAsLeader)
        {
            if (command is DeregisterRequest { ServiceId: "", CheckId: "" } removal)
                await LargeRemovals.ShrinkNodeAsync(server, removal.Node).ConfigureAwait(false);
            return isUnchanged(server.Root.Catalog) ? null : FailureOf((await server
                .ProposeAsLeaderAsync(command.EncodeFor(Caller.Unrestricted.AccessorId)).ConfigureAwait(false)).Refusal);
        }

        // The token or its rights may be new, so the state must be.
        StateRoot root = await server.ReadAsync(ReadConsistency.Default, cancellation).ConfigureAwait(false);
        try
        {
            Caller caller = await callers.CallerAsync(token, cancellation).ConfigureAwait(false);
            return FailureOf(await WriteAsync(server, root, caller, command, isUnchanged, cancellation).ConfigureAwait(false));
        }
        catch (PermissionDeniedException denied)
        {
            return denied.ToFailure();
        }
    }

    /// <summary>
    /// Lets an agent with node:write set the status of a service's check (acl 9). That right could deregister the service or the check.
    /// Returns what is written for such a request, which changes only status and output; null for all others. An agent asks for it by
    /// leaving out the name of the service. Its ordinary update stays refused, or it would not learn that the check's token has ended.
    /// </summary>
    internal static RegisterRequest? StatusUpdateOf(CatalogTables catalog, Authorizer rights, RegisterRequest request)
    {
        if (request is not { Service: null, Checks: [{ ServiceId.Length: > 0, ServiceName: "" } check] }
            || check.Status is not (CheckStatus.Passing or CheckStatus.Warning or CheckStatus.Critical)
            || catalog.FindNode(request.Node.Name) is not { } node || CatalogRights.OfNode(rights, node.Name) is not null
            || catalog.FindCheck(node.Name, check.CheckId) is not { } held || held.ServiceId != check.ServiceId)
            return null;
        if (check.Status != held.Status)
            held = held with { Status = check.Status, Output = check.Output };
        return new RegisterRequest { Node = node, SkipNodeUpdate = true, Checks = [held] };
    }

    /// <summary>True if the catalog has the status of the request afterwards.</summary>
    private async ValueTask<bool> TrySetStatusAsync(RegisterRequest request, string token, CancellationToken cancellation)
    {
        Caller caller = await callers.CallerAsync(token, cancellation).ConfigureAwait(false);
        StateRoot root = server.Root;
        return StatusUpdateOf(root.Catalog, caller.Authorizer, request) is { } update && (root.Catalog.IsUnchangedBy(update)
            || (await server.ProposeAsync(update.EncodeFor(caller.AccessorId), cancellation).ConfigureAwait(false)).Refusal is null);
    }

    private static RequestFailure? FailureOf(string? refusal) => refusal is null ? null : new(refusal);

    private static bool IsSame(NodeView? one, NodeView? other) => one is null || other is null
        ? one == other
        : one.Services.SequenceEqual(other.Services) && one.Checks.SequenceEqual(other.Checks);

    /// <summary>Reads a whole node, or with a service id only that instance and the node's own checks.</summary>
    internal static NodeReading Reading(StateRoot root, Authorizer rights, string name, string? serviceId = null)
    {
        CatalogTables catalog = root.VisibleTo(rights).Catalog;
        long index = Math.Max(1, catalog.NodeIndex(name));
        if (catalog.FindNode(name) is not { } node)
            return new NodeReading(index, null);
        if (serviceId is null)
            return new NodeReading(index, new NodeView(node, [.. catalog.ServicesOfNode(name)], [.. catalog.ChecksOfNode(name)]));
        IEnumerable<CheckRecord> checks = catalog.ChecksOfInstance(name, "")
            .Concat(serviceId.Length == 0 ? [] : catalog.ChecksOfInstance(name, serviceId))
            .OrderBy(static check => check.CheckId.ToLowerInvariant(), StringComparer.Ordinal);
        ServiceRecord[] services = catalog.FindService(name, serviceId) is { } service ? [service] : [];
        return new NodeReading(index, new NodeView(node, services, [.. checks]));
    }

    /// <summary>Reads the rows of a node that reconciling its member needs. All rows of a large node might not fit when decoded.</summary>
    private static NodeView? ViewOfMember(CatalogTables catalog, string member) => catalog.FindNode(member) is not { } node ? null : new(
        node,
        [.. catalog.ServicesOfNode(member).Where(service => service.Id == ServiceRecord.OfServers || service.Node != member)],
        [.. catalog.ChecksOfNode(member).Where(check => check.CheckId == LocalState.SerfCheckId || check.Node != member)]);
}
