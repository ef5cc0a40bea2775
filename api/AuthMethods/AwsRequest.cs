using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Praetor.Api.Client;
using Praetor.Api.Integrations.CloudCredentials;
using Praetor.Api.Jwt;
using Praetor.Core.Codec;
using Praetor.Core.Json;

namespace Praetor.Api.AuthMethods;

/// <summary>
/// A request to AWS that a client has signed and this server sends (acl 5.5). The client controls all of it, so everything is refused that the two known actions do not need.
/// Allowed are POST to the root path of AWS or of the configured endpoint, the headers of a signature, and a body for one of these actions.
/// </summary>
internal sealed partial class AwsRequest
{
    /// <summary>Prevents the use of tokens that were created for another server.</summary>
    public const string ServerIdHeader = "X-Consul-IAM-ServerID";

    private const string EntityHeaders = "X-Consul-IAM-GetEntity-";

    private static readonly string[] s_signatureHeaders =
        ["X-Amz-Algorithm", "X-Amz-Content-Sha256", "X-Amz-Credential", "X-Amz-Date", "X-Amz-Security-Token", "X-Amz-Signature", "X-Amz-SignedHeaders"];

    /// <summary>What SDKs add and sign. Each also adds its own headers that begin with <c>Amz-Sdk-</c>.</summary>
    private static readonly string[] s_otherHeaders =
        ["Accept", "Authorization", "Content-Type", "Date", "User-Agent", "X-Amz-User-Agent", "X-Amzn-Trace-Id"];

    /// <summary>Headers that may be signed, and that the message gets from its URL and body.</summary>
    private static readonly string[] s_derivedHeaders = ["Content-Length", "Host"];

    private readonly Dictionary<string, string[]> _headers;
    private readonly string _body;
    private readonly Uri _url;
    private readonly Uri _endpoint;

    private AwsRequest(string service, string method, string url, Dictionary<string, string[]> headers, string body, string endpoint)
    {
        if (method != "POST")
            throw new AuthRefusedException($"the {service} request must be POST");
        if (!Uri.TryCreate(url, UriKind.Absolute, out Uri? parsed) || parsed.PathAndQuery != "/" || parsed.UserInfo.Length > 0 || parsed.Fragment.Length > 0)
            throw new AuthRefusedException($"invalid {service} URL");
        _endpoint = endpoint.Length > 0 ? LoginHttp.Url($"{service}Endpoint", endpoint) : parsed;
        // The signature contains the host, so it cannot be changed. The server behind an endpoint may serve hosts of other customers, too, so the host must be known.
        bool isAws = parsed.Scheme == Uri.UriSchemeHttps && parsed.IsDefaultPort && IsHostOf(service, parsed.Host);
        if (!isAws && (endpoint.Length == 0 || parsed.Authority != _endpoint.Authority))
            throw new AuthRefusedException($"not a host of {service}: {GoQuote.Quote(parsed.Host)}");
        (_url, _headers, _body) = (parsed, headers, body);
    }

    /// <summary>Reads the GetCallerIdentity request from a bearer token.</summary>
    /// <param name="token">The token.</param>
    /// <param name="endpoint">Server that receives such requests; empty for AWS.</param>
    /// <param name="allowedHeaders">Additional allowed headers.</param>
    /// <exception cref="AuthRefusedException">The request is malformed, or has another action.</exception>
    public static AwsRequest GetCallerIdentity(string token, string endpoint, string[] allowedHeaders)
    {
        if (token.Length > SignedToken.MaxChars)
            throw new AuthRefusedException("invalid token: it is too long");
        JsonElement? json = Json(token);
        var request = new AwsRequest("STS", json.Member("iam_http_request_method").Text(), Decode(json, "iam_request_url"), Headers(Decode(json, "iam_request_headers")), Decode(json, "iam_request_body"), endpoint);
        if (!Form(request._body).Where(static field => field.Name != "Version").SequenceEqual([("Action", "GetCallerIdentity")]))
            throw new AuthRefusedException("iam_request_body: it must hold Action=GetCallerIdentity and Version alone");
        foreach (string name in request._headers.Keys)
        {
            if (name.StartsWith("X-Amz-", StringComparison.OrdinalIgnoreCase) && !IsSentOn(name, allowedHeaders))
                throw new AuthRefusedException($"a header that the token may not have: {GoQuote.Quote(name)}");
        }

        return request;
    }

    /// <summary>Reads the request for details of a role or user from the headers of this one.</summary>
    /// <exception cref="AuthRefusedException">The request is missing, or has another action.</exception>
    public AwsRequest GetEntity(string endpoint)
    {
        var request = new AwsRequest("IAM", Header(EntityHeaders + "Method"), Header(EntityHeaders + "URL"), Headers(Header(EntityHeaders + "Headers")), Header(EntityHeaders + "Body"), endpoint);
        (string Name, string Value)[] fields = [.. Form(request._body).Where(static field => field.Name != "Version")];
        return fields is [("Action", "GetRole"), ("RoleName", _)] or [("Action", "GetUser"), ("UserName", _)]
            ? request
            : throw new AuthRefusedException(
                $"{EntityHeaders}Body: it must ask for GetRole with a RoleName, or for GetUser with a UserName");
    }

