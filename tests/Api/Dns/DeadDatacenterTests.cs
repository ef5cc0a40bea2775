using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Dns.Answers;
using Praetor.Api.Dns.Forwarding;
using Praetor.Api.Dns.Lookups;
using Praetor.Core.Gossip;
using Praetor.Core.Ports;
using Praetor.Runtime;
using Praetor.Runtime.Datacenters;

namespace Praetor.Tests.Dns;

public sealed class DeadDatacenterTests
{
    private readonly DnsWorld _world = new();
    private readonly OtherDatacenters _others;

    public DeadDatacenterTests()
    {
        Member[] members = [ServerOf("dc2"), ServerOf("dc3")];
        var wan = new WanView(() => members, static () => new Dictionary<string, double>());
        var federation = new Federation("dc1", wan, new SilentServers(), TimeSpan.FromSeconds(7), 1, _world.Time, NullLogger.Instance);
        _others = new OtherDatacenters(federation, static _ => false, _world.Root);
    }

    [Fact]
    public async Task Queries_for_a_silent_datacenter_leave_places_for_other_names()
    {
        Task[] waiting = [.. Enumerable.Range(0, 1024).Select(_ => AskAsync("dc2"))];
        _world.Time.Advance(TimeSpan.FromMilliseconds(500));

        Task further = AskAsync("dc2");

        Assert.True(further.IsCompleted);
        await Assert.ThrowsAsync<OverloadedException>(() => further);
        Assert.DoesNotContain([.. waiting, AskAsync("dc3")], static query => query.IsCompleted);
    }

    private static Member ServerOf(string datacenter) => new()
    {
        Name = $"s1.{datacenter}",
        Addr = "192.0.2.1",
        Port = 8302,
        Status = MemberStatus.Alive,
        Tags = new SortedList<string, string>
        {
            ["role"] = "consul",
            ["dc"] = datacenter,
            ["id"] = datacenter,
            ["port"] = "8300",
            ["vsn"] = "2",
            ["build"] = "1",
        },
    };

    private Task AskAsync(string datacenter) => _others.AskAsync(datacenter, _world.Backend,
        new DnsQuery($"web.service.{datacenter}.consul").ToBytes(), new LateAsker(DnsTransport.Udp, []), null, 0, default).AsTask();

    private sealed class SilentServers : IRpcClient
    {
        public ValueTask<ReadOnlyMemory<byte>> CallAsync(
            ServerAddress to, ServerMethod method, ReadOnlyMemory<byte> request, TimeSpan timeout, CancellationToken cancellation) =>
            new(new TaskCompletionSource<ReadOnlyMemory<byte>>().Task);

        public void Send(ServerAddress to, ServerMethod method, ReadOnlySpan<byte> message, ReadOnlySpan<ReadOnlyMemory<byte>> rest) =>
            throw new NotSupportedException();

        public void SendAhead(ServerAddress to, ServerMethod method, ReadOnlySpan<byte> message) => throw new NotSupportedException();

        public Task SendStreamAsync(ServerAddress to, ServerMethod method, ReadOnlyMemory<byte> header, Stream body, Stream? reply,
            CancellationToken cancellation) => throw new NotSupportedException();
    }
}
