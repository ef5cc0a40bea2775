using System.Text;
using Microsoft.AspNetCore.WebUtilities;
using Praetor.Tests.Fuzz;
using Praetor.Tests.Support;
using Praetor.Transport.Http1;

namespace Praetor.Tests.Transport.Http1;

public class HeadParserTests
{
    private const int Accepted = 0;
    private const string Get = "GET /a HTTP/1.1\r\nHost: a\r\n";
    private const string Chunks = Get + "Transfer-Encoding: chunked\r\n\r\n";
    private const string Usual = "GET /v1/kv/service/web/config?index=41 HTTP/1.1\r\nHost: 127.0.0.1:8500\r\n"
        + "User-Agent: Go-http-client/1.1\r\nX-Consul-Token: 0f0e3a54-5c3b-4f0e-9d5e-0c6f3f1f7a11\r\nAccept-Encoding: gzip\r\n\r\n";

    private static readonly Http1Policy s_lenient = Http1Policy.Lenient(1 << 20);

    [Theory]
    [InlineData("\r\n" + Get + "\r\n", Accepted, Accepted)]
    [InlineData("\r\n\n\r" + Get + "\r\n", 400, Accepted)]
    [InlineData("GET /a HTTP/1.1\nHost: a\n\n", 400, Accepted)]
    [InlineData("GET http://b/a HTTP/1.1\r\nHost: a b\r\n\r\n", Accepted, Accepted)]
    [InlineData("GET /a HTTP/1.0\r\n\r\n", Accepted, Accepted)]
    [InlineData("GET /a HTTP/1.2\r\nHost: a\r\n\r\n", 400, Accepted)]
    [InlineData("GET /a HTTP/2.0\r\nHost: a\r\n\r\n", 400, 505)]
    [InlineData("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", 400, 400)]
    [InlineData("GET /a http/1.1\r\nHost: a\r\n\r\n", 400, 400)]
    [InlineData("GET HTTP/1.1\r\nHost: a\r\n\r\n", 400, 400)]
    [InlineData("GET /\0 HTTP/1.1\r\nHost: a\r\n\r\n", 400, 400)]
    [InlineData("GET /a?\u0001 HTTP/1.1\r\nHost: a\r\n\r\n", 400, Accepted)]
    [InlineData("\u0016\u0003\u0001\0", 400, 400)]
    [InlineData(Get + "Host: a\r\n\r\n", 400, 400)]
    [InlineData(Get + "X: a\r\n b\r\n\r\n", 400, Accepted)]
    [InlineData(Get + ": a\r\n\r\n", 400, Accepted)]
    [InlineData(Get + "X/Y: a\u0001\r\n\r\n", 400, Accepted)]
    [InlineData(Get + "X : a\r\n\r\n", 400, 400)]
    [InlineData(Get + "X: a\rb\r\n\r\n", 400, 400)]
    [InlineData(Get + "X: a\0b\r\n\r\n", 400, 400)]
    [InlineData(Get + "X: a\0\r\n\r\n", 400, 400)]
    [InlineData(Get + "Content-Length: 1\0\r\n\r\nx", 400, Accepted)]
    [InlineData(Get + "Content-Length: 1\02\r\n\r\nx", 400, 400)]
    [InlineData(Get + "Content-Length:\r\n\r\n", 400, Accepted)]
    [InlineData(Get + "Content-Length: 1\r\nContent-Length: 1\r\n\r\nx", 400, Accepted)]
    [InlineData(Get + "Content-Length: 1\r\nContent-Length: 2\r\n\r\nxy", 400, 400)]
    [InlineData(Get + "Content-Length: -1\r\n\r\n", 400, 400)]
    [InlineData(Get + "Content-Length: 9223372036854775808\r\n\r\n", 400, 400)]
    [InlineData(Get + "Transfer-Encoding: gzip, chunked\r\n\r\n0\r\n\r\n", 501, Accepted)]
    [InlineData(Get + "Transfer-Encoding: chunked\r\nTransfer-Encoding: gzip\r\n\r\n0\r\n\r\n", 501, 501)]
    [InlineData(Get + "Transfer-Encoding:\r\n\r\n", 501, 501)]
    [InlineData(Get + "Transfer-Encoding: chunked\r\nContent-Length: 1\r\n\r\n0\r\n\r\n", 400, Accepted)]
    [InlineData(Chunks + "1;a=b\r\nx\r\n0\r\nA: b\r\n\r\n", Accepted, Accepted)]
    [InlineData(Chunks + "1 \r\nx\r\n0\r\n\r\n", 400, Accepted)]
    [InlineData(Chunks + "1\r\nx\r\n0\r\nA: b\n\n", 400, Accepted)]
    [InlineData(Chunks + "1\nx\r\n0\r\n\r\n", 400, 400)]
    [InlineData(Chunks + "1\r\nx\n0\r\n\r\n", 400, 400)]
    [InlineData(Chunks + "1;a\nb\r\nx\r\n0\r\n\r\n", 400, 400)]
    [InlineData(Chunks + "1 1\r\nx\r\n0\r\n\r\n", 400, 400)]
    [InlineData(Chunks + ";\r\n\r\n", 400, 400)]
    [InlineData(Chunks + "ffffffffffffffff\r\n", 400, 400)]
    [InlineData(Chunks + "0\r\nGET / HTTP/1.1\r\n\r\n", 400, 400)]
    public void Each_policy_judges_a_request_alike_wherever_it_is_cut(string text, int strict, int lenient)
    {
        for (int cut = 1; cut <= text.Length; cut++)
            Assert.Equal((strict, lenient), (Verdict(Http1Policy.Strict, text, cut), Verdict(s_lenient, text, cut)));
    }