    /// <summary>Checks that the request was signed for this auth method.</summary>
    /// <exception cref="AuthRefusedException">It was signed for another one.</exception>
    public void ThrowIfNotFor(string serverId)
    {
        if (Header(ServerIdHeader) != serverId)
            throw new AuthRefusedException($"another server is named by the header \"{ServerIdHeader}\"");
        if (!Contains(SignedNames(), ServerIdHeader))
            throw new AuthRefusedException($"header \"{ServerIdHeader}\" is not part of the signature");
    }

    /// <summary>Creates the HTTP message.</summary>
    /// <param name="allowedHeaders">Additional allowed headers.</param>
    /// <exception cref="AuthRefusedException">The signature covers a header that is not sent on, so AWS would refuse it.</exception>
    public HttpRequestMessage ToMessage(string[] allowedHeaders)
    {
        if (SignedNames().FirstOrDefault(name => !IsSentOn(name, allowedHeaders) && !Contains(s_derivedHeaders, name)) is { } dropped)
            throw new AuthRefusedException($"the signed header {GoQuote.Quote(dropped)} is not in AllowedSTSHeaderValues");
        var message = new HttpRequestMessage(HttpMethod.Post, _endpoint) { Content = new ByteArrayContent(Encoding.UTF8.GetBytes(_body)) };
        message.Headers.Host = _url.Authority;
        foreach ((string name, string[] values) in _headers)
        {
            if (!IsSentOn(name, allowedHeaders))
                continue;
            HttpHeaders to = name.Equals("Content-Type", StringComparison.OrdinalIgnoreCase) ? message.Content.Headers : message.Headers;
            to.TryAddWithoutValidation(name, values);
        }

        return message;
    }

    private static bool IsSentOn(string name, string[] allowedHeaders) =>
        Contains(s_signatureHeaders, name) || Contains(s_otherHeaders, name) || Contains(allowedHeaders, name)
        || name.StartsWith("Amz-Sdk-", StringComparison.OrdinalIgnoreCase)
        || name.StartsWith("X-Consul-IAM-", StringComparison.OrdinalIgnoreCase);

    /// <summary>True for hosts of AWS itself, such as <c>sts.eu-west-1.amazonaws.com</c>. Other names may belong to customers.</summary>
    private static bool IsHostOf(string service, string host) =>
        AwsHost().Match(host) is { Success: true, Groups: var parts }
        && parts["service"].Value.Equals(service, StringComparison.OrdinalIgnoreCase)
        && parts["domain"].Value == AwsPartition.Of(parts["region"].Value).Domain;

    private string[] SignedNames() =>
        SignedHeaders().Match(Header("Authorization")).Groups["names"].Value.Split(';', StringSplitOptions.RemoveEmptyEntries);

    private static bool Contains(string[] names, string name) => names.Contains(name, StringComparer.OrdinalIgnoreCase);

    private static JsonElement? Json(string text)
    {
        try
        {
            return JsonElement.Parse(text);
        }
        catch (JsonException)
        {
            throw new AuthRefusedException("invalid token: it is not JSON");
        }
    }

    private static string Decode(JsonElement? json, string name)
    {
        try
        {
            return Encoding.UTF8.GetString(GoBase64.DecodeText(json.Member(name).Text()));
        }
        catch (FormatException)
        {
            throw new AuthRefusedException($"invalid token: {name} is not Base64");
        }
    }

    /// <summary>Reads headers in the form of Go: a list of values for each name.</summary>
    private static Dictionary<string, string[]> Headers(string json)
    {
        var headers = new Dictionary<string, string[]>(StringComparer.OrdinalIgnoreCase);
        if (Json(json) is not { ValueKind: JsonValueKind.Object } members)
            throw new AuthRefusedException("invalid token: the headers are not a JSON object");
        foreach (JsonProperty member in members.EnumerateObject())
        {
            JsonElement[] values = member.Value.ValueKind == JsonValueKind.Array ? [.. member.Value.EnumerateArray()] : [member.Value];
            headers[member.Name] = [.. values.Select(static value => ((JsonElement?)value).Text())];
            // A line break could inject another header.
            if (headers[member.Name].Any(static value => value.Any(static character => character is < ' ' or > '~')))
                throw new AuthRefusedException($"a header that the token may not have: {GoQuote.Quote(member.Name)}");
        }

        return headers;
    }

    /// <summary>Returns the fields of a form, sorted by name.</summary>
    private static IEnumerable<(string Name, string Value)> Form(string body) =>
        body.Split('&').Select(static field => field.Split('=', 2)).Select(static field => (Uri.UnescapeDataString(field[0]), Uri.UnescapeDataString(field[^1]))).Order();

    private string Header(string name) =>
        _headers.GetValueOrDefault(name) is [var value] ? value : throw new AuthRefusedException($"missing header \"{name}\"");

    [GeneratedRegex(@"^(?<service>sts|iam)(-fips)?(\.(?<region>[a-z]{2,4}(-[a-z]{2,12}){1,3}-\d{1,2}|us-gov))?\.(?<domain>[a-z0-9.-]+)\z")]
    private static partial Regex AwsHost();

    [GeneratedRegex(@"SignedHeaders=(?<names>[^,\s]+)")]
    private static partial Regex SignedHeaders();
}
