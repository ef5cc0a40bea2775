using System.Diagnostics;
using System.Net;
using Praetor.Api.Http.Pipeline;
using Praetor.Api.Integrations.CloudJoin;
using Praetor.Core.Codec;
using Praetor.Runtime.Tracing;

namespace Praetor.Api.Http;

/// <summary>The request in the metrics and in the log: URL and client, without the token.</summary>
public sealed partial class ApiRequest
{
    private const string Hidden = "<hidden>";

    private const string JoinPath = "/v1/agent/join/";

    /// <summary>A target or an error is cut after so many characters. A client chooses both, and they can have a million.</summary>
    private const int MaxLoggedChars = 4096;

    private Route? _measured;
    private long _measuredSince;

    /// <summary>True for a blocking query or a stream: its duration says nothing about the agent's speed.</summary>
    internal bool IsWait { get; set; }

    /// <summary>The span of the request; null if it is not traced.</summary>
    internal TraceSpan? Trace { get; set; }

    /// <summary>The target without secrets: values of <c>token</c> are hidden, and so are cloud auto-join settings in place of an address.</summary>
    internal string LoggedUrl
    {
        get
        {
            if (TargetChars.StartsWith(JoinPath, StringComparison.Ordinal) && CloudJoinLine.Is(Uri.UnescapeDataString(RawTarget)))
                return JoinPath + Hidden;
            string? path = PathWithoutSecret;
            if (PathLength == TargetChars.Length)
                return Cut(path ?? TargetChars);
            // Users search for tokens by their secrets, too.
            bool isSearch = EncodedPath is "/v1/internal/ui/search";
            IEnumerable<string> shown = Cut(TargetChars[(PathLength + 1)..]).Split('&').Select(pair =>
            {
                string name = pair.Split('=')[0];
                // Clients may write any letter of the name as an escape, or split pairs by ';' (which is refused, and logged).
                bool hasToken = Uri.UnescapeDataString(pair).Contains("token=", StringComparison.OrdinalIgnoreCase);
                return hasToken || name == "header" || (isSearch && name == "q") ? $"{name}={Hidden}" : pair;
            });
            return $"{Cut(path ?? EncodedPath)}?{string.Join('&', shown)}";
        }
    }

    /// <summary>The decoded path for the log.</summary>
    internal string LoggedPath => PathWithoutSecret ?? Path;

    /// <summary>Null if the path has no secret. Only a successful answer shows that the id of a token in it is an accessor.</summary>
    private string? PathWithoutSecret =>
        AccessorPaths.IdIn(Path) is { } id && !(HasResponseStarted && AnsweredStatus == 200 && Method is "GET" or "PUT" or "DELETE")
            ? GoQuote.Printable(Path.Replace($"/{id}", $"/{Hidden}", StringComparison.Ordinal))
            : null;

    /// <summary>Address and port of the client; <c>@</c> on a Unix socket. Requests that another agent has forwarded have no port.</summary>
    internal string LoggedClient
    {
        get
        {
            if (_exchange.Client is not { Address: var address, Port: var port })
                return "@";
            address = address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;
            return port == 0 ? address.ToString() : new IPEndPoint(address, port).ToString();
        }
    }

    /// <summary>True for a request that a part of an agent makes, and not one of its clients. That part logs what came of it.</summary>
    internal bool IsOfAgent => IsForwarded && RemoteAddress is null;

    /// <summary>Logs the error text of the answer. Tools ask for objects before they create them, so a missing one is not an error of the cluster.</summary>
    internal void LogError(int status, string error, Exception? cause = null)
    {
        if (IsOfAgent)
            return;
        if (AccessorPaths.IdIn(Path) is { } id)
            error = error.Replace($"\"{id}\"", $"\"{Hidden}\"", StringComparison.Ordinal);
        error = Cut(error);
        if (status == 404)
            HttpLog.NotFound(Services.Log, Method, LoggedUrl, LoggedClient, error);
        else
            HttpLog.RequestFailed(Services.Log, FailureLevel.Of(status, cause), Method, LoggedUrl, LoggedClient, error);
    }

    /// <summary>Logs that the caller lacks a right, and which rule denies it.</summary>
    internal void LogDenial(string error, string reason)
    {
        if (!IsOfAgent)
            HttpLog.RequestDenied(Services.Log, Method, LoggedUrl, LoggedClient, Cut(error), Cut(reason));
    }

    /// <summary>Lets the request count in the metrics of a route, from now to its end.</summary>
    internal void BeginMeasuring(Route route)
    {
        IsWait |= route.IsStream || (Query.Count > 0 && (Query.HasValue("index") || Query.HasValue("hash")));
        if (_measured is null && Services.Meters is { WantsRequests: true })
            (_measured, _measuredSince) = (route, Stopwatch.GetTimestamp());
    }

    private static string Cut(ReadOnlySpan<char> text) => text.Length > MaxLoggedChars ? $"{text[..MaxLoggedChars]}..." : text.ToString();

    private void EndMeasuring()
    {
        if (_measured is { } route)
            Services.Meters!.Ended(route, Method, AnsweredStatus, _measuredSince, IsWait);
        _measured = null;
    }

    /// <summary>Logs that the request has ended.</summary>
    internal void LogFinished(TimeSpan latency) =>
        HttpLog.RequestFinished(Services.Log, Method, LoggedUrl, LoggedClient, GoDuration.Format(GoDuration.FromTimeSpan(latency)));
}
