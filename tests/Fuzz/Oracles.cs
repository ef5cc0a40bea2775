using System.Globalization;
using System.Text;
using Praetor.Transport.Http1;

namespace Praetor.Tests.Fuzz;

/// <summary>What holds for every input. Any exception but <see cref="BadMessageException"/> is a finding, too.</summary>
internal sealed class Oracles
{
    private readonly Reader _strict = new(Http1Policy.Strict);
    private readonly Reader _lenient = new(Http1Policy.Lenient(1 << 20));
    private readonly Reader _narrow = new(Http1Policy.Lenient(48));
    private readonly Reader _responses = new(Http1Policy.Strict, readsResponses: true);

    public static void Require(bool holds, string rule)
    {
        if (!holds)
            throw new InvalidOperationException($"Broken: {rule}.");
    }

    /// <summary>Returns the readings of the input: strict, lenient, lenient with a low limit, and as responses.</summary>
    public Reading[] Check(byte[] input, Random random)
    {
        Reading[] readings = [.. new[] { _strict, _lenient, _narrow, _responses }.Select(reader => ReadTwice(reader, input, random))];
        CompareFraming(readings[0], readings[1], input);
        WriteAndRead(_strict, readings[0], random);
        WriteAndRead(_lenient, readings[1], random);
        WriteAndRead(_responses, readings[3], random);
        return readings;
    }

    private static Reading ReadTwice(Reader used, byte[] input, Random random)
    {
        Reading whole = used.Fresh().Read(input);
        int largest = random.Next(3) == 0 ? 1 : random.Next(1, input.Length + 2);
        Reading split = used.Read(input, () => random.Next(1, largest + 1));
        Require(whole.ToString() == split.ToString(), "neither the pieces of an input nor earlier inputs change its reading");
        Require(whole.Refusal?.Status is null or 400 or 414 or 426 or 431 or 501 or 505, "a refusal has a known status");
        return whole;
    }

    private static void CompareFraming(Reading strict, Reading lenient, byte[] input)
    {
        foreach ((Message one, Message other) in strict.Messages.Zip(lenient.Messages))
            Require((one.HeadEnd, one.End, one.Body) == (other.HeadEnd, other.End, other.Body), "both policies find the same messages");
        if (strict.Messages.Count <= lenient.Messages.Count)
            return;
        // The proxy judges method, target and host after the parser. It takes the host of an absolute target in place of the header.
        Message refused = strict.Messages[lenient.Messages.Count];
        int start = lenient.Messages.Count == 0 ? 0 : lenient.Messages[^1].End;
        bool isPlain = refused.Line.Split(' ') is [var method, var target, _] && HttpSyntax.IsToken(method) && HttpSyntax.IsTarget(target)
            && HttpSyntax.IsHost(refused.Host ?? "") && input.AsSpan(start..).TrimStart("\r\n"u8)[method.Length + 1] == '/';
        Require(!isPlain, "the lenient policy accepts what a proxy forwards");
    }

    private static void WriteAndRead(Reader reader, Reading reading, Random random)
    {
        foreach (Message message in reading.Messages)
        {
            var text = new StringBuilder($"{message.Line}\r\nHost: {message.Host}\r\n{message.Headers}");
            bool isChunked = message.Trailers.Length > 0 || random.Next(2) == 0;
            if (isChunked)
            {
                text.Append("Transfer-Encoding: chunked\r\n\r\n");
                foreach (char[] chunk in message.Body.Chunk(random.Next(1, message.Body.Length + 2)))
                    text.Append(CultureInfo.InvariantCulture, $"{chunk.Length:x}\r\n").Append(chunk).Append("\r\n");
                text.Append("0\r\n").Append(message.Trailers).Append("\r\n");
            }
            else
            {
                text.Append(CultureInfo.InvariantCulture, $"Content-Length: {message.Body.Length}\r\n\r\n").Append(message.Body);
            }

            Reading again = reader.Read(Encoding.Latin1.GetBytes(text.ToString()));
            // The written form may be a few bytes or headers longer, and so pass a limit.
            bool hasLongTrailers = message.Trailers.Length > Http1Policy.Strict.MaxChunkLineBytes;
            if (again.Refusal is not null && (again.Refusal.Status == 431 || hasLongTrailers))
                continue;
            Message expected = message with { Host = (message.Host ?? "").Trim(' ', '\t'), Closes = false, End = text.Length };
            Require(again.Messages is [var read] && read == expected with { HeadEnd = read.HeadEnd }, "a written message is read back");
        }
    }
}
