using Praetor.Core.Acl;
using Praetor.Core.Codec;
using Praetor.Core.Mesh.Plans;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Core.State.Catalog.Rows;
using Praetor.Core.State.Replication;
using Praetor.Runtime.Acl;
using Praetor.Runtime.Server;

namespace Praetor.Runtime.Datacenters.Replication;

/// <summary>The leader of each datacenter reports its mesh gateways to the primary, which stores them as federation states (datacenters 4.4).</summary>
/// <param name="server">This server.</param>
/// <param name="federation">The other datacenters.</param>
/// <param name="rounds">Repeats the work.</param>
/// <param name="primary">The primary datacenter.</param>
/// <param name="callers">Resolves tokens; null while access control is off.</param>
/// <param name="token">Returns the replication token; empty without one. Secret.</param>
/// <param name="time">Clock.</param>
public sealed class GatewayReports(ServerRuntime server, Federation federation, ReplicationRounds rounds, string primary, ICallerResolver? callers, Func<string> token, TimeProvider time)
{
    private const byte Version = 1;

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_pruning = TimeSpan.FromHours(1);

    /// <summary>An unchanged list is reported again after this time, because the primary may have lost it.</summary>
    private static readonly TimeSpan s_repetition = TimeSpan.FromMinutes(1);

    private readonly SortedSet<string> _names = new(StringComparer.OrdinalIgnoreCase);
    private CatalogTables _seen = CatalogTables.Empty;
    private byte[] _reported = [];
    private long _reportedAt;
    private long _prunedAt = time.GetTimestamp();

    private bool IsPrimary => server.Datacenter == primary;

    /// <summary>Runs until cancelled. A primary does nothing until a secondary has reported.</summary>
    public async Task RunAsync(CancellationToken cancellation)
    {
        server.StateReleased -= ForgetState;
        server.StateReleased += ForgetState;
        // A lone datacenter sleeps. Its log or a restored archive may still hold reports, which must be pruned.
        for (Task restart = rounds.NextRestart; !federation.FirstOther.IsCompleted && server.Root.FederationStates.Index == 0; restart = rounds.NextRestart)
            await Task.WhenAny(restart, federation.FirstOther).WaitAsync(cancellation).ConfigureAwait(false);
        await rounds.RunAsync(
            new ReplicationStatus("mesh-gateways", primary),
            () => IsPrimary ? server.Root.FederationStates.Index > 0 : federation.Knows(primary) && (callers is null || token().Length > 0),
            ReportAsync,
            cancellation).ConfigureAwait(false);
    }

    /// <summary>Stores the report of another datacenter. Thread-safe.</summary>
    /// <exception cref="ServerErrorException">It is refused.</exception>
    public async ValueTask<ReadOnlyMemory<byte>> AnswerAsync(ReadOnlyMemory<byte> request, CancellationToken cancellation)
    {
        var reader = new FieldReader(request.Span);
        reader.Version(Version);
        (string secret, string datacenter, byte[] gateways) = (reader.Text(), reader.Text(), reader.TakeRest().ToArray());
        Authorizer rights = (await callers.CallerAsync(secret, cancellation).ConfigureAwait(false)).Authorizer;
        string? refusal = !rights.Allows(new AclRight(AclResource.Operator, AclLevel.Write)) ? "the replication token does not grant operator:write"
            : !IsPrimary ? $"datacenter {server.Datacenter} is not the primary"
            : !federation.Knows(datacenter) ? "the primary knows no server of this datacenter"
            : await StoreAsync(datacenter, gateways, cancellation).ConfigureAwait(false);
        return refusal is null ? ReadOnlyMemory<byte>.Empty : throw new ServerErrorException(refusal);
    }

    private async Task ReportAsync(bool followsSuccess, CancellationToken cancellation)
    {
        byte[] gateways = LocalGateways();
        if (IsPrimary)
        {
            await StoreAsync(primary, gateways, cancellation).ConfigureAwait(false);
            await PruneAsync(cancellation).ConfigureAwait(false);
        }
        else if (!followsSuccess || !gateways.AsSpan().SequenceEqual(_reported) || time.GetElapsedTime(_reportedAt) > s_repetition)
        {
            byte[] request = FieldWriter.ToBytes(writer =>
            {
                writer.Byte(Version);
                writer.Text(token());
                writer.Text(server.Datacenter);
                writer.Raw(gateways);
            });
            await federation.AskAsync(primary, ServerMethod.ReportGateways, request, isRead: true, TimeSpan.Zero, s_timeout, cancellation).ConfigureAwait(false);
            (_reported, _reportedAt) = (gateways, time.GetTimestamp());
        }
    }

    private void ForgetState() => _seen = CatalogTables.Empty;

    /// <summary>Only services that have changed are searched, so the size of the catalog does not matter.</summary>
    private byte[] LocalGateways()
    {
        CatalogTables catalog = server.Root.Catalog;
        ServiceInstance[] GatewaysOf(string name) =>
            [.. catalog.Service(name).Instances.Where(static instance => instance.Service.Kind == ServiceKinds.MeshGateway)];
        _names.UnionWith(catalog.ServicesChangedSince(_seen));
        _names.RemoveWhere(name => !catalog.Variants(name).Any(static variant => variant.Kind == ServiceKinds.MeshGateway));
        _seen = catalog;
        return InstanceCodec.Encode([.. _names.SelectMany(GatewaysOf)]);
    }

    /// <summary>Writes a list if it has changed. Returns the reason of a refusal, or null.</summary>
    private async Task<string?> StoreAsync(string datacenter, byte[] gateways, CancellationToken cancellation)
    {
        StateRoot root = await server.ReadAsync(ReadConsistency.Default, cancellation).ConfigureAwait(false);
        FederationState? stored = root.FederationStates.ByDatacenter.GetValueOrDefault(datacenter);
        ServiceInstance[] all = ServerGateways.KeepingLast(InstanceCodec.Decode(gateways), stored?.MeshGateways ?? []);
        if (stored is not null && InstanceCodec.Encode(all).AsSpan().SequenceEqual(InstanceCodec.Encode(stored.MeshGateways)))
            return null;
        var wanted = new FederationState(datacenter, all, time.GetUtcNow().UtcDateTime);
        return (await server.ProposeAsync(new SetFederationState(wanted).Encode(), cancellation).ConfigureAwait(false)).Refusal;
    }

    private async Task PruneAsync(CancellationToken cancellation)
    {
        if (time.GetElapsedTime(_prunedAt) < s_pruning)
            return;
        foreach (string gone in server.Root.FederationStates.ByDatacenter.Keys.Where(name => name != primary && !federation.Knows(name)))
            await server.ProposeAsync(new DeleteFederationState(gone).Encode(), cancellation).ConfigureAwait(false);
        _prunedAt = time.GetTimestamp();
    }
}
