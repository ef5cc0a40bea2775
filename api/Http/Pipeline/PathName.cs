namespace Praetor.Api.Http.Pipeline;

/// <summary>The name or id at the end of a path. Stateless.</summary>
internal static class PathName
{
    /// <summary>Returns a handler that answers a request without one with 400 and a text, and passes on all others.</summary>
    public static ApiHandler Required(string missing, ApiHandler answer) =>
        request => request.Tail.Length == 0 ? request.RespondErrorAsync(400, missing) : answer(request);
}
