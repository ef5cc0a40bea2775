namespace Praetor.Api.Http.Pipeline;

/// <summary>Reads the token of a request (acl 2).</summary>
internal static class RequestToken
{
    private const string Scheme = "Bearer";

    /// <summary>Returns the token from the query, from <c>X-Consul-Token</c>, or from <c>Authorization</c>, in this order; empty without one.</summary>
    public static string Of(ApiRequest request)
    {
        string inQuery = request.Query.Get("token");
        if (inQuery.Length == 0)
            return OfHeaders(request);
        request.Services.Budgets.QueryTokens.Add(request);
        return inQuery;
    }

    /// <summary>The same without a warning about a token in the query.</summary>
    public static string Peek(ApiRequest request) => request.Query.Count > 0 && request.Query.Get("token") is { Length: > 0 } inQuery ? inQuery : OfHeaders(request);

    /// <summary>The same without the query, for an endpoint whose parameters belong to somebody else.</summary>
    public static string OfHeaders(ApiRequest request)
    {
        string inHeader = request.Header(HeaderNames.Token);
        return inHeader.Length > 0 ? inHeader : BearerOf(request.Header("Authorization"));
    }

    /// <summary>Adds this agent's default token to a request without one before it is forwarded. Otherwise the server would apply its own.</summary>
    public static void AddDefault(ApiRequest request)
    {
        if (Of(request).Length == 0 && request.Services.DefaultToken() is { Length: > 0 } token)
            request.RequestHeaders.Set(HeaderNames.Token, token);
    }

    /// <summary>Removes the token before the request goes to a place where it is not valid.</summary>
    public static void Remove(ApiRequest request)
    {
        request.RequestHeaders.Remove(HeaderNames.Token);
        request.RequestHeaders.Remove("Authorization");
        if (request.Query.Has("token"))
            request.RemoveParameter("token");
    }

    /// <summary>Returns the first word after the scheme. The case of the scheme does not matter.</summary>
    private static string BearerOf(string authorization)
    {
        string[] words = authorization.Length == 0 ? [] : authorization.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        return words.Length > 1 && words[0].Equals(Scheme, StringComparison.OrdinalIgnoreCase) ? words[1] : "";
    }
}
