using System.Buffers;
using System.Text;
using Praetor.Api.Http;
using Praetor.Core.Json;
using Praetor.Tests.State.Rows;

namespace Praetor.Tests.ReadModel;

/// <summary>Writes the body that the model expects. Returns whether rights hide a row.</summary>
internal delegate bool ExpectedBody(CatalogModel model, GoJsonWriter json);

/// <summary>A list by HTTP, plain or compressed. It must equal the model's byte for byte.</summary>
internal sealed class HttpQuestion(ModelToken token, string target, ExpectedBody write) : ModelQuestion(token)
{
    public override string ToString() => target;

    public override async Task<string?> AskAsync(Moment moment, Random random)
    {
        (bool isPretty, bool acceptsGzip) = (random.OneIn(20), random.OneIn(4));
        HttpAnswer answer = await moment.Agent.GetAsync(moment, isPretty ? $"{target}&pretty" : target, acceptsGzip);
        if (answer.Status != 200)
            return $"status {answer.Status}: {Excerpt(answer.Body.Span, 0)}";

        using var expected = new PooledBuffer();
        var json = new GoJsonWriter();
        json.Reset(expected, isPretty);
        bool hasHidden = write(moment.Model, json);
        json.Flush();
        expected.Write(isPretty ? "\n"u8 : []);
        if (expected.Span.SequenceEqual(answer.Body.Span))
            return hasHidden == answer.HasHidden ? null : $"the header for hidden rows is {(hasHidden ? "missing" : "set")}";
        int at = expected.Span.CommonPrefixLength(answer.Body.Span);
        return $"wrong content at byte {at} (pretty: {isPretty}, gzip: {acceptsGzip})\n"
            + $"model:  {Excerpt(expected.Span, at)}\nanswer: {Excerpt(answer.Body.Span, at)}";
    }

    private static string Excerpt(ReadOnlySpan<byte> body, int at) =>
        Encoding.UTF8.GetString(body[Math.Max(0, at - 120)..Math.Min(body.Length, at + 120)]);
}
