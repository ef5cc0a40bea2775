using System.Globalization;
using System.Text.Json;
using Praetor.Core.Codec;

namespace Praetor.Api.Integrations.Otlp;

/// <summary>What a collector did with one post, by the rules of OTLP/HTTP.</summary>
/// <param name="Error">For the log; null if all spans were accepted without a remark.</param>
/// <param name="Rejected">Number of spans that were not accepted.</param>
/// <param name="RetryAfter">Least pause before the next attempt; null if the post must not be repeated.</param>
internal sealed record OtlpAnswer(string? Error = null, long Rejected = 0, TimeSpan? RetryAfter = null)
{
    /// <summary>Value of <see cref="Rejected"/> for a whole batch.</summary>
    public const long All = long.MaxValue;

    private const int MaxBodyBytes = 16 * 1024;
    private const int MaxMessageChars = 200;

    /// <summary>Reads a response. A success whose body cannot be read stays a success, because the collector has the spans.</summary>
    public static async Task<OtlpAnswer> ReadAsync(HttpResponseMessage response, DateTimeOffset now, CancellationToken cancellation)
    {
        if (!response.IsSuccessStatusCode)
        {
            int status = (int)response.StatusCode;
            TimeSpan asked = response.Headers.RetryAfter?.Delta ?? (response.Headers.RetryAfter?.Date - now) ?? TimeSpan.Zero;
            return new OtlpAnswer($"status {status}", All, status is 429 or 502 or 503 or 504 ? asked : null);
        }

        try
        {
            await response.Content.LoadIntoBufferAsync(MaxBodyBytes, cancellation).ConfigureAwait(false);
            return OfSuccess(await response.Content.ReadAsByteArrayAsync(cancellation).ConfigureAwait(false));
        }
        catch (Exception unreadable)
            when (unreadable is HttpRequestException or OperationCanceledException or JsonException or InvalidOperationException)
        {
            return new OtlpAnswer();
        }
    }

    private static OtlpAnswer OfSuccess(byte[] body)
    {
        if (body.Length == 0)
            return new OtlpAnswer();
        using var json = JsonDocument.Parse(body);
        if (!json.RootElement.TryGetProperty("partialSuccess", out JsonElement part))
            return new OtlpAnswer();
        // The JSON of protobuf has 64-bit integers as strings or as numbers.
        long rejected = long.TryParse(Text(part, "rejectedSpans"), NumberStyles.None, CultureInfo.InvariantCulture, out long n) ? n : 0;
        string message = Text(part, "errorMessage");
        return rejected == 0 && message.Length == 0
            ? new OtlpAnswer()
            : new OtlpAnswer($"{rejected} spans rejected: {GoQuote.Quote(message[..Math.Min(message.Length, MaxMessageChars)])}", rejected);
    }

    private static string Text(JsonElement parent, string name) =>
        parent.TryGetProperty(name, out JsonElement value) ? value.ToString() : "";
}
