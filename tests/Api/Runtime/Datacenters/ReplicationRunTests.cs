using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core.Gossip;
using Praetor.Core.Ports;
using Praetor.Core.State;
using Praetor.Core.State.Acl;
using Praetor.Core.State.ConfigEntries;
using Praetor.Runtime;
using Praetor.Runtime.Datacenters;
using Praetor.Runtime.Datacenters.Replication;
using Praetor.Runtime.Server;
using Praetor.Storage.Heap;
using Praetor.Storage.Log;
using Praetor.Storage.Snapshots;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime.Datacenters;

/// <summary>The duties on real servers in memory, with a primary that is idle, hostile or new (datacenters 4). <c>SimulatedFederation</c> has cuts and changes of leaders.</summary>
public sealed class ReplicationRunTests
{
    [Fact]
    public void The_last_round_decides_the_status_also_after_the_wall_clock_was_set_back()
    {
        var time = new ManualTime();
        var status = new ReplicationStatus("tokens", "dc1");
        status.Succeeded(1, Moment.Of(time));
        time.StepWallClock(TimeSpan.FromHours(-1));

        status.Failed("no path", time.GetUtcNow());

        Assert.False(status.HasWorked);
    }

    [Fact]
    public async Task Empty_tables_are_waited_for_like_all_others()
    {
        await using Datacenter primary = await Datacenter.StartAsync();
        await using Datacenter second = await Datacenter.StartAsync();
        using var wire = new Wire(primary) { Wait = TimeSpan.FromMinutes(5) };
        second.Copy(wire);
        await UntilAsync(() => wire.Calls >= 2 * ReplicatedTable.All.Count);
        (int calls, long begun) = (wire.Calls, wire.Time.GetTimestamp());

        await UntilAsync(() => wire.Time.GetElapsedTime(begun) > TimeSpan.FromSeconds(20));

        Assert.Equal(calls, wire.Calls);
    }

    [Theory]
    [InlineData("another key", "other policies than were asked for")]
    [InlineData("another record", "other policies than were asked for")]
    [InlineData("another command", "a record of another table")]
    public async Task What_a_primary_sends_unasked_is_not_written(string forgery, string error)
    {
        await using Datacenter primary = await Datacenter.StartAsync();
        await using Datacenter second = await Datacenter.StartAsync();
        using CommandBuffer command = forgery == "another command" ? new SetFeatureLevel(1).Encode() : new SetPolicy(new AclPolicyRecord { Id = "forged", Name = "forged" }, AclWrite.Put).Encode();
        byte[] content = command.Span.ToArray();
        using var wire = new Wire(primary) { Forge = key => new ReplicaRecord(forgery == "another key" ? "forged" : key, content) };
        await primary.PutAsync("kept-0", "");

        ReplicationStatus status = second.Copy(wire);

        await UntilAsync(() => status.LastError is not null);
        Assert.Equal(($"the primary datacenter sent {error}", ""), (status.LastErrorMessage, second.Content));
    }

    [Fact]
    public async Task After_the_first_round_a_change_costs_its_own_records()
    {
        await using Datacenter primary = await Datacenter.StartAsync();
        await using Datacenter second = await Datacenter.StartAsync();
        using var wire = new Wire(primary, haste: 0) { Wait = TimeSpan.FromMinutes(5) };
        for (int i = 0; i < 20; i++)
            await primary.PutAsync($"kept-{i}", "");
        second.Copy(wire);
        await UntilAsync(() => second.Content == primary.Content);

        await primary.PutAsync("kept-0", "# changed");
        await primary.Host.WriteAsync(new DeletePolicy(primary.Host.Root.Acl.FindPolicyByName("kept-1")!.Id).Encode(), default);

        await UntilAsync(() => second.Content == primary.Content);
        Assert.Equal(2 * (20 + 1), wire.Digests);
    }

