using Praetor.Api.Http;

namespace Praetor.Tests.Http.Forwarding;

public sealed class PlacesByDatacenterTests
{
    private readonly PlacesByDatacenter _places = new(3, share: 2);
    private readonly TaskCompletionSource _answer = new();
    private int _begun;

    [Theory]
    [InlineData("")]
    [InlineData("healthy")]
    public void Requests_for_a_dead_datacenter_leave_a_place_for_another(string other)
    {
        Begin("dead", 10);

        Assert.True(_places.RunAsync(other, static () => Task.CompletedTask, CancellationToken.None).IsCompletedSuccessfully);
    }

    [Theory]
    [InlineData("", 3)]
    [InlineData("other", 2)]
    public async Task Requests_beyond_the_places_of_their_datacenter_wait_and_then_run(string datacenter, int atOnce)
    {
        Task all = Task.WhenAll(Begin(datacenter, 10));
        Assert.Equal(atOnce, _begun);

        _answer.SetResult();
        await all;

        Assert.Equal(10, _begun);
    }

    private Task[] Begin(string datacenter, int count) =>
        [.. Enumerable.Range(0, count).Select(_ => _places.RunAsync(datacenter, WorkAsync, CancellationToken.None))];

    private Task WorkAsync()
    {
        Interlocked.Increment(ref _begun);
        return _answer.Task;
    }
}
