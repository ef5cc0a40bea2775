using Praetor.Core.Json;
using Praetor.Runtime.Admission;

namespace Praetor.Api.Http;

/// <summary>Reads a body.</summary>
/// <exception cref="GoJsonException">The body is malformed.</exception>
internal delegate T ReadBody<T>(ref GoJsonReader json);

/// <summary>The same from its bytes, which may be none.</summary>
internal delegate T DecodeBody<T>(ReadOnlySpan<byte> body);

/// <summary>JSON bodies of requests. Stateless.</summary>
internal static class JsonBody
{
    /// <summary>The usual prefix of a refusal.</summary>
    public const string DecodeFailed = "Request decode failed";

    /// <summary>Enough for policies with a million characters and escapes.</summary>
    private const int MaxBytes = 8 * 1024 * 1024;

    /// <summary>Reads the body. For a malformed one, answers with the prefix <paramref name="what"/> and returns false.</summary>
    public static ValueTask<(bool IsRead, T Body)> ReadAsync<T>(ApiRequest request, string what, ReadBody<T> read, int refusedStatus = 400)
    {
        return DecodeAsync(request, what, Decode, MaxBytes, explainsNamespace: true, refusedStatus);

        T Decode(ReadOnlySpan<byte> body)
        {
            var json = new GoJsonReader(body);
            return read(ref json);
        }
    }

    /// <summary>The same with another limit. Only some endpoints explain why they do not know the field <c>Namespace</c>.</summary>
    public static async ValueTask<(bool IsRead, T Body)> DecodeAsync<T>(
        ApiRequest request, string what, DecodeBody<T> decode, int maxBytes, bool explainsNamespace = false, int refusedStatus = 400)
    {
        try
        {
            byte[]? body = await request.Body.ReadAsync(maxBytes).ConfigureAwait(false);
            using (request.Claims.MeterDecoding())
                return (true, decode(body ?? throw new GoJsonException("http: request body too large")));
        }
        catch (OutOfMemoryException)
        {
            throw new RequestsFullException("the agent is low on memory for this body");
        }
        catch (GoJsonException malformed)
        {
            string text = explainsNamespace ? malformed.ClientText : malformed.Message;
            await request.RespondErrorAsync(refusedStatus, $"{what}: {text}").ConfigureAwait(false);
            return (false, default!);
        }
    }

    /// <summary>Decodes the body of an endpoint that answers a long one with 413. Returns null once the request was refused.</summary>
    public static async ValueTask<T?> DecodeOrRefuseAsync<T>(ApiRequest request, DecodeBody<T> decode, bool explainsNamespace = false)
        where T : class
    {
        // The request keeps its body for the second read.
        if (await request.Body.ReadAsync(MaxBytes).ConfigureAwait(false) is not null)
            return (await DecodeAsync(request, DecodeFailed, decode, MaxBytes, explainsNamespace).ConfigureAwait(false)).Body;
        await request.RespondErrorAsync(413, $"Request body too large, max allowed is {MaxBytes} bytes").ConfigureAwait(false);
        return null;
    }

    /// <summary>Reads an object that has one text field, and refuses other fields. Returns null for null.</summary>
    public static string? ReadSoleField(ref GoJsonReader json, string field, string goType)
    {
        if (!json.BeginObject(goType))
            return null;
        string text = "";
        while (json.NextField(out string name))
        {
            if (name == field)
                text = json.ReadString(text);
            else
                json.UnknownField();
        }

        return text;
    }

    /// <summary>Reads one text field of an object, and skips the others. Returns an empty text without it.</summary>
    public static string FindField(ref GoJsonReader json, string field)
    {
        string text = "";
        for (bool isObject = json.BeginObject(); isObject && json.NextField(out string name);)
        {
            if (name == field)
                text = json.ReadString();
            else
                json.SkipValue();
        }

        return text;
    }
}
