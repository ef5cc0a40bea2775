using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Hosting.Gossip;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;

namespace Praetor.Tests.Host;

/// <summary>How long a proxy counts as the holder of its token (cli 13.2).</summary>
public sealed class AskersTests
{
    private const string Old = "11111111-1111-1111-1111-111111111111", New = "22222222-2222-2222-2222-222222222222";

    private static readonly TimeSpan s_second = TimeSpan.FromSeconds(1);

    private readonly ManualTime _time = new();
    private readonly Askers _askers;

    public AskersTests() => _askers = new(_time, isOn: true);

    private string[] Marks => [.. _askers.Present().Select(static each => each.Holding.Mark)];

    [Fact]
    public void An_open_call_counts_however_long_it_lasts()
    {
        using IDisposable first = Enter("web", Old);
        Enter("web", Old).Dispose();

        _time.Advance(TimeSpan.FromDays(1));

        Assert.Equal([UsedSecrets.MarkOf(Old)], Marks);
    }

    [Theory]
    [InlineData(6, 1)]
    [InlineData(7, 0)]
    public void A_proxy_counts_between_two_connections_and_no_longer(int seconds, int count)
    {
        Enter("web", Old).Dispose();

        _time.Advance(seconds * s_second);

        Assert.Equal(count, Marks.Length);
    }

    [Theory]
    [InlineData("web", false)]
    [InlineData("db", true)]
    public void Only_the_same_proxy_with_another_token_ends_that_early(string id, bool stays)
    {
        Enter("web", Old).Dispose();
        using IDisposable next = Enter(id, New);

        _time.Advance(s_second);

        Assert.Equal(stays, Marks.Contains(UsedSecrets.MarkOf(Old)));
    }

    [Theory]
    [InlineData(34, 1)]
    [InlineData(35, 0)]
    public void After_a_restart_a_proxy_counts_until_it_should_be_back(int seconds, int count)
    {
        _askers.Expect(new(new(Holder.Proxy, UsedSecrets.MarkOf(Old)), ""));

        _time.Advance(seconds * s_second);

        Assert.Equal(count, Marks.Length);
    }

    [Fact]
    public void Ended_calls_take_bounded_memory()
    {
        for (int i = 0; i < 2 * Askers.MaxRemembered; i++)
            Enter($"web{i}", Old).Dispose();

        Assert.Equal(Askers.MaxRemembered, Marks.Length);
    }

    [Fact]
    public void The_file_gives_its_askers_back_without_its_damaged_lines()
    {
        using var data = new TemporaryDirectory();
        var holding = new Holding(Holder.Proxy, UsedSecrets.MarkOf(Old));
        KeptAsker[] kept =
            [new(new(holding, ""), IsOfAgents: true), new(new(holding with { Holder = Holder.Grpc }, "1"), IsOfAgents: false)];
        new KeptAskers(data.Path, NullLogger.Instance).Write(kept);

        File.AppendAllText(Path.Join(data.Path, KeptAskers.FileName), "p12,+  own\nf0123456789  own\n\0\0");

        Assert.Equal(kept, new KeptAskers(data.Path, NullLogger.Instance).Read());
    }

    private IDisposable Enter(string id, string token) => _askers.Enter(Holder.Proxy, "", id, token)!;
}
