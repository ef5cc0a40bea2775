using System.Net;
using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Praetor.Api.Dns;
using Praetor.Api.Dns.Answers;
using Praetor.Api.Dns.Recursion;
using Praetor.Tests.Support;

namespace Praetor.Tests.Dns;

/// <summary>Recursors that lead back to the agent (dns 9).</summary>
public sealed class RecursorLoopTests
{
    private static readonly byte[] s_question = new DnsQuery("example.com").ToBytes();

    [Theory]
    [InlineData("udp")]
    [InlineData("tcp")]
    public async Task A_question_that_comes_back_fails_and_the_log_names_the_loop(string transport)
    {
        using var log = new LogLines();
        await using DnsServer server = Start(log.CreateLogger("dns"));
        Recurse(server, AddressOf(server));

        DnsMessage reply = await DnsClient.AskAsync(server.EndPoints[0], new DnsQuery("example.com"), transport);

        Assert.Equal("SERVFAIL", reply.Code);
        Assert.Single(log.All, static line => line.Contains("sends questions back", StringComparison.Ordinal));
        Assert.Single(log.All, static line => line.Contains("all resolvers failed", StringComparison.Ordinal));
    }

    [Fact]
    public async Task After_a_loop_through_another_server_the_next_recursor_answers()
    {
        using var log = new LogLines();
        await using var good = Upstream.Knowing(192, 0, 2, 7);
        await using DnsServer server = Start(log.CreateLogger("dns"));
        await using DnsServer other = Start(log.CreateLogger("dns"));
        Recurse(server, AddressOf(other), good.Address);
        Recurse(other, AddressOf(server));

        DnsMessage reply = await DnsClient.AskAsync(server.EndPoints[0], new DnsQuery("example.com"), "udp");

        Assert.Equal("example.com. 300 A 192.0.2.7", Assert.Single(reply.Answers).ToString());
        Assert.Contains(log.All, static line => line.Contains("sends questions back", StringComparison.Ordinal));
        Assert.Equal([AddressOf(other)], server.DeadRecursors);
    }

    [Fact]
    public async Task A_question_that_the_first_recursor_sends_back_late_does_not_blame_the_second()
    {
        var passedOn = Channel.CreateUnbounded<byte[]>();
        await using var late = Upstream.Failing(2);
        await using var honest = new Upstream(request => passedOn.Writer.TryWrite(request) ? null : []);
        var options = new DnsOptions { Recursors = [late.Address, honest.Address] };
        var recursors = new Recursors(() => options, new ManualTime(), NullLogger.Instance);
        using var ending = new CancellationTokenSource();
        List<Task> open = [];
        byte[] question = s_question;
        while (open.Count < 4)
        {
            open.Add(recursors.ForwardAsync(question, DnsTransport.Udp, ending.Token).AsTask());
            question = await passedOn.Reader.ReadAsync(TestContext.Current.CancellationToken);
        }

        Assert.Null(await recursors.ForwardAsync(question, DnsTransport.Udp, ending.Token));

        Assert.DoesNotContain(honest.Address, recursors.Dead);
        await ending.CancelAsync();
        await Task.WhenAll(open).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }

    [Fact]
    public void A_client_may_repeat_an_open_question_without_limit()
    {
        var questions = new OpenQuestions();

        Assert.All(Enumerable.Range(0, 2000), _ => Assert.NotNull(questions.Add(s_question, out string[] _)));
    }

    [Fact]
    public void A_question_that_has_ended_goes_out_unchanged_again()
    {
        var questions = new OpenQuestions();
        questions.Add(s_question, out string[] _)!.Dispose();

        Assert.Equal(s_question, questions.Add(s_question, out string[] _)!.Request.ToArray());
    }

    [Fact]
    public async Task A_repeated_question_is_answered_under_the_id_of_its_client()
    {
        // The first copy gets no answer, and so stays open.
        await using var upstream = new Upstream(static request => request.SequenceEqual(s_question) ? null : Upstream.Reply(request, 0));
        var options = new DnsOptions { Recursors = [upstream.Address] };
        var recursors = new Recursors(() => options, new ManualTime(), NullLogger.Instance);
        using var ending = new CancellationTokenSource();
        Task first = recursors.ForwardAsync(s_question, DnsTransport.Udp, ending.Token).AsTask();

        byte[]? reply = await recursors.ForwardAsync(s_question, DnsTransport.Udp, TestContext.Current.CancellationToken);

        Assert.Equal(Upstream.Reply(s_question, 0), reply);
        await ending.CancelAsync();
        await first.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }

    private static string AddressOf(DnsServer server) => server.EndPoints[0].ToString();

    private static void Recurse(DnsServer server, params string[] recursors) =>
        server.Reload(new DnsOptions { Recursors = recursors, Recurses = true, RecursorTimeout = TimeSpan.FromSeconds(30) });

    private static DnsServer Start(ILogger log) => DnsServer.Start(
        new DnsServerOptions { Addresses = [new IPEndPoint(IPAddress.Loopback, 0)], Datacenter = "dc1", Seed = 1 },
        new DnsWorld().State(), TimeProvider.System, log);
}
