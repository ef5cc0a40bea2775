using System.Globalization;
using System.Text;
using Praetor.Transport.Http1;

namespace Praetor.Tests.Fuzz;

/// <summary>A whole message, and the offsets in the input at which its head and its body end. Each character stands for one byte.</summary>
internal sealed record Message(string Line, string? Host, string Headers, string Body, string Trailers, bool Closes, int HeadEnd, int End);

/// <summary>What a connection reads of an input: the whole messages, then a refusal or an unfinished rest.</summary>
internal sealed record Reading(List<Message> Messages, BadMessageException? Refusal)
{
    public override string ToString() => $"{string.Join('\n', Messages)}\n{Refusal?.Status} {Refusal?.Message}";
}

/// <summary>Reads inputs as a connection does, with one parser and one head for all of them.</summary>
internal sealed class Reader(Http1Policy policy, bool readsResponses = false)
{
    /// <summary>The empty lines before a head, and the one after it.</summary>
    private const int Slack = 4096 + 2;

    private readonly HeadParser _parser = new(policy);
    private readonly MessageHead _head = readsResponses ? new ResponseHead() : new RequestHead();

    public Reader Fresh() => new(policy, readsResponses);

    /// <param name="input">All that the peer sends.</param>
    /// <param name="nextPiece">Gives the number of bytes that arrive next. Without it, all arrive at once.</param>
    public Reading Read(byte[] input, Func<int>? nextPiece = null)
    {
        List<Message> messages = [];
        int consumed = 0, arrived = 0, searched = 0;
        bool Arrive()
        {
            Oracles.Require(arrived - consumed <= (2L * policy.MaxHeadBytes) + Slack, "a reader waits with a bounded rest");
            int count = Math.Min(input.Length - arrived, nextPiece?.Invoke() ?? input.Length);
            arrived += count;
            return count > 0;
        }

        try
        {
            while (true)
            {
                int length;
                while ((length = _parser.Parse(input.AsSpan(consumed..arrived), ref searched, _head)) == 0)
                {
                    if (!Arrive())
                        return new(messages, null);
                }

                Oracles.Require(length > 0 && length <= arrived - consumed && searched == 0, "a head lies within the bytes");
                Oracles.Require(!_head.IsChunked || _head.ContentLength is null, "a body has one framing");
                int headEnd = consumed += length;
                var body = new StringBuilder();
                BodyDecoder decoder = BodyDecoder.For(_head, policy);
                while (!decoder.IsComplete)
                {
                    ReadOnlySpan<byte> bytes = input.AsSpan(consumed..arrived);
                    length = decoder.Decode(bytes, out Range data);
                    body.Append(Encoding.Latin1.GetString(bytes[..length][data]));
                    consumed += length;
                    if (length > 0 || Arrive())
                        continue;
                    if (!decoder.EndsWithConnection)
                        return new(messages, null);
                    break;
                }

                Oracles.Require(body.Length == (_head.ContentLength ?? body.Length), "a body has its length");
                (string headers, string trailers) = (Lines(_head.Headers), Lines(decoder.Trailers));
                messages.Add(new(FirstLine(), _head.Host, headers, body.ToString(), trailers, _head.Closes, headEnd, consumed));
            }
        }
        catch (BadMessageException refusal)
        {
            return new(messages, refusal);
        }
    }

    private static string Lines(HeaderList? headers)
    {
        var lines = new StringBuilder();
        foreach (Header header in headers is null ? default : headers.All)
        {
            Oracles.Require(!(header.Name + header.Value).AsSpan().ContainsAny('\r', '\n', '\0'), "a header is one line");
            lines.Append(header.Name).Append(": ").Append(header.Value).Append("\r\n");
        }

        return lines.ToString();
    }

    private string FirstLine()
    {
        if (_head is not RequestHead request)
            return string.Create(CultureInfo.InvariantCulture, $"HTTP/1.1 {((ResponseHead)_head).Status}");
        Oracles.Require(request.TargetChars.ToString() == request.Target, "a target has one text");
        return $"{request.Method} {request.Target} HTTP/1.1";
    }
}
