using Praetor.Transport.Http1;

namespace Praetor.Api.Http.Mesh.Troubles;

/// <summary>Reads the request that a user gives for an explanation and its probe (mesh 14). Pure.</summary>
internal static class ExampleHead
{
    public const string Form = "A header must have the form \"Name: value\", and cannot be one of the connection or the framing";

    /// <summary>Returns null unless all lines are as <see cref="Form"/> says.</summary>
    public static Header[]? HeadersOf(IReadOnlyList<string> lines)
    {
        var headers = new Header[lines.Count];
        for (int at = 0; at < lines.Count; at++)
        {
            if (lines[at].Split(':', 2) is not [string name, string value])
                return null;
            Header header = headers[at] = new Header(name, HttpSyntax.BytesOf(value.Trim(' ', '\t')));
            if (header.Is("host") ? !HttpSyntax.IsHost(header.Value) : !HttpSyntax.IsSettable(name) || !HttpSyntax.IsValue(header.Value))
                return null;
        }

        return headers;
    }

    /// <summary>Escapes the path as a client would. A header may name another host.</summary>
    public static RequestHead Of(string method, string path, string host, ReadOnlySpan<Header> headers)
    {
        var request = new RequestHead
        {
            Method = method,
            Target = HttpSyntax.AsAscii(HttpSyntax.BytesOf(path.StartsWith('/') ? path : $"/{path}"), " #"),
            Host = HttpSyntax.IsHost(host) ? host : "localhost",
        };
        foreach (Header header in headers)
        {
            if (header.Is("host"))
                request.Host = header.Value;
            else
                request.Headers.Add(header.Name, header.Value);
        }

        return request;
    }
}
