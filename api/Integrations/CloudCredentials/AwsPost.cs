using System.Net.Http.Headers;
using System.Text;
using Praetor.Core.Json;

namespace Praetor.Api.Integrations.CloudCredentials;

/// <summary>A request to AWS, to be sent or handed to a server that sends it. A class and no record: its headers hold secrets.</summary>
internal sealed class AwsPost(Uri url, string body, List<(string Name, string Value)> headers)
{
    /// <summary>Its headers without Host, with names in lower case.</summary>
    public IReadOnlyList<(string Name, string Value)> Headers => headers;

    /// <summary>Creates the HTTP message.</summary>
    public HttpRequestMessage ToMessage()
    {
        var message = new HttpRequestMessage(HttpMethod.Post, url) { Content = new ByteArrayContent(Encoding.UTF8.GetBytes(body)) };
        foreach (var (name, value) in headers)
        {
            HttpHeaders to = name == "content-type" ? message.Content.Headers : message.Headers;
            to.TryAddWithoutValidation(name, value);
        }

        return message;
    }

    /// <summary>The headers as JSON. Names are spelled as in Go, for servers look them up so; each has a list of values.</summary>
    public string HeadersJson() => CompactJson.ObjectOf(json =>
    {
        foreach (var (name, value) in headers)
        {
            json.Name(string.Join('-', name.Split('-').Select(static word => char.ToUpperInvariant(word[0]) + word[1..])));
            json.StringList([value]);
        }
    });

    /// <summary>Writes the four members in which logins at Consul and Vault carry a request.</summary>
    public void WriteLoginMembers(GoJsonWriter json)
    {
        json.Member("iam_http_request_method"u8, "POST");
        json.Member("iam_request_url"u8, Base64(url.AbsoluteUri));
        json.Member("iam_request_headers"u8, Base64(HeadersJson()));
        json.Member("iam_request_body"u8, Base64(body));
    }

    private static string Base64(string text) => Convert.ToBase64String(Encoding.UTF8.GetBytes(text));
}
