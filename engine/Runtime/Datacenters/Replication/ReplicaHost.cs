using Praetor.Core.State;
using Praetor.Runtime.Server;
using Praetor.Runtime.Watches;

namespace Praetor.Runtime.Datacenters.Replication;

/// <summary>What replication needs of the server that it runs on. The simulator has a twin of it.</summary>
public interface IReplicaHost
{
    /// <inheritdoc cref="ServerRuntime.ClusterId"/>
    string ClusterId { get; }

    /// <inheritdoc cref="ServerRuntime.IsReadyLeader"/>
    bool IsReadyLeader { get; }

    /// <inheritdoc cref="ServerRuntime.Root"/>
    StateRoot Root { get; }

    /// <summary>Completes when the leadership changes, or a restore replaces the state. Earlier comparisons are void then.</summary>
    Task NextRestart { get; }

    /// <summary>Returns a root with all acknowledged writes.</summary>
    ValueTask<StateRoot> ReadAsync(CancellationToken cancellation);

    /// <summary>Writes a command, and takes ownership of the buffer. It is never passed to another leader, which may have copied something newer.</summary>
    /// <exception cref="NotLeaderException">This server does not lead.</exception>
    Task<CommandResult> WriteAsync(CommandBuffer command, CancellationToken cancellation);

    /// <summary>Waits until the index of a table is another one. After a restore of an old archive it is lower than before.</summary>
    Task WaitAsync(ReplicatedTable table, long index, TimeSpan limit, CancellationToken cancellation);
}

/// <summary>The real server. Thread-safe.</summary>
public sealed class ReplicaHost : IReplicaHost
{
    private readonly ServerRuntime _server;
    private readonly ChangeSignal _replaced = new();

    /// <summary>Create it once for a server.</summary>
    public ReplicaHost(ServerRuntime server)
    {
        _server = server;
        server.StateReplaced += _replaced.Raise;
    }

    /// <inheritdoc/>
    public string ClusterId => _server.ClusterId;

    /// <inheritdoc/>
    public bool IsReadyLeader => _server.IsReadyLeader;

    /// <inheritdoc/>
    public StateRoot Root => _server.Root;

    /// <inheritdoc/>
    public Task NextRestart => Task.WhenAny(_server.NextLeadershipChange, _replaced.Next);

    /// <inheritdoc/>
    public ValueTask<StateRoot> ReadAsync(CancellationToken cancellation) => _server.ReadAsync(ReadConsistency.Default, cancellation);

    /// <inheritdoc/>
    public async Task<CommandResult> WriteAsync(CommandBuffer command, CancellationToken cancellation)
    {
        using (command)
        {
            cancellation.ThrowIfCancellationRequested();
            return await _server.Writes.ProposeAsync(command, WriteOrigin.Replication).ConfigureAwait(false);
        }
    }

    /// <inheritdoc/>
    public async Task WaitAsync(ReplicatedTable table, long index, TimeSpan limit, CancellationToken cancellation)
    {
        using WatchTicket ticket = _server.Watches.Register(WatchTopic.Table(table.Table));
        if (table.IndexOf(Root) == index)
            await ticket.WaitAsync(limit, cancellation).ConfigureAwait(false);
    }
}
