using System.Net;
using System.Net.Sockets;
using Praetor.Runtime.Outbound;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime.Outbound;

/// <summary>A silent address hides no other.</summary>
public sealed class AddressRaceTests
{
    private static readonly IPAddress[] s_addresses = [IPAddress.IPv6Loopback, IPAddress.Loopback];

    private readonly ManualTime _time = new();
    private readonly TaskCompletionSource<MemoryStream>[] _attempts = [new(), new()];

    [Fact]
    public async Task The_second_address_wins_if_the_first_is_silent()
    {
        Task<MemoryStream> racing = RaceAsync(new(_time));
        var second = new MemoryStream();
        _attempts[1].SetResult(second);
        Assert.False(racing.IsCompleted);

        _time.Advance(AddressRace.Stagger);

        Assert.Same(second, await racing);
        Assert.True(_attempts[0].Task.IsCanceled);
    }

    [Fact]
    public async Task A_failure_starts_the_next_address_at_once()
    {
        var second = new MemoryStream();
        _attempts[0].SetException(new SocketException((int)SocketError.ConnectionRefused));
        _attempts[1].SetResult(second);

        Assert.Same(second, await RaceAsync(new(_time)));
    }

    [Fact]
    public async Task A_loser_that_connects_all_the_same_is_closed()
    {
        var late = new MemoryStream();
        _attempts[1].SetResult(new MemoryStream());
        Task<MemoryStream> racing = new AddressRace(_time).ConnectAsync(s_addresses, (address, lost) =>
        {
            lost.Register(() => _attempts[0].TrySetResult(late));
            return _attempts[Array.IndexOf(s_addresses, address)].Task;
        }, CancellationToken.None);

        _time.Advance(AddressRace.Stagger);

        Assert.True((await racing).CanRead);
        Assert.False(late.CanRead);
    }

    [Theory]
    [InlineData(false, SocketError.HostUnreachable, SocketError.HostUnreachable)]
    [InlineData(false, SocketError.AddressFamilyNotSupported, SocketError.ConnectionRefused)]
    [InlineData(true, SocketError.HostUnreachable, SocketError.ConnectionRefused)]
    public async Task Of_two_failures_the_caller_gets_the_one_that_it_wants(bool wantsFirst, SocketError second, SocketError thrown)
    {
        _attempts[0].SetException(new SocketException((int)SocketError.ConnectionRefused));
        _attempts[1].SetException(new SocketException((int)second));

        Task racing = RaceAsync(new(_time) { ThrowsFirstFailure = wantsFirst });

        Assert.Equal(thrown, (await Assert.ThrowsAsync<SocketException>(() => racing)).SocketErrorCode);
    }

    private Task<MemoryStream> RaceAsync(AddressRace race) => race.ConnectAsync(s_addresses, (address, lost) =>
    {
        TaskCompletionSource<MemoryStream> attempt = _attempts[Array.IndexOf(s_addresses, address)];
        lost.Register(() => attempt.TrySetCanceled(lost));
        return attempt.Task;
    }, CancellationToken.None);
}