    [Theory]
    [InlineData("GET /a HTTP/1.1\r\n\r\n")]
    [InlineData("GET /a HTTP/1.1\r\nHost: secret/\r\n\r\n")]
    [InlineData("GET /a secret HTTP/1.1\r\nHost: a\r\n\r\n")]
    [InlineData("G@T /secret HTTP/1.1\r\nHost: a\r\n\r\n")]
    [InlineData(Get + "Content-Length: secret\r\n\r\n")]
    [InlineData("\u0016")]
    public void A_lenient_refusal_does_not_quote_the_request(string text)
    {
        BadMessageException refusal = Assert.Throws<BadMessageException>(() => Parse(text));
        Assert.Equal(400, refusal.Status);
        Assert.DoesNotContain("secret", refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(Get, false)]
    [InlineData(Get + "Connection: a, Close\r\nConnection: b\r\n", true)]
    [InlineData("GET /a HTTP/1.0\r\n", true)]
    [InlineData("GET /a HTTP/1.0\r\nConnection: Keep-Alive\r\nConnection: b\r\n", false)]
    [InlineData("PUT /a HTTP/1.0\r\nConnection: keep-alive\r\nTransfer-Encoding: chunked\r\n", true)]
    [InlineData(Get + "Content-Length: 1\r\nTransfer-Encoding: chunked\r\n", true)]
    [InlineData(Get + "Content-Length: +1\r\n", true)]
    public void A_connection_closes_on_request_and_after_doubtful_framing(string text, bool closes) =>
        Assert.Equal(closes, Parse(text + "\r\n").Closes);

    [Fact]
    public void A_lenient_head_is_given_as_it_was_sent()
    {
        RequestHead head = Parse("PUT http://b/\u00c3\u00a4?c HTTP/1.1\r\nHost: a:\r\n"
            + "Connection: x\r\nX: 1\r\n 2\r\nx: 3\r\nExpect: 100-Continue\r\n\r\n");
        Assert.Equal(("PUT", "http://b/%C3%A4?c", "a:", "1   2"), (head.Method, head.Target, head.Host, head.Headers.First("x")));
        Assert.True(head.ExpectsContinue);
    }

    [Theory]
    [InlineData(100, 100, Accepted)]
    [InlineData(101, 20, 414)]
    [InlineData(20, 101, 431)]
    public void The_request_line_and_the_headers_each_have_the_lenient_limit(int line, int headers, int status)
    {
        string text = "GET /".PadRight(line - 11, 'a') + " HTTP/1.1\r\n" + "Host: ".PadRight(headers - 2, 'a') + "\r\n\r\n";
        for (int cut = 1; cut <= text.Length; cut++)
            Assert.Equal(status, Verdict(Http1Policy.Lenient(100), text, cut));
    }

    [Theory]
    [InlineData("GET /", "a", 431, 414)]
    [InlineData(Get + "X: ", "a", 431, 431)]
    [InlineData(Get, "X: a\r\n", 431, 431)]
    [InlineData("", "\r\n", 400, 400)]
    [InlineData(Chunks, "0", 400, 400)]
    [InlineData(Chunks + "1;", "a", 400, 400)]
    [InlineData(Chunks + "0\r\nX: ", "a", 400, 400)]
    [InlineData(Chunks + "0\r\n", "Keep-Alive: a\r\n", 400, 400)]
    public void What_never_ends_is_refused(string start, string repeated, int strict, int lenient)
    {
        string text = start + new StringBuilder().Insert(0, repeated, 70_000 / repeated.Length);
        Assert.Equal((strict, lenient), (Verdict(Http1Policy.Strict, text, 1000), Verdict(Http1Policy.Lenient(65_536), text, 1000)));
    }

    [Theory]
    [InlineData(100, Accepted, Accepted)]
    [InlineData(101, 431, Accepted)]
    [InlineData(4096, 431, Accepted)]
    [InlineData(4097, 431, 431)]
    public void Headers_are_counted(int count, int strict, int lenient)
    {
        string text = Get + new StringBuilder().Insert(0, "X: a\r\n", count - 1) + "\r\n";
        Assert.Equal((strict, lenient), (Verdict(Http1Policy.Strict, text, 1), Verdict(s_lenient, text, 1)));
    }

    [Fact]
    public void Bytes_that_were_searched_are_not_searched_again()
    {
        (HeadParser parser, RequestHead head, int searched) = (new(s_lenient), new(), 0);
        Assert.Equal(0, parser.Parse("GET / HTTP/1.1\r\nHost: abcdef"u8, ref searched, head));
        // An end that is put among the old bytes stays unseen.
        Assert.Equal(0, parser.Parse("GET / HTTP/1.1\r\nHost: \r\n\r\nefg"u8, ref searched, head));
    }

    [Fact]
    public void Requests_that_differ_only_in_their_targets_allocate_nothing()
    {
        (HeadParser parser, RequestHead head, int searched) = (new(s_lenient), new(), 0);
        byte[][] requests = [Bytes(Usual), Bytes(Usual.Replace("41", "42", StringComparison.Ordinal))];
        Assert.Equal(0, AllocatedBytes.InSteadyState(() =>
        {
            foreach (byte[] request in requests)
                parser.Parse(request, ref searched, head);
        }));
        Assert.Equal("/v1/kv/service/web/config?index=42", head.TargetChars.ToString());
    }

    [Fact]
    public void Parser_and_head_are_small_again_after_a_large_request()
    {
        (HeadParser parser, RequestHead head, int searched) = (new(s_lenient), new(), 0);
        string text = new('a', 9000);
        string large = $"GET /{text} HTTP/1.1\r\nHost: {text}\r\n{new StringBuilder().Insert(0, "X: a\r\n", 999)}\r\n";
        parser.Parse(Bytes(large), ref searched, head);
        Assert.InRange(ReachableBytes.Of(parser), 0, 300);
        parser.Parse(Bytes(Usual), ref searched, head);
        Assert.InRange(ReachableBytes.Of(new object[] { parser, head }), 0, 1200);
    }

    [Fact]
    public void Status_lines_have_the_phrases_of_the_server_for_HTTP_2()
    {
        for (int status = 100; status <= 999; status++)
            Assert.Equal(Bytes($"HTTP/1.1 {status} {ReasonPhrases.GetReasonPhrase(status)}\r\n"), StatusLines.Of(status).ToArray());
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void The_rules_of_the_fuzzer_hold_for_changed_requests(int seed)
    {
        var random = new Random(seed);
        (Inputs inputs, Oracles oracles, int accepted) = (new(random), new(), 0);
        for (int round = 0; round < 2000; round++)
            accepted += oracles.Check(inputs.Next(), random)[0].Messages.Count > 0 ? 1 : 0;
        Assert.InRange(accepted, 200, 1800);
    }

    private static byte[] Bytes(string text) => Encoding.Latin1.GetBytes(text);

    private static RequestHead Parse(string text)
    {
        (RequestHead head, int searched) = (new(), 0);
        Assert.Equal(text.Length, new HeadParser(s_lenient).Parse(Bytes(text), ref searched, head));
        return head;
    }

    /// <summary>The status of the refusal, or <see cref="Accepted"/> if the text is one whole message.</summary>
    private static int? Verdict(Http1Policy policy, string text, int piece)
    {
        Reading reading = new Reader(policy).Read(Bytes(text), () => piece);
        return reading.Refusal?.Status ?? (reading.Messages is [var only] && only.End == text.Length ? Accepted : null);
    }
}
