using System.Text;
using Praetor.Api.Http;
using Praetor.Tests.Support;
using Praetor.Transport.Http1;

namespace Praetor.Tests.Http.Connections;

/// <summary>HTTP/1.1 sends prepared bytes, the other protocols a list.</summary>
public class AnswerHeadTests
{
    private static readonly Header[][] s_prepared =
    [
        [], [new("Vary", "Accept-Encoding")], [new("Vary", "a"), new("vary", "b"), new("Content-Type", "c"), new("X-Consul-Index", "7")],
    ];

    private static readonly Action<AnswerHead>[] s_steps =
    [
        static head => head.Set(new ReadHeaders(Index: 12, KnowsLeader: true, ContactMs: 0, "leader")),
        static head => head.Set(new ReadHeaders(Index: 0, KnowsLeader: false, ContactMs: 345, Consistency: null)),
        static head => head.Set("Content-Type", "application/json"),
        static head => head.Set("Content-Type", "text/plain"),
        static head => head.Set("Vary", "Origin"),
        static head => head.Set("x-consul-index", "13"),
        static head => head.Take(TestExchange.HeadersOf("Vary: x", "Vary: y", "X-Consul-Knownleader: false", "Content-Length: 1")),
        static head => head.First("X-Consul-Index"),
    ];

    [Fact]
    public void The_bytes_equal_the_list_after_any_three_steps()
    {
        AnswerHead written = new(), listed = new();
        var runs = from prepared in s_prepared from a in s_steps from b in s_steps from c in s_steps select (prepared, Steps: a + b + c);
        foreach ((Header[] prepared, Action<AnswerHead> steps) in runs)
        {
            foreach (AnswerHead head in (AnswerHead[])[written, listed])
            {
                head.Clear();
                head.Set(new PreparedHeaders(prepared));
                steps(head);
            }

            Assert.Equal(
                listed.ToList().All.ToArray().Select(static header => $"{header.Name}: {header.Value}").Order(StringComparer.Ordinal),
                LinesOf(written).Order(StringComparer.Ordinal));
        }
    }

    [Fact]
    public void A_configured_or_passed_header_can_neither_begin_a_line_nor_change_the_framing()
    {
        var head = new AnswerHead();
        head.Set(new PreparedHeaders(new("A", "1\r\nX: 1"), new("B\r\nX", "1"), new("Content-Length", "1"), new("Transfer-Encoding", "x")));
        head.Take(TestExchange.HeadersOf("C: 1\r\nX: 1", "D\r\nX: 1", "Content-Length: 1", "Transfer-Encoding: x", "Connection: close"));
        Assert.Equal(["A: 1  X: 1", "C: 1  X: 1"], LinesOf(head));
    }

    private static string[] LinesOf(AnswerHead head)
    {
        using var bytes = new PooledBuffer();
        head.WriteTo(bytes);
        return Encoding.Latin1.GetString(bytes.Span).Split("\r\n")[..^1];
    }
}
