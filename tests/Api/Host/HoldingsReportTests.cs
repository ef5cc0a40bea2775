using Praetor.Api.Hosting.Gossip;

namespace Praetor.Tests.Host;

/// <summary>Which tokens of services and watches an agent lists in its tag (cli 13.2).</summary>
public sealed class HoldingsReportTests
{
    private readonly HoldingsReport _report = new();

    [Fact]
    public void A_few_holdings_are_all_listed() =>
        Assert.Equal("r,a2,f1,w1", _report.Next([new(Holder.Watch, "1"), Api(2), new(Holder.File, "1"), new(Holder.Recovery, "")], []));

    [Fact]
    public void The_token_of_an_agent_is_listed_among_many_others() =>
        Assert.Equal("a99,+", _report.Next([.. Enumerable.Range(0, 100).Select(Api)], ["99"]));

    [Fact]
    public void It_is_also_listed_if_it_is_first_held_when_the_agent_has_its_successor()
    {
        _report.Next([.. Enumerable.Range(0, 99).Select(Api)], ["99"]);

        Assert.Equal("a99,+", _report.Next([.. Enumerable.Range(0, 100).Select(Api)], ["new"]));
    }

    [Fact]
    public void Programs_that_come_and_go_with_their_own_tokens_stop_changing_the_tag()
    {
        string[] tags = [.. Enumerable.Range(0, 100).Select(each => _report.Next([Api(each)], []))];

        Assert.All(tags[HoldingsReport.MaxEntries..], tag => Assert.Equal(Holding.More, tag));
    }

    [Fact]
    public void Files_with_too_many_tokens_are_cut_and_say_so() => Assert.Equal("f9,f0,f1,f2,f3,f4,+",
        _report.Next([.. Enumerable.Range(0, 10).Select(static each => new Holding(Holder.File, $"{each}"))], ["9"]));

    [Fact]
    public void A_proxy_with_the_token_of_the_agents_is_listed_among_many_other_tokens()
    {
        IEnumerable<Holding> files = Enumerable.Range(0, 10).Select(static each => new Holding(Holder.File, $"{each}"));

        Assert.Equal("p99,f0,f1,f2,f3,f4,+", _report.Next([.. files, .. Enumerable.Range(10, 90).Select(Proxy)], ["99"]));
    }

    [Fact]
    public void Proxies_with_the_tokens_of_their_registrations_leave_the_list_whole() => Assert.Equal("a0,a1,a2,a3,a4,a5",
        _report.Next([.. Enumerable.Range(0, 6).Select(Api), .. Enumerable.Range(0, 6).Select(Proxy)], []));

    [Fact]
    public void Many_proxies_push_no_registration_out() =>
        Assert.Equal("a99,+", _report.Next([Api(99), .. Enumerable.Range(0, 10).Select(Proxy)], []));

    [Fact]
    public void Thousands_of_proxies_that_come_and_go_stop_changing_the_tag()
    {
        string[] tags = [.. Enumerable.Range(0, 10_000).Select(each => _report.Next(each % 2 == 0 ? [Proxy(each)] : [], []))];

        Assert.All(tags[(2 * HoldingsReport.MaxEntries)..], tag => Assert.Equal(Holding.More, tag));
    }

    [Fact]
    public void A_token_without_a_mark_leaves_the_list_not_whole() =>
        Assert.Equal("a1,+", _report.Next([Api(1), new(Holder.File, "")], []));

    private static Holding Proxy(int number) => new(Holder.Proxy, $"{number}");

    private static Holding Api(int number) => new(Holder.Api, $"{number}");
}
