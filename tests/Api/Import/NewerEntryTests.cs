using System.Text;
using Praetor.Core.Import;
using Praetor.Core.State;
using Praetor.Runtime.Archives;
using Praetor.Storage.Heap;
using static Praetor.Tests.Import.ConsulArchives;

namespace Praetor.Tests.Import;

/// <summary>Config entries in archives of Consul 1.22 to 2.1 (consul-snapshot 8).</summary>
public sealed class NewerEntryTests
{
    [Fact]
    public void A_route_keeps_its_inverted_match_and_its_drained_service()
    {
        var match = new { Headers = new[] { new { Match = "exact", Name = "a", Value = "1", Invert = true } } };
        var services = new[] { new { Name = "old", Weight = 0 }, new { Name = "new", Weight = 2 } };
        var rule = new { Matches = new[] { match }, Services = services, Filters = new { ExtProc = (object?)null } };
        AssertCarried("http-route", new { Name = "x", Rules = new[] { rule } }, "\"Invert\":true", "\"Name\":\"old\",\"Weight\":0");
    }

    [Fact]
    public void A_gateway_keeps_its_tls_its_limits_and_its_protocols()
    {
        var listener = new { Name = "l", Port = 80, Protocol = "grpc", MaxRequestHeadersKB = 96 };
        var limits = new { MaxConnections = 5 };
        var gateway = new { Name = "x", TLS = new { Enabled = true }, Defaults = limits, Listeners = new[] { listener } };
        AssertCarried("api-gateway", gateway, "\"Enabled\":true", "\"MaxConnections\":5", "\"MaxRequestHeadersKB\":96", "\"grpc\"");
    }

    [Fact]
    public void A_lost_check_or_condition_is_a_lost_meaning()
    {
        var rule = new { Filters = new { ExtAuthz = new { Enabled = true } }, Matches = new[] { new { Cookie = "a" } } };
        ImportReport report = Read(Archive(Entry("http-route", new { Name = "x", Rules = new[] { rule } }))).Import!;
        Assert.Equal(
            [
                "http-route/x: \"Rules[0].Filters.ExtAuthz\" is a consul enterprise feature",
                "http-route/x: invalid config key \"Rules[0].Matches[0].Cookie\"",
            ],
            report.MeaningLost.All.SelectMany(static note => note.Names));
    }

    private static void AssertCarried(string kind, object entry, params string[] parts)
    {
        ArchiveState state = Read(Archive(Entry(kind, entry)));
        string stored = Encoding.UTF8.GetString(state.Load(new MemoryRecordHeap()).ConfigEntries.Find(kind, "x")!.Document.Span);
        Assert.All(parts, part => Assert.Contains(part, stored, StringComparison.Ordinal));
        Assert.Empty(state.Import!.LeftOut.All.Concat(state.Import.Attention.All).Concat(state.Import.MeaningLost.All));
    }
}
