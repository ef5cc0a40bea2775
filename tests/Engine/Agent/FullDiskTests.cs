using Praetor.Core.State.Catalog;
using Praetor.Runtime.Agent;
using Praetor.Runtime.Agent.Checks;
using Praetor.Runtime.Agent.Store;

namespace Praetor.Tests.Agent;

/// <summary>A change that cannot be kept on disk is refused, and everything is as before.</summary>
public sealed class FullDiskTests : IAsyncLifetime
{
    private readonly FullDisk _disk = new();
    private AgentHarness _agent = null!;

    public async ValueTask InitializeAsync()
    {
        _agent = await AgentHarness.StartAsync(store: _disk);
        await _agent.RegisterAsync(AgentHarness.Service("web", AgentHarness.Ttl(10, id: "c")));
        await _agent.TtlAsync("c", "passing", "well");
        _disk.IsFull = true;
    }

    public ValueTask DisposeAsync() => _agent.DisposeAsync();

    [Fact]
    public async Task A_changed_service_keeps_its_old_definition()
    {
        ServiceDefinition changed = new() { Service = new ServiceRecord { Name = "web", Port = 81 }, Checks = [AgentHarness.Ttl(99, id: "c"), AgentHarness.Ttl(99, id: "more")] };

        AgentRefusal? refusal = await _agent.Agent.RegisterServiceAsync(changed, "", replaceExistingChecks: true, CancellationToken.None);

        Assert.Equal(AgentRefusal.Failed("failed writing to disk: No space left on device"), refusal);
        await AssertUnchangedAsync();
    }

    [Fact]
    public async Task A_new_service_is_not_kept()
    {
        Assert.NotNull(await _agent.Agent.RegisterServiceAsync(AgentHarness.Service("api", AgentHarness.Ttl()), "", replaceExistingChecks: false, CancellationToken.None));
        await AssertUnchangedAsync();
    }

    [Fact]
    public async Task A_changed_check_keeps_its_old_definition()
    {
        Assert.NotNull(await _agent.Agent.RegisterCheckAsync(AgentHarness.Ttl(99, "other", "c") with { ServiceId = "web" }, "", CancellationToken.None));
        await AssertUnchangedAsync();
    }

    [Fact]
    public async Task A_deregistered_service_or_check_stays()
    {
        Assert.NotNull(await _agent.Agent.DeregisterCheckAsync("c", CancellationToken.None));
        await AssertUnchangedAsync();
        Assert.NotNull(await _agent.Agent.DeregisterServiceAsync("web", CancellationToken.None));
        await AssertUnchangedAsync();
    }

    [Fact]
    public async Task Maintenance_mode_stays_as_it_was()
    {
        Assert.NotNull(await _agent.Agent.SetServiceMaintenanceAsync("web", enable: true, "why", "", CancellationToken.None));
        await AssertUnchangedAsync();
        _disk.IsFull = false;
        Assert.Null(await _agent.Agent.SetNodeMaintenanceAsync(enable: true, "why", "", CancellationToken.None));
        _disk.IsFull = true;
        Assert.NotNull(await _agent.Agent.SetNodeMaintenanceAsync(enable: false, "", "", CancellationToken.None));
        Assert.Equal("why", _agent.Check("_node_maintenance").Record.Notes);
    }

    private async Task AssertUnchangedAsync()
    {
        await _agent.SettleAsync();
        Assert.Equal(["web"], _agent.Agent.Snapshot.Services.Keys);
        Assert.Equal(["c"], _agent.Agent.Snapshot.Checks.Keys);
        Assert.Equal(80, _agent.Agent.Snapshot.Services["web"].Record.Port);
        LocalCheck check = _agent.Check("c");
        Assert.Equal((TimeSpan.FromSeconds(10), "passing"), (check.Spec!.Ttl, check.Record.Status));
        Assert.Equal((80, "passing"), (_agent.Catalog.Service("web")!.Port, _agent.Catalog.Check("c")!.Status));
        Assert.Null(await _agent.Agent.UpdateTtlAsync("c", "passing", "well", CancellationToken.None));
    }

    private sealed class FullDisk : IAgentStore
    {
        private readonly MemoryAgentStore _disk = new(isPersistent: true);
        private bool _hasFailed;

        public bool IsFull { get; set; }

        public bool IsPersistent => true;

        public IEnumerable<StoredDocument> Load(AgentFileKind kind) => _disk.Load(kind);

        public void Put(AgentFileKind kind, string id, byte[] json) => Change(kind, () => _disk.Put(kind, id, json));

        public void Remove(AgentFileKind kind, string id) => Change(kind, () => _disk.Remove(kind, id));

        public ValueTask FlushAsync()
        {
            bool hasFailed = _hasFailed;
            _hasFailed = false;
            return hasFailed ? ValueTask.FromException(new IOException("No space left on device")) : ValueTask.CompletedTask;
        }

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;

        /// <summary>States of TTL checks may be lost: no caller hears of it.</summary>
        private void Change(AgentFileKind kind, Action change)
        {
            if (IsFull)
                _hasFailed |= kind != AgentFileKind.CheckState;
            else
                change();
        }
    }
}
