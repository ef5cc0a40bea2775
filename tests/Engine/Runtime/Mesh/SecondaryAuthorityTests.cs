using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Core.State;
using Praetor.Runtime.Mesh;
using Praetor.Tests.Support;

namespace Praetor.Tests.Runtime.Mesh;

/// <summary>How the leader of another datacenter follows the root of the primary (mesh 1.6). Its clock stands still, so the hourly work never comes.</summary>
public sealed class SecondaryAuthorityTests : IAsyncLifetime
{
    private readonly RecordedLog _log = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly TaskCompletionSource _rebuilding = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private MeshServer _primary = null!;
    private MeshServer _rebuilt = null!;
    private MeshServer _second = null!;
    private Task _following = Task.CompletedTask;

    public async ValueTask InitializeAsync()
    {
        (_primary, _rebuilt, _second) = (await MeshServer.StartAsync(), await MeshServer.StartAsync(), await MeshServer.StartAsync(isSetUp: false));
        await _second.Server.ProposeAsync(new SetFeatureLevel(FeatureLevel.Supported).Encode(), CancellationToken.None);
        _following = FollowAsync();
        await _log.UntilAsync(_primary.Authority.Now.ActiveRoot!.Id);
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => _following);
        foreach (MeshServer mesh in new[] { _primary, _rebuilt, _second })
            await mesh.DisposeAsync();
        _stop.Dispose();
    }

    [Fact]
    public async Task The_root_of_a_rebuilt_primary_is_noticed_although_it_has_the_index_of_the_old_one()
    {
        Assert.Equal(_primary.Authority.Now.RootsIndex, _rebuilt.Authority.Now.RootsIndex);

        _rebuilding.SetResult();

        await _log.UntilAsync(_rebuilt.Authority.Now.ActiveRoot!.Id);
    }

    [Fact]
    public async Task A_root_that_a_restore_brings_is_replaced_by_that_of_the_primary()
    {
        using var archive = new MemoryStream();
        await _rebuilt.Server.WriteArchiveAsync(_rebuilt.Server.Root, archive, CancellationToken.None);
        archive.Position = 0;

        await _second.Server.RestoreArchiveAsync(archive, "", CancellationToken.None);

        // The line about a new root names the one before it.
        await _log.UntilAsync(_rebuilt.Authority.Now.ActiveRoot!.Id);
        Assert.Equal(_primary.Authority.Now.ActiveRoot!.Id, _second.Authority.Now.ActiveRoot!.Id);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task No_root_is_dropped_while_the_primary_has_another_one_or_is_silent(bool isSilent)
    {
        ValueTask<ReadOnlyMemory<byte>> AskRebuiltAsync(ReadOnlyMemory<byte> request, TimeSpan wait, CancellationToken cancellation) =>
            isSilent ? throw new IOException("no path")
            : new PrimaryAuthority(_rebuilt.Server, _rebuilt.Authority.Providers, callers: null).AnswerAsync(request, cancellation);
        using AuthorityControl control = ControlOf(AskRebuiltAsync);

        await Assert.ThrowsAsync<AuthorityRefusedException>(() => control.DropRootsAsync(false, "", CancellationToken.None));
    }

    [Fact]
    public async Task Former_roots_are_dropped_when_the_primary_has_the_same_one()
    {
        using AuthorityControl control = ControlOf(AskAsync);

        await control.DropRootsAsync(false, "", CancellationToken.None);

        Assert.Equal(_primary.Authority.Now.ActiveRoot!.Id, Assert.Single(_second.Authority.Now.Roots).Id);
    }

    [Theory]
    [InlineData(200, 201, false)]
    [InlineData(200, -200, false)]
    [InlineData(200, 200, true)]
    [InlineData(340, 341, true)]
    public async Task An_intermediate_that_is_not_valid_replaces_only_one_near_its_end(int day, int dayOfPrimary, bool isReplaced)
    {
        using AuthorityControl control = ControlOf(AskAsync);
        string before = Intermediate;
        _second.Time.StepWallClock(TimeSpan.FromDays(day));
        _primary.Time.StepWallClock(TimeSpan.FromDays(dayOfPrimary));

        await control.MaintainAsync(CancellationToken.None);

        Assert.Equal(isReplaced, Intermediate != before);
    }

    [Theory]
    [InlineData(-1, true)]
    [InlineData(1, false)]
    public async Task An_intermediate_from_the_future_is_replaced_only_by_an_earlier_one(int dayOfPrimary, bool isReplaced)
    {
        using AuthorityControl control = ControlOf(AskAsync);
        string before = Intermediate;
        _second.Time.StepWallClock(TimeSpan.FromDays(-1));
        _primary.Time.StepWallClock(TimeSpan.FromDays(dayOfPrimary));

        await control.MaintainAsync(CancellationToken.None);

        Assert.Equal(isReplaced, Intermediate != before);
    }

    [Fact]
    public async Task The_leader_looks_at_an_intermediate_from_the_future_every_minute()
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        _second.Time.StepWallClock(TimeSpan.FromDays(-1000));

        while (!_second.Time.TimesLeft.Contains(TimeSpan.FromMinutes(1)))
        {
            if (_second.Time.TimesLeft.Contains(TimeSpan.FromHours(1)))
                _second.Time.Advance(TimeSpan.FromHours(1));
            await Task.Delay(1, limit.Token);
        }
    }

    [Fact]
    public async Task A_new_root_waits_ten_minutes_for_an_intermediate_that_is_valid()
    {
        using AuthorityControl control = ControlOf(AskAsync);
        await _primary.Authority.ConfigureAsync("""{"PrivateKeyType":"ec","PrivateKeyBits":384}""");
        _primary.Time.StepWallClock(TimeSpan.FromDays(1));
        await Assert.ThrowsAsync<AuthorityRefusedException>(() => control.MaintainAsync(CancellationToken.None));

        _second.Time.Advance(TimeSpan.FromMinutes(10));
        await control.MaintainAsync(CancellationToken.None);

        Assert.Equal(_primary.Authority.Now.ActiveRoot!.Id, _second.Authority.Now.ActiveRoot!.Id);
    }

    private string Intermediate => _second.Authority.Now.ActiveRoot!.Intermediates[^1];

    private AuthorityControl ControlOf(PrimaryAuthorityCall ask)
    {
        var secondary = new SecondaryAuthority(_second.Authority.Providers[BuiltInAuthority.Name], ask, static () => "", _second.Time);
        return new(_second.Server, new Dictionary<string, IAuthorityProvider> { [BuiltInAuthority.Name] = secondary }, _second.Time, _log);
    }

    private async Task FollowAsync()
    {
        var secondary = new SecondaryAuthority(_second.Authority.Providers[BuiltInAuthority.Name], AskAsync, static () => "", _second.Time);
        using var control = new AuthorityControl(_second.Server, new Dictionary<string, IAuthorityProvider> { [BuiltInAuthority.Name] = secondary }, _second.Time, _log);
        await new AuthorityDuty(_second.Server, control, _primary.Authority.Now.Configuration!, _second.Time, NullLogger.Instance) { NextRoot = secondary.NextRootAsync }.RunAsync(_stop.Token);
    }

    private async ValueTask<ReadOnlyMemory<byte>> AskAsync(ReadOnlyMemory<byte> request, TimeSpan wait, CancellationToken cancellation)
    {
        if (wait > TimeSpan.Zero)
            await _rebuilding.Task.WaitAsync(cancellation);
        MeshServer asked = _rebuilding.Task.IsCompleted ? _rebuilt : _primary;
        return await new PrimaryAuthority(asked.Server, asked.Authority.Providers, callers: null).AnswerAsync(request, cancellation);
    }
}
