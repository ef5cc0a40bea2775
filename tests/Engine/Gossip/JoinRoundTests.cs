using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Runtime.Gossip;

namespace Praetor.Tests.Gossip;

public sealed class JoinRoundTests
{
    private readonly TaskCompletionSource<IReadOnlyList<IPAddress>> _lookup = new();
    private readonly List<string> _joined = [];
    private readonly JoinRound _round;

    public JoinRoundTests() => _round = new JoinRound(JoinAsync, 8301, (_, _) => _lookup.Task);

    [Fact]
    public async Task An_address_is_joined_while_the_name_before_it_is_still_looked_up()
    {
        Task<JoinResult> joining = _round.JoinAsync(["silent", "192.0.2.1"], CancellationToken.None);
        Assert.Equal(["192.0.2.1:8301"], _joined);

        _lookup.SetException(new IOException("no answer"));

        Assert.Equal(1, (await joining).Contacted);
        Assert.Equal(["Failed to resolve silent: no answer"], (await joining).Errors);
    }

    [Fact]
    public void An_address_is_joined_while_a_source_is_still_asked()
    {
        Task joining = _round.JoinAsync(["192.0.2.1"], [new SilentSource()], NullLogger.Instance, CancellationToken.None);

        Assert.False(joining.IsCompleted);
        Assert.Equal(["192.0.2.1:8301"], _joined);
    }

    [Fact]
    public async Task An_end_point_that_is_named_twice_is_joined_once()
    {
        _lookup.SetResult([IPAddress.Parse("192.0.2.1")]);

        JoinResult result = await _round.JoinAsync(["same", "192.0.2.1"], CancellationToken.None);

        Assert.Equal((1, 1), (result.Contacted, _joined.Count));
    }

    private Task<string?> JoinAsync(IPEndPoint seed)
    {
        _joined.Add(seed.ToString());
        return Task.FromResult<string?>(null);
    }

    private sealed class SilentSource : ISeedSource
    {
        public string Name => "cloud";

        public Task<IReadOnlyList<string>> FindAsync(CancellationToken cancellation) =>
            new TaskCompletionSource<IReadOnlyList<string>>().Task;
    }
}
