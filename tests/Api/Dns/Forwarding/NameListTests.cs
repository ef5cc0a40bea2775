using System.Diagnostics.Metrics;
using Praetor.Api.Dns.Forwarding;
using Praetor.Core.Ports;
using Praetor.Core.Views;
using Praetor.Runtime.Views;
using Praetor.Tests.Support;

namespace Praetor.Tests.Dns.Forwarding;

/// <summary>When a client agent begins to follow a list of names (dns 10.2).</summary>
public sealed class NameListTests
{
    [Theory]
    [InlineData(2, 0, false)]
    [InlineData(3, 60, true)]
    [InlineData(100, 61, false)]
    public void The_view_begins_only_after_enough_unknown_names_within_two_minutes(int names, int secondsApart, bool begins)
    {
        var time = new ManualTime();
        using var meter = new Meter(nameof(NameListTests));
        using var views = new ViewFollower(new SilentServers(), 1 << 20, time, meter);
        var list = new NameList(views, ViewKind.NodeNames, absencesNeeded: 3, time);

        for (int i = 0; i < names; i++)
        {
            list.NoteAbsence("");
            time.Advance(TimeSpan.FromSeconds(secondsApart));
        }

        Assert.Equal(begins, list.View is not null);
    }

    private sealed class SilentServers : IViewServers
    {
        public ValueTask<ReadOnlyMemory<byte>> CallViewsAsync(
            ReadOnlyMemory<byte> request, PartReceiver? pushed, TimeSpan timeout, CancellationToken cancellation) =>
            new(new TaskCompletionSource<ReadOnlyMemory<byte>>().Task);
    }
}