    [Fact]
    public async Task A_token_is_not_copied_before_its_policy()
    {
        await using Datacenter primary = await Datacenter.StartAsync();
        await using Datacenter second = await Datacenter.StartAsync();
        using var wire = new Wire(primary, haste: 0) { SlowTable = "policies" };
        await primary.PutAsync("kept-0", "");
        var token = new AclToken { AccessorId = "a", SecretId = "s", PolicyIds = [primary.Host.Root.Acl.FindPolicyByName("kept-0")!.Id] };
        await primary.Host.WriteAsync(new SetToken(token, AclWrite.Put).Encode(), CancellationToken.None);

        second.Copy(wire);

        await UntilAsync(() => second.Host.Root.Acl.Tokens.Count == 1);
        Assert.Equal(1, second.Kept);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_primary_that_has_lost_its_data_deletes_nothing_until_it_has_one_of_the_records_again_or_the_named_policy(bool startsAfresh)
    {
        await using Datacenter primary = await Datacenter.StartAsync();
        await using Datacenter replaced = await Datacenter.StartAsync();
        await using Datacenter second = await Datacenter.StartAsync();
        using var wire = new Wire(primary);
        for (int i = 0; i < 5; i++)
            await primary.PutAsync($"kept-{i}", "");
        ReplicationStatus status = second.Copy(wire);
        await UntilAsync(() => second.Kept == 5 && status.HasWorked);

        wire.Primary = replaced;
        await replaced.PutAsync("other", "");

        await UntilAsync(() => status.LastErrorMessage.Contains("new cluster that has none of the 5 policies", StringComparison.Ordinal));
        Assert.Equal(5, second.Kept);
        await replaced.PutAsync(startsAfresh ? status.LastErrorMessage.Split(' ')[^2] : "kept-0", "");
        await UntilAsync(() => second.Content == replaced.Content);
    }

    [Fact]
    public async Task A_new_primary_is_noticed_although_its_table_has_the_index_of_the_old_one()
    {
        await using Datacenter primary = await Datacenter.StartAsync();
        await using Datacenter replaced = await Datacenter.StartAsync();
        await using Datacenter second = await Datacenter.StartAsync();
        using var wire = new Wire(primary) { Wait = TimeSpan.FromMinutes(5), TakesWaits = replaced };
        await primary.PutAsync("kept-0", "");
        await replaced.PutAsync("other", "");
        Assert.Equal(primary.Host.Root.Acl.Policies.Index, replaced.Host.Root.Acl.Policies.Index);

        ReplicationStatus status = second.Copy(wire);

        await UntilAsync(() => status.LastErrorMessage.Contains("is a new cluster", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_refusal_does_not_name_the_entry_that_the_caller_may_not_read()
    {
        await using Datacenter primary = await Datacenter.StartAsync();
        await primary.PutAsync("payroll", "");
        var server = new ReplicaServer(primary.Host, TestPeer.Callers(), TimeProvider.System);

        ServerErrorException refusal = await Assert.ThrowsAsync<ServerErrorException>(async () =>
            await server.AnswerAsync(new ReplicaRequest("config-entries", "named", 0, TimeSpan.Zero, null).Encode(), CancellationToken.None));

        Assert.DoesNotContain("payroll", refusal.Message, StringComparison.Ordinal);
    }

    private static async Task UntilAsync(Func<bool> holds)
    {
        for (DateTime end = DateTime.UtcNow.AddSeconds(60); !holds();)
        {
            Assert.True(DateTime.UtcNow < end, "the copies do not converge");
            await Task.Delay(5);
        }
    }

    /// <summary>One server with the tables of access control and config entries.</summary>
    private sealed class Datacenter(ServerRuntime server) : IAsyncDisposable
    {
        private readonly CancellationTokenSource _stop = new();

        public ReplicaHost Host { get; } = new(server);

        public ReplicaServer Tables => LazyInitializer.EnsureInitialized(ref field, () => new(Host, null, TimeProvider.System));

        /// <summary>Number of policies that are never deleted.</summary>
        public int Kept => server.Root.Acl.Policies.All().Count(static policy => policy.Name.StartsWith("kept-", StringComparison.Ordinal));

        /// <summary>All policies and entries, without indexes.</summary>
        public string Content => string.Join('\n', server.Root.Acl.Policies.All().Select(static policy => $"{policy.Id} {policy.Name} {policy.Rules}")
            .Concat(server.Root.ConfigEntries.All().Select(static entry => $"{entry.Kind}/{entry.Name} {System.Text.Encoding.UTF8.GetString(entry.Document.Span)}")).Order(StringComparer.Ordinal));

        public static async Task<Datacenter> StartAsync()
        {
            var stores = new ServerStores(new MemoryLog(), new MemoryRecordHeap(), new MemorySnapshotStore());
            var server = ServerRuntime.Start(new ServerOptions { ServerId = Guid.NewGuid().ToString(), RpcAddress = "127.0.0.1:8300", Bootstrap = true }, stores, TimeProvider.System, NullLogger.Instance);
            Assert.True(await server.WaitForLeaderAsync(TimeSpan.FromSeconds(30), CancellationToken.None));
            await server.ProposeAsync(new SetFeatureLevel(FeatureLevel.Supported).Encode(), CancellationToken.None);
            return new Datacenter(server);
        }

        /// <summary>Writes a policy and a config entry of the same name.</summary>
        public async Task PutAsync(string name, string rules)
        {
            string id = new Guid(System.Security.Cryptography.SHA256.HashData(System.Text.Encoding.UTF8.GetBytes(name))[..16]).ToString();
            await server.ProposeAsync(new SetPolicy(new AclPolicyRecord { Id = id, Name = name, Rules = rules }, AclWrite.Put).Encode(), CancellationToken.None);
            var entry = new EntryRecord("service-defaults", name, CompactBytes(name, rules));
            await server.ProposeAsync(new SetEntry(entry, server.Root.ConfigEntries.Index).Encode(), CancellationToken.None);
        }

        /// <summary>Starts to copy all tables over a wire. Returns the status of the policies.</summary>
        public ReplicationStatus Copy(Wire wire)
        {
            Member[] members = [new() { Name = "s1.dc1", Addr = "127.0.0.1", Port = 8302, Status = MemberStatus.Alive, Tags = new SortedList<string, string> { ["role"] = "consul", ["dc"] = "dc1", ["id"] = "s1", ["port"] = "8300", ["vsn"] = "2", ["build"] = "1" } }];
            var federation = new Federation("dc2", new WanView(() => members, static () => new Dictionary<string, double>()), wire, TimeSpan.FromSeconds(7), seed: 1, wire.Time, NullLogger.Instance);
            ReplicationDuty[] duties = [.. ReplicatedTable.All.Select(table => new ReplicationDuty(table, Host, federation, "dc1", static () => "token", wire.Time, NullLogger.Instance))];
            foreach (ReplicationDuty duty in duties)
                _ = duty.RunAsync(_stop.Token);
            return duties[0].Status;
        }

        public async ValueTask DisposeAsync()
        {
            await _stop.CancelAsync();
            await server.DisposeAsync();
            _stop.Dispose();
        }

        private static byte[] CompactBytes(string name, string rules) => System.Text.Encoding.UTF8.GetBytes($$$"""{"Kind":"service-defaults","Name":"{{{name}}}","Meta":{"rules":"{{{rules.Length}}}"}}""");
    }

    /// <summary>The way to the primary. Its clock runs a hundred times as fast.</summary>
    private sealed class Wire : IRpcClient, IDisposable
    {
        private readonly CancellationTokenSource _stop = new();
        private int _calls;
        private int _digests;

        public Wire(Datacenter primary, int haste = 100)
        {
            Primary = primary;
            _ = Task.Run(async () =>
            {
                while (!_stop.IsCancellationRequested)
                {
                    Time.Advance(TimeSpan.FromMilliseconds(2 * haste));
                    await Task.Delay(2);
                }
            });
        }

        public ManualTime Time { get; } = new();

        public Datacenter Primary { get; set; }

        /// <summary>Another cluster that gets the requests which wait, as when they are repeated after the loss of the primary. Optional.</summary>
        public Datacenter? TakesWaits { get; init; }

        /// <summary>A table whose answers are late. Optional.</summary>
        public string? SlowTable { get; init; }

        public int Calls => Volatile.Read(ref _calls);

        /// <summary>The number of records in all lists so far.</summary>
        public int Digests => Volatile.Read(ref _digests);

        /// <summary>The primary waits for a change in real time, for so long.</summary>
        public TimeSpan Wait { get; init; } = TimeSpan.FromMilliseconds(50);

        /// <summary>What is sent instead of the record with a key. Optional.</summary>
        public Func<string, ReplicaRecord>? Forge { get; init; }

        public async ValueTask<ReadOnlyMemory<byte>> CallAsync(ServerAddress to, ServerMethod method, ReadOnlyMemory<byte> request, TimeSpan timeout, CancellationToken cancellation)
        {
            Interlocked.Increment(ref _calls);
            ReplicaRequest asked = ReplicaRequest.Decode(request.Span);
            if (asked.Table == SlowTable)
                await Task.Delay(150, cancellation);
            Datacenter answering = asked.Wait > TimeSpan.Zero ? TakesWaits ?? Primary : Primary;
            if (Forge is not null && asked.Keys is not null)
                return ReplicaContents.Encode(asked.Keys.Select(Forge));
            ReadOnlyMemory<byte> answer =
                await answering.Tables.AnswerAsync((asked with { Wait = asked.Wait < Wait ? asked.Wait : Wait }).Encode(), cancellation);
            if (asked.Keys is null)
                Interlocked.Add(ref _digests, ReplicaList.Decode(answer.Span).Digests.Count);
            return answer;
        }

        public void Dispose() => _stop.Cancel();

        public void Send(ServerAddress to, ServerMethod method, ReadOnlySpan<byte> message, ReadOnlySpan<ReadOnlyMemory<byte>> rest) =>
            throw new NotSupportedException();

        public void SendAhead(ServerAddress to, ServerMethod method, ReadOnlySpan<byte> message) => throw new NotSupportedException();

        public Task SendStreamAsync(ServerAddress to, ServerMethod method, ReadOnlyMemory<byte> header, Stream body, Stream? reply, CancellationToken cancellation) => throw new NotSupportedException();
    }
}
