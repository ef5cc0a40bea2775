using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Grpc.Ads;
using Praetor.Core.Acl;
using Praetor.Core.Mesh.Plans;
using Praetor.Runtime.Subscriptions;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;

namespace Praetor.Tests.Grpc.Ads;

/// <summary>The file with the far clusters of an agent's Envoys. The clock stands still.</summary>
public sealed class KeptFarPlansTests : IDisposable
{
    private const string Reader = "reader-secret", Stream = "stream-secret";

    private static readonly PlanRequest s_proxy = new("n", "web", "dc1", false);
    private static readonly Caller s_unresolved = new(Caller.Unresolved, new Authorizer([], true));

    private readonly ManualTime _time = new();
    private readonly TemporaryDirectory _data = new();
    private bool _isLocal = true;

    private string Folder => Path.Combine(_data.Path, "proxies");

    private string Stored => Path.Combine(Folder, "far.envoys");

    public void Dispose() => _data.Dispose();

    [Fact]
    public async Task Endpoints_and_marks_outlast_a_restart()
    {
        await StoreAsync();

        await using KeptFarPlans kept = Open();

        PlanCluster far = Find(kept)!.Clusters.Single();
        Assert.Equal((true, true, "api.dc2", "10.2.0.1"), (far.IsLost, far.IsDown, far.Tls!.ServerName, far.Endpoints.Single().Address));
    }

    [Fact]
    public async Task The_file_is_private_has_no_token_and_is_no_setup_for_an_older_release()
    {
        await StoreAsync();

        Assert.True(OperatingSystem.IsWindows() || File.GetUnixFileMode(Stored) == (UnixFileMode.UserRead | UnixFileMode.UserWrite));
        Assert.DoesNotContain("secret", Text(), StringComparison.Ordinal);
        Assert.Empty(Directory.GetFiles(Folder, "*.json"));
    }

    [Theory]
    [InlineData(Reader, Stream, false, true)]
    [InlineData(Reader, "other", true, true)]
    [InlineData(Reader, "other", false, false)]
    [InlineData("other", Stream, true, false)]
    public async Task Only_a_stream_that_may_have_them_gets_them(string reader, string token, bool isChecked, bool expected)
    {
        await StoreAsync();

        await using KeptFarPlans kept = Open();

        Assert.Equal(expected, kept.Find(s_proxy, reader, token, isChecked ? Caller.Unrestricted : s_unresolved) is not null);
    }

    [Theory]
    [InlineData(Reader)]
    [InlineData(Stream)]
    public async Task A_refused_token_gets_nothing_after_a_restart(string token)
    {
        await using (KeptFarPlans first = Open())
        {
            await using var envoys = new KeptEnvoys(static (_, _) => true, null, _time, first);
            envoys.Follow(s_proxy, new("web", Reader, Stream, Caller.Unrestricted.Authorizer), far: null, static () => { });
            first.Set(s_proxy, Reader, Stream, PlanWith("10.2.0.1"));
            envoys.Revoke(s_proxy, token);
        }

        await using KeptFarPlans kept = Open();

        Assert.Null(kept.Find(s_proxy, Reader, Stream, s_unresolved));
    }

    [Fact]
    public async Task A_change_at_a_thousand_Envoys_is_written_once_and_after_a_pause()
    {
        await using KeptFarPlans kept = Open();
        kept.Set(s_proxy, Reader, Stream, PlanWith("10.2.0.1"));
        _time.Advance(TimeSpan.Zero);

        for (int i = 0; i < 1000; i++)
        {
            kept.Set(s_proxy with { Id = $"web{i}" }, Reader, Stream, PlanWith("10.2.0.2"));
            _time.Advance(KeptFarPlans.Pause / 2000);
        }

        Assert.DoesNotContain("10.2.0.2", Text(), StringComparison.Ordinal);
        _time.Advance(KeptFarPlans.Pause / 2);
        Assert.Equal(2, Text().Split("10.2.0.2").Length);
    }

