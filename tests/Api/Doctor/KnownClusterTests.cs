using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Hosting.Doctor;
using Praetor.Core.Gossip;
using Praetor.Runtime.Routing;
using Praetor.Tests.Storage;
using Praetor.Tests.Support;

namespace Praetor.Tests.Doctor;

public sealed class KnownClusterTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly ManualTime _time = new();

    private string FilePath => Path.Join(_directory.Path, "cluster");

    public void Dispose() => _directory.Dispose();

    /// <summary>A word is what gossip shows after a restart. A letter is a server of that cluster; a capital one has failed.</summary>
    [Theory]
    [InlineData("a", false)]
    [InlineData("a A a", false)]
    [InlineData("a ba a", false)]
    [InlineData("a b a", false)]
    [InlineData("a b", true)]
    [InlineData("a Ab b", true)]
    public void A_cluster_is_replaced_when_only_servers_of_another_are_alive(string seen, bool isReplaced) =>
        Assert.Equal(isReplaced, seen.Split(' ').Select(Observe).ToList()[^1].Length > 0);

    [Fact]
    public void A_replacement_counts_for_a_day()
    {
        Observe("a");
        Observe("b");
        _time.Advance(TimeSpan.FromHours(24));
        Assert.Empty(Observe("b"));
    }

    [Theory]
    [InlineData("")]
    [InlineData("no\nid\n\n")]
    public void A_damaged_file_is_no_replacement(string content)
    {
        File.WriteAllText(FilePath, content);
        Assert.Empty(Observe("a"));
    }

    private string Observe(string servers) => new KnownCluster(FilePath, _time, NullLogger.Instance).Observe([.. servers.Select(
        static letter => new DatacenterServer("", "", "", char.IsUpper(letter) ? MemberStatus.Failed : MemberStatus.Alive, 0, false,
            new string(char.ToLowerInvariant(letter), 32)))]);
}
