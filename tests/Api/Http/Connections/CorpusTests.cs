using System.Buffers;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Praetor.Tests.Support;
using Praetor.Transport.Sockets;

namespace Praetor.Tests.Http.Connections;

/// <summary>
/// Raw requests with what a Consul agent, and so Go's server, did with them (<c>Reference/http-corpus.json</c>): what it answers is answered here, on every listener.
/// </summary>
public partial class CorpusTests(EveryListener listeners) : IClassFixture<EveryListener>
{
    /// <summary>Refused by Go's server and answered here, which harms nobody.</summary>
    private static readonly string[] s_answeredHere =
    [
        "request line: leading empty line", "request line: two leading empty lines", "connection: extra CRLF between", "headers: name with slash", "headers: control byte in value",
        "headers: DEL in value", "headers: Expect: other", "bodies: gzip, chunked",
    ];

    private const string Plain = "GET /v1/status/leader HTTP/1.1\r\nHost: a\r\n\r\n";

    private static readonly Dictionary<string, JsonElement> s_corpus = JsonDocument.Parse(File.ReadAllText(PathOf("http-corpus.json"))).RootElement.EnumerateArray()
        .ToDictionary(static entry => $"{entry.GetProperty("group").GetString()}: {entry.GetProperty("name").GetString()}");

    public static TheoryData<string> Listeners => [.. EveryListener.Kinds];

    public static IEnumerable<TheoryDataRow<string, string>> Requests() =>
        from name in s_corpus.Keys
        from listener in EveryListener.Kinds
        select new TheoryDataRow<string, string>(name, listener);

    [Slow]
    [Theory]
    [MemberData(nameof(Requests))]
    public Task A_request_that_Consul_answers_is_answered(string name, string listener) => AskAsync(name, listener, int.MaxValue);

    [Slow]
    [Theory]
    [MemberData(nameof(Listeners))]
    public async Task So_is_each_if_it_is_sent_byte_by_byte(string listener)
    {
        foreach (string name in s_corpus.Keys)
            await AskAsync(name, listener, pieceBytes: 1);
    }

    /// <summary>The kernel may join pieces. In memory each arrives alone.</summary>
    [Fact]
    public async Task A_split_at_any_byte_changes_no_answer()
    {
        foreach ((string name, JsonElement entry) in s_corpus)
        {
            byte[] request = Encoding.Latin1.GetBytes(entry.GetProperty("request").GetString()!);
            string whole = await StatusesAsync(request, 0);
            for (int split = 1; split < request.Length; split++)
                Assert.Equal((name, split, whole), (name, split, await StatusesAsync(request, split)));
        }
    }

    /// <summary>Status 100 is left out, because it is sent only for a body that has not arrived.</summary>
    private async Task<string> StatusesAsync(byte[] request, int split)
    {
        MemorySocket socket = listeners.ConnectInMemory();
        socket.Deliver(request.AsMemory(0, split));
        socket.Deliver(request.AsMemory(split));
        socket.EndDelivering();
        await Task.Delay(TimeSpan.FromSeconds(30), socket.Gone).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var sent = new ArrayBufferWriter<byte>();
        socket.TakeSent(sent);
        return string.Join(' ', StatusLine().Matches(Encoding.Latin1.GetString(sent.WrittenSpan)).Select(static line => line.Value));
    }

    [GeneratedRegex("HTTP/1.1 [2-5][0-9][0-9]")]
    private static partial Regex StatusLine();

    private async Task AskAsync(string name, string listener, int pieceBytes)
    {
        JsonElement entry = s_corpus[name];
        JsonElement go = entry.GetProperty("go");
        // The server asks for a body with 100 only if it has not arrived yet (RFC 9110 10.1.1).
        int[] expected = [.. go.GetProperty("status").EnumerateArray().Select(static status => status.GetInt32()).Where(static status => status != 100)];
        bool isClosed = go.GetProperty("closed").GetBoolean();
        using RawConnection connection = await listeners.ConnectAsync(listener);
        foreach (char[] piece in entry.GetProperty("request").GetString()!.Chunk(Math.Min(pieceBytes, 1024)))
        {
            // A refusal may come early, and the server does not listen for long after it.
            if (await Record.ExceptionAsync(() => connection.SendAsync(new string(piece))) is IOException)
                break;
        }

        if (entry.GetProperty("halfClose").GetBoolean())
            await connection.EndSendingAsync();

        for (int i = 0; i < expected.Length; i++)
        {
            Reply reply = await connection.ReadReplyAsync(headRequest: name.EndsWith(": HEAD", StringComparison.Ordinal));
            if (reply.Status == 100)
                reply = await connection.ReadReplyAsync();
            if (isClosed && expected[i] >= 400)
                Assert.Equal(s_answeredHere.Contains(name), reply.Status < 400);
            else
                Assert.Equal(expected[i], reply.Status);
            isClosed |= reply.Header("Connection") == "close";
        }

        if (expected.Length == 0 || isClosed)
            return;
        await connection.SendAsync(Plain);
        Assert.Equal(200, (await connection.ReadReplyAsync()).Status);
    }

    private static string PathOf(string file) => Repository.PathOf($"tests/Reference/{file}");
}
