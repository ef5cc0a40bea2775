using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core.State;
using Praetor.Core.State.Kv;
using Praetor.Core.State.Txn;
using Praetor.Runtime.Cluster;
using Praetor.Tests.Agent;
using Praetor.Tests.Support;
using static Praetor.Tests.State.StateHarness;

namespace Praetor.Tests.Runtime;

/// <summary>What a running server does to stay within its memory (config 5.13).</summary>
public sealed class FullServerTests : IAsyncLifetime
{
    private readonly SmallServer _server = new() { FixedUse = 1 << 20 };

    public async ValueTask InitializeAsync() => await _server.StartAsync();

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Fact]
    public async Task The_history_stops_growing_while_the_reserve_is_used_up()
    {
        using var end = new CancellationTokenSource();
        Task duty = new HistoryDuty(_server.Runtime, 64 << 20, _server.Time, NullLogger.Instance).RunAsync(end.Token);
        await ReportAsync("passing", usedMiB: 1, historyMiB: 64);

        await ReportAsync("critical", usedMiB: 90, historyMiB: 1);
        await ReportAsync("passing", usedMiB: 1, historyMiB: 64);

        await end.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => duty);
    }

    [Fact]
    public async Task Entries_behind_the_early_end_of_a_batch_are_answered_and_replayed()
    {
        await _server.Runtime.ProposeAsync(new SetKey("large"u8, 0, null, new byte[400_000]).Encode(), default);
        var read = new TxnOp { Verb = TxnVerb.KvGet, Key = Bytes("large") };
        byte[][] keys = [.. Enumerable.Range(0, 10).Select(static i => Bytes($"k{i}"))];

        CommandResult[] results = await Task.WhenAll(keys.Select(key =>
            _server.Runtime.ProposeAsync(new RunTxn([new() { Verb = TxnVerb.KvSet, Key = key }, read]).Encode(), default).AsTask()));
        await _server.StartAsync();

        Assert.Equal(keys, results.Select(static result => TxnOutcome.Of(result).Results[0].Key!));
        Assert.Equal(11, _server.Runtime.Root.Kv.Count);
    }

    /// <summary>The output is so long that admission looks at the heap.</summary>
    private async Task ReportAsync(string status, int usedMiB, int historyMiB)
    {
        _server.FixedUse = usedMiB << 20;
        var request = Node("n") with { Checks = [Check("c", status) with { Output = new string('x', 70_000) }] };
        Assert.True((await _server.Runtime.ProposeAsync(request.Encode(), default)).IsApplied);
        await AgentHarness.UntilAsync(() => _server.Runtime.Root.History.MaxBytes == historyMiB << 20, "the history has another limit");
    }
}
