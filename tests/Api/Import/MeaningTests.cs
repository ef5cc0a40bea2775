using Praetor.Core.Import;
using Praetor.Core.State;
using Praetor.Core.State.Catalog;
using Praetor.Runtime.Archives;
using Praetor.Storage.Heap;
using Praetor.Tests.Host;
using Praetor.Tests.Storage;
using static Praetor.Tests.Import.ConsulArchives;

namespace Praetor.Tests.Import;

/// <summary>An import carries a meaning over, or stops with the names concerned (consul-snapshot 8).</summary>
public sealed class MeaningTests
{
    /// <summary>A record of feature gates, of which one is on.</summary>
    internal static byte[] Gates => Record(45, new
    {
        Status = new { Features = new { on = new { EffectiveEnabled = true }, off = new { DesiredEnabled = true } } },
    });

    [Fact]
    public void Named_ports_are_carried_over_and_need_their_level()
    {
        ArchiveState state = Read(Archive(Service(hasDefault: true)), new ImportOptions { AcceptsLosses = false });

        ServiceRecord service = state.Load(new MemoryRecordHeap()).Catalog.Services().Single();
        Assert.Equal([new("http", 8080, false), new ServicePort("metrics", 9090, true)], service.Ports!);
        Assert.Equal((9090, 0), (service.Port, state.Import!.LeftOut.All.Count));
    }

    [Fact]
    public void Ports_that_are_not_valid_are_a_loss()
    {
        ArchiveState state = Read(Archive(Service(hasDefault: false)));

        Assert.Equal(8080, state.Load(new MemoryRecordHeap()).Catalog.Services().Single().Port);
        Assert.Equal(["n/web"], state.Import!.MeaningLost.All.Single().Names);
    }

    [Theory]
    [InlineData("feature-gates-version", "2.1.0", "", "")]
    [InlineData("feature-gates", """{"Status":{"Features":{"a":{"EffectiveEnabled":false}}}}""", "", "")]
    [InlineData("feature-gates", """{"Status":{"Features":{"a":{"EffectiveEnabled":true}}}}""", "a", "")]
    [InlineData("feature-gates", "?", "", "feature-gates")]
    public void Only_a_feature_gate_that_is_on_is_a_loss(string key, string value, string lost, string attention)
    {
        ImportReport report = Read(Archive(Record(31, new { Key = key, Value = value }))).Import!;

        Assert.Equal((lost, attention, ""), (Names(report.MeaningLost), Names(report.Attention), Names(report.LeftOut)));
    }

    [Theory]
    [InlineData("1.22.7", "")]
    [InlineData("2.1.9", "")]
    [InlineData("2.2.0-rc1", "2.2.0-rc1")]
    [InlineData("10.0.0", "10.0.0")]
    public void A_newer_Consul_gets_a_warning(string version, string attention)
    {
        byte[] server = Record(0, new { Node = "s", Service = new { ID = "consul", Service = "consul", Meta = new { version } } });

        Assert.Equal(attention, Names(Read(Archive(server)).Import!.Attention));
    }

    [Fact]
    public async Task A_restore_stops_at_a_loss_unless_the_user_accepts_it()
    {
        await using AgentCluster cluster = await AgentCluster.StartAsync(servers: 1, clients: 1);
        HostedAgent client = cluster.Agents[1];
        using var files = new TemporaryDirectory();
        string path = Path.Combine(files.Path, "consul.snap");
        await File.WriteAllBytesAsync(path, Archive(Service(hasDefault: true), Gates), TestContext.Current.CancellationToken);

        (int code, _, string error) = await client.RunAsync("snapshot", "restore", path);

        Assert.Equal((1, "[]"), (code, (await client.GetAsync("/v1/catalog/service/web")).Body));
        Assert.Contains("feature gates that are on, and are always off in Praetor: 1 (on)", error, StringComparison.Ordinal);
        Assert.Contains("Changes its meaning:", (await client.RunAsync("snapshot", "restore", "-accept-losses", path)).Output);
        await client.UntilBodyAsync("/v1/catalog/service/web", "\"ServicePort\":9090,\"ServicePorts\":[");
    }

    internal static byte[] Service(bool hasDefault)
    {
        object[] ports = [new { Name = "http", Port = 8080 }, new { Name = "metrics", Port = 9090, Default = hasDefault }];
        return Record(0, new { Node = "n", Datacenter = "dc1", Service = new { ID = "web", Service = "web", Ports = ports } });
    }

    private static string Names(ImportNotes notes) => string.Concat(notes.All.SelectMany(static note => note.Names));
}