    [Fact]
    public async Task An_equal_configuration_writes_nothing()
    {
        await using KeptFarPlans kept = Open();
        kept.Set(s_proxy, Reader, Stream, PlanWith("10.2.0.1"));
        _time.Advance(KeptFarPlans.Pause);
        File.Delete(Stored);

        kept.Set(s_proxy, Reader, Stream, PlanWith("10.2.0.1"));
        _time.Advance(TimeSpan.FromHours(1));

        Assert.False(File.Exists(Stored));
    }

    [Fact]
    public async Task The_file_goes_with_its_last_proxy()
    {
        await using KeptFarPlans kept = Open();
        await using var envoys = new KeptEnvoys(static (_, _) => false, null, _time, kept);
        kept.Set(s_proxy, Reader, Stream, PlanWith("10.2.0.1"));
        envoys.Keep(s_proxy, new("web", Reader, Stream, Caller.Unrestricted.Authorizer), null!);

        _time.Advance(SubscriptionHub.Linger + KeptFarPlans.Pause);

        Assert.False(File.Exists(Stored));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Without_its_Envoy_only_a_proxy_of_the_agent_stays_in_the_file(bool isLocal)
    {
        await StoreAsync();
        _isLocal = isLocal;
        await using KeptFarPlans kept = Open();

        _time.Advance(KeptFarPlans.Afterlife + SubscriptionHub.Linger);

        Assert.Equal((isLocal, isLocal), (File.Exists(Stored), Find(kept) is not null));
    }

    [Fact]
    public async Task A_proxy_of_the_catalog_outlasts_a_crash_long_after_its_last_change()
    {
        _isLocal = false;
        await using KeptFarPlans crashed = Open();
        crashed.Set(s_proxy, Reader, Stream, PlanWith("10.2.0.1"));
        _time.Advance(TimeSpan.FromHours(1));

        await using KeptFarPlans kept = Open();

        Assert.NotNull(Find(kept));
    }

    [Theory]
    [InlineData("")]
    [InlineData("{\"Proxies\":[")]
    [InlineData("{\"Proxies\":[{\"Node\":\"n\",\"ID\":\"web\",\"Clusters\":[7]}],\"Plan\":{\"ID\":\"far\"}}")]
    public async Task A_damaged_file_is_dropped(string text)
    {
        Directory.CreateDirectory(Folder);
        await File.WriteAllTextAsync(Stored, text);

        await using KeptFarPlans kept = Open();
        _time.Advance(KeptFarPlans.Pause);

        Assert.Equal((null, false), (Find(kept), File.Exists(Stored)));
    }

    [Fact]
    public async Task A_failed_write_is_repeated()
    {
        await File.WriteAllTextAsync(Folder, "a file in the place of the folder");
        await using KeptFarPlans kept = Open();
        kept.Set(s_proxy, Reader, Stream, PlanWith("10.2.0.1"));
        _time.Advance(KeptFarPlans.Pause);
        File.Delete(Folder);

        _time.Advance(SubscriptionHub.Linger);

        Assert.True(File.Exists(Stored));
    }

    private static ProxyPlan PlanWith(string address) => KeptFarFile.PlanOf(
    [
        new(PlanCluster.MemberPrefix + "0~api")
        {
            Remote = new("dc2", "api", null, "remote"),
            Tls = new("api.dc2", "leaf/web", ["spiffe://api"]),
            IsLost = true,
            IsDown = true,
            Endpoints = [new(address, 8443, IsHealthy: false, Weight: 1)],
        },
    ]);

    private static ProxyPlan? Find(KeptFarPlans kept) => kept.Find(s_proxy, Reader, Stream, Caller.Unrestricted);

    private KeptFarPlans Open() => new(_data.Path, (_, _) => _isLocal, _time, NullLogger.Instance);

    private string Text() => File.ReadAllText(Stored);

    private async Task StoreAsync()
    {
        await using KeptFarPlans kept = Open();
        kept.Set(s_proxy, Reader, Stream, PlanWith("10.2.0.1"));
    }
}
