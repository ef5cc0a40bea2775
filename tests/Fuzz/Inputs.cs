using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;

namespace Praetor.Tests.Fuzz;

/// <summary>Makes inputs by changing the requests of the corpus, a few responses, and the inputs that it is given.</summary>
internal sealed class Inputs(Random random)
{
    private const int MaxBytes = 128 * 1024;

    private static readonly string[] s_seeds =
    [
        .. JsonElement.Parse(File.ReadAllText(CorpusPath())).EnumerateArray()
            .Select(static entry => entry.GetProperty("request").GetString()!),
        "PUT /a HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\nA;b=c\r\n0123456789\r\n2\r\nab\r\n0\r\nSum: 1\r\nOther: 2\r\n\r\n",
        "HTTP/1.1 200 OK\r\nContent-Length: 2\r\nConnection: close, x\r\nX: y\r\n\r\nok",
        "HTTP/1.1 200\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nok\r\n0\r\ngrpc-status: 0\r\n\r\n",
        "HTTP/1.0 404 Not Found\r\nServer: old\r\n\r\nto the end",
    ];

    private static readonly string[] s_words =
    [
        "\r\n", "\n", "\r", "\r\n\r\n", "\r\n ", "\n\t", " ", "\t", ":", ";", ",", "\0", "\v", "\x7f", "\xa0", "\xff", "%", "+", "-",
        "0", "1", "f", "0\r\n\r\n", "chunked", "http://b", " HTTP/1.0",
        "9223372036854775807", "9223372036854775808", "fffffffffffffff", "7fffffffffffffff",
    ];

    private static readonly string[] s_lines =
    [
        "Host: b", "Content-Length: 0", "Content-Length: 1", "content-length:5", "Content-Length:", "Transfer-Encoding: chunked",
        "Transfer-Encoding: gzip", "Transfer-Encoding:", "Connection: close", "Connection: keep-alive", "Connection: upgrade, x-a",
        "Upgrade: websocket", "Expect: 100-continue", "TE: trailers", "X-A: 0123456789abcdefg", ": a", " folded", "1", "",
    ];

    private readonly List<string> _pool = [.. s_seeds];

    public int Count => _pool.Count;

    public void Add(byte[] input) => _pool.Add(Encoding.Latin1.GetString(input));

    public byte[] Next()
    {
        string text = Any(_pool);
        for (int changes = 1 + random.Next(1 << random.Next(4)); changes > 0 && text.Length < MaxBytes; changes--)
            text = Changed(text);
        return Encoding.Latin1.GetBytes(text);
    }

    private static string CorpusPath([CallerFilePath] string here = "") =>
        Path.Combine(Path.GetDirectoryName(here)!, "..", "Reference", "http-corpus.json");

    private string Changed(string text)
    {
        int at = random.Next(text.Length + 1), end = Math.Min(text.Length, at + random.Next(1, 12));
        int line = text.IndexOf('\n', at) + 1;
        return random.Next(200) switch
        {
            < 30 => text.Insert(at, Any(s_words)),
            < 45 => text.Insert(Math.Max(0, line - 2), Any(s_words)),
            < 60 => text[..at] + Any(s_words) + text[end..],
            < 80 => text[..at] + (char)random.Next(256) + text[Math.Min(text.Length, at + 1)..],
            < 100 => text[..at] + text[random.Next(at, end + 1)..],
            < 145 => text.Insert(line, Any(s_lines) + "\r\n"),
            < 160 => text + Any(_pool),
            < 170 => text + text,
            < 185 => text[..at] + Tail(Any(_pool)),
            < 198 => text.Insert(at, text[at..end]),
            < 199 => text.Insert(line, Repeated(Any(s_lines) + "\r\n")),
            _ => text.Insert(at, Repeated(text[at..end])),
        };
    }

    private string Tail(string text) => text[random.Next(text.Length + 1)..];

    private string Repeated(string text) => new StringBuilder().Insert(0, text, random.Next(1 << random.Next(14))).ToString();

    private string Any(IReadOnlyList<string> texts) => texts[random.Next(texts.Count)];
}
